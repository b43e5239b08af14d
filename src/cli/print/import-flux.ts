import { MANAGER_KINDS, SUSPEND_FLAGS, SYSTEM_NAMESPACE } from "../../controllers/addon/index.ts";
import { type ImportedRelease, type ImportReport, moves } from "../../import/index.ts";
import { shellQuote } from "../terminal/shell-quote.ts";
import { type ManagerSteps, named, type Step } from "./import-steps.ts";

type Flux = NonNullable<ImportReport["flux"]>;

interface Manager {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The steps that hand Flux's Kustomizations and HelmReleases over, and remove Flux if nothing stays with it. */
export function fluxSteps({ releases, units = [], flux }: ImportReport): ManagerSteps {
  const { undeclared = [], parents = {}, instances = [], ageKeySecret, removal } = flux ?? {};
  const kustomizations = units.filter((each) => each.kind === "Kustomization" && moves(each));
  const helmReleases = parentsFirst(releases.filter(moves)).flatMap(({ controller }) =>
    controller?.kind === "HelmRelease" ? controller : [],
  );
  const ofFlux = (removal?.helmReleases ?? []).map((each) => ({ ...each, kind: "HelmRelease" }));
  const isDeclared = ({ kind, namespace, name }: Manager): boolean =>
    !undeclared.includes(`${kind} ${namespace}/${name}`);
  const free = [...kustomizations, ...helmReleases].filter((each) => !isDeclared(each));
  const onceRemoved = (each: Manager): string =>
    deletionAfter(each, parents[`${each.kind} ${each.namespace}/${each.name}`]);
  return {
    stop: [
      [
        `Give sops the keys in this shell. A daemon needs the image keelson-sops and the chart value sops.ageKeySecret=${ageKeySecret}.`,
        ageKeySecret === undefined
          ? []
          : [
              `export SOPS_AGE_KEY="$(kubectl get secret ${ageKeySecret} -n ${SYSTEM_NAMESPACE} -o jsonpath='{.data.age\\.agekey}' | base64 -d)"`,
            ],
      ],
      [
        "Keep Flux's operator from undoing the next step:",
        instances.map(
          (each) =>
            `kubectl annotate fluxinstance ${named(each)} --overwrite --field-manager=flux-client-side-apply fluxcd.controlplane.io/reconcile=disabled`,
        ),
      ],
      [
        "Suspend the Kustomizations, parents first. Do not delete them yet, or remove them from Git: that would delete their objects.",
        kustomizations.map(suspension),
      ],
      [
        "Suspend the HelmReleases. Do not delete them yet, or remove them from Git: that would uninstall the releases.",
        [...helmReleases, ...ofFlux].map(suspension),
      ],
    ],
    cleanUp: [
      [
        "When keelson status shows their packages in sync, delete these. They are suspended, so Flux deletes none of their objects. Nothing creates these again.",
        [...free, ...ofFlux].map(deletion),
      ],
      [
        "When keelson status shows a Kustomization's package in sync, remove the Kustomization from Git, or its parent creates it again, and it takes its objects back. These commands fail and delete nothing until the parent has applied that commit:",
        kustomizations.filter(isDeclared).map(onceRemoved),
      ],
      [
        "When helm list -A no longer shows a release, remove its HelmRelease from Git, or Flux installs it again. Keep its Namespace there, or Flux deletes that. If a Kustomization declares it, its command fails and deletes nothing until that has applied the commit:",
        helmReleases.filter(isDeclared).map(onceRemoved),
      ],
      [
        "Delete the charts that Flux has left behind. The full name keeps kubectl from deleting a HelmChart of k3s:",
        helmReleases.flatMap(({ sourceChart }) =>
          sourceChart
            ? `kubectl delete helmcharts.source.toolkit.fluxcd.io ${named(sourceChart)} --ignore-not-found`
            : [],
        ),
      ],
      ...(removal === undefined ? [] : [removalStep(removal)]),
    ],
  };
}

function suspension(manager: Manager): string {
  return `kubectl patch ${manager.kind.toLowerCase()} ${named(manager)} ${SUSPEND_FLAGS}`;
}

function deletion(manager: Manager): string {
  return `kubectl delete ${manager.kind.toLowerCase()} ${named(manager)} --ignore-not-found`;
}

/**
 * Deletes an object only if its parent's inventory can be read and lacks it. Otherwise the parent would create it again
 * without the suspension, and its later removal from Git would delete the package's objects.
 */
function deletionAfter(manager: Manager, parent: Omit<Manager, "kind"> | undefined): string {
  if (parent === undefined) return deletion(manager);
  const { group } = MANAGER_KINDS[manager.kind === "HelmRelease" ? "HelmRelease" : "Kustomization"];
  const id = [manager.namespace, manager.name, group, manager.kind].join("_");
  const path = shellQuote(`{.status.inventory.entries[?(@.id=="${id}")].id}removed`);
  return `kubectl get kustomization ${named(parent)} -o jsonpath=${path} | grep -qx removed && ${deletion(manager)}`;
}

/** The Namespace always stays: it may have objects of packages, stored releases, and the only copy of a key. */
function removalStep({ namespace, operators, instances, releases }: NonNullable<Flux["removal"]>): Step {
  const uninstall = (hasControllers: boolean): readonly string[] =>
    releases.flatMap((each) =>
      each.hasControllers === hasControllers ? `helm uninstall ${named(each)} --ignore-not-found` : [],
    );
  return [
    `Remove Flux, with its CRDs and sources. The Namespace ${namespace} stays, with its Secrets and all else that is in it:`,
    [
      // A running operator deletes all that a FluxInstance has installed, which includes that Namespace.
      ...operators.map((each) => `kubectl delete deployment ${named(each)} --cascade=foreground --ignore-not-found`),
      ...instances.flatMap((each) => [
        `kubectl patch fluxinstance ${named(each)} --type=merge -p '{"metadata":{"finalizers":null}}'`,
        `kubectl delete fluxinstance ${named(each)} --ignore-not-found`,
      ]),
      ...uninstall(false),
      // It clears the finalizers of Flux's objects, without which Helm could not delete the CRDs.
      `flux uninstall --namespace ${shellQuote(namespace)} --keep-namespace --silent`,
      ...uninstall(true),
    ],
  ];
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
