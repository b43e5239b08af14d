import { SRIOV_GROUP } from "../api/index.ts";

/** The field manager of the policy controller. */
export const MANAGER = "keelson-sriov-policies";
/**
 * The Node label by which the device plugin's DaemonSet selects nodes. It is `Enabled` if the plugin has resources to
 * advertise on the node.
 */
export const PLUGIN_LABEL: string = `${SRIOV_GROUP}/device-plugin`;
/**
 * The annotation on a node state whose node is no longer selected. Its value is the time after which the node state is
 * deleted.
 */
export const KEEP_ANNOTATION: string = `${SRIOV_GROUP}/keep-state-until`;
/**
 * The annotation on the device plugin's ConfigMap that lists the pending plugin restarts, as `NODE=TOKEN,…`. Changing a
 * node's token requests another restart. Absent if no restart is pending.
 */
export const RESTARTS_ANNOTATION = "keelson.dev/restart-device-plugins";
