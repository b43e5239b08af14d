import { SUSPEND_FLAGS } from "../../controllers/addon/index.ts";
import { type ImportedRelease, type ImportReport, moves } from "../../operations/index.ts";
import { type ManagerSteps, named } from "./import-steps.ts";

/** The steps that hand Flux's Kustomizations and HelmReleases over. */
export function fluxSteps({ releases }: ImportReport): ManagerSteps {
  const flux = parentsFirst(releases.filter(moves)).flatMap(({ controller }) =>
    controller?.kind === "HelmRelease" ? controller : [],
  );
  return {
    stop: [
      [
        "Suspend the HelmReleases. Do not delete them yet, or remove them from Git: that would uninstall the releases.",
        flux.map((each) => `kubectl patch helmrelease ${named(each)} ${SUSPEND_FLAGS}`),
      ],
    ],
    cleanUp: [
      [
        "When helm list -A no longer shows a release, remove its HelmRelease from Git, or Flux installs it again. Keep its Namespace there, or Flux deletes that. Then:",
        flux.map((each) => `kubectl delete helmrelease ${named(each)} --ignore-not-found`),
      ],
      [
        "Delete the charts that Flux has left behind. The full name keeps kubectl from deleting a HelmChart of k3s:",
        flux.flatMap(({ sourceChart }) =>
          sourceChart
            ? `kubectl delete helmcharts.source.toolkit.fluxcd.io ${named(sourceChart)} --ignore-not-found`
            : [],
        ),
      ],
    ],
  };
}

/** A parent that still runs can undo the suspension of the HelmRelease that its chart renders. */
function parentsFirst(releases: readonly ImportedRelease[]): readonly ImportedRelease[] {
  const parents = new Map(releases.map(({ namespace, name, parent }) => [`${namespace}/${name}`, parent]));
  const depthOf = ({ parent }: ImportedRelease): number => {
    const above = new Set<string>();
    for (let id = parent; id !== undefined && !above.has(id); id = parents.get(id)) above.add(id);
    return above.size;
  };
  return releases.toSorted((a, b) => depthOf(a) - depthOf(b));
}
