import { SRIOV_GROUP } from "../api/index.ts";

/** The field manager of the policy controller. */
export const MANAGER = "keelson-sriov-policies";
/**
 * On a Node: `Enabled` if the device plugin has resources to advertise. The plugin's DaemonSet selects nodes by this label.
 */
export const PLUGIN_LABEL: string = `${SRIOV_GROUP}/device-plugin`;
/** On a node state whose node is no longer selected: the time after which the node state is deleted. */
export const KEEP_ANNOTATION: string = `${SRIOV_GROUP}/keep-state-until`;
/**
 * On the device plugin's ConfigMap: the pending plugin restarts, as `NODE=TOKEN,…`. Changing a node's token requests
 * another restart. Absent if no restart is pending.
 */
export const RESTARTS_ANNOTATION = "keelson.dev/restart-device-plugins";
