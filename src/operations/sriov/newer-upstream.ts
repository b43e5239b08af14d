import { type Environment, textOf } from "../../controllers/sriov/api/index.ts";
import { NEWER_VARIABLES } from "../../controllers/sriov/config/index.ts";
import { containerOf, type Installation, itemsOf, podOf } from "./installation.ts";

/** What an upstream operator after 1.6 does and Keelson does not. */
const UNSUPPORTED = [
  "its templates",
  "networks outside the operator's namespace",
  "the feature gate blockDevicePluginUntilConfigured",
  "conditions on networks",
  ...NEWER_VARIABLES,
];

/** If the upstream operator is newer than 1.6: the evidence, and what Keelson lacks. Image tags alone often say nothing. */
export function describeNewerUpstream(
  { upstream, daemonSets }: Installation,
  variables: Environment,
): string | undefined {
  if (upstream === undefined) return undefined;
  const image = textOf(containerOf(upstream), "image");
  // Vendors number their builds 4.x and 25.x.
  const [, major, minor] = /:v?([12])\.(\d+)[^/]*$/.exec(image) ?? [];
  const initContainers = daemonSets.flatMap((each) => itemsOf(podOf(each), "initContainers"));
  const evidence = [
    ...(major === "2" || Number(minor) > 6 ? [`image ${image}`] : []),
    ...NEWER_VARIABLES.filter((name) => variables[name] !== undefined).map((name) => `variable ${name}`),
    ...initContainers
      .filter(({ name }) => name === "sriov-device-plugin-init")
      .map(({ name }) => `init container ${name}`),
  ];
  if (evidence.length === 0) return undefined;
  return `the upstream operator is newer than 1.6 (${evidence.join(", ")}). Keelson does not support: ${UNSUPPORTED.join(", ")}`;
}
