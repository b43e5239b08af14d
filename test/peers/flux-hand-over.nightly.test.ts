// The steps of docs/reference/take-over.md for hand-written packages, and what happens if a user forgets one.

import { expect, it } from "vitest";
import { type ApiObject, eventually } from "../control-plane/index.ts";
import {
  describeWithFlux,
  type Files,
  type Fingerprints,
  FLUX_NAMESPACE,
  fingerprints,
  type Terminal,
} from "./index.ts";
import { PATIENCE } from "./processes.ts";
import { chart, inFolder, manifests, namespaceNamed, packageOf, volumeFor } from "./workloads.ts";

const KINDS = "deployments,configmaps,secrets,persistentvolumeclaims,roles";
/** What Flux leaves on an object: its labels and its field managers. */
const TRACES = /toolkit\.fluxcd\.io|(?:kustomize|helm)-controller/;

/** The command in a message that suspends Flux's object. */
function suspensionIn(message: string): string {
  const [command] = /kubectl patch .*?"suspend":true}}'/.exec(message) ?? [];
  expect(command, message).toBeDefined();
  return command ?? "";
}

function plainPackage(name: string, files: Files, spec: object = {}): Files {
  return packageOf(name, { manifests: Object.keys(files), ...spec }, files);
}

describeWithFlux("leaving Flux", (peers) => {
  /** One add-on. It has the name of its Namespace, of its folder in Git, of its package and of its set. */
  interface Addon {
    readonly terminal: Terminal;
    readonly before: Fingerprints;
    /** The output of a command on its set, whatever the exit code. */
    keelson(command: string): Promise<string>;
    apply(): Promise<string>;
  }

  /** Adds a child to the root Kustomization, which keeps running. */
  async function install(name: string, child: object, files: Files = {}): Promise<Addon> {
    const { flux, plane, site, newTerminal } = peers();
    await site.commit({
      [`root/${name}-namespace.yaml`]: namespaceNamed(name),
      [`root/${name}-volume.yaml`]: volumeFor(name),
      [`root/${name}.yaml`]: child,
      ...inFolder(name, files),
    });
    await flux.apply(flux.kustomization("root", "root"));
    await flux.reconcile();
    await flux.ready();
    const terminal = newTerminal();
    return {
      terminal,
      before: await fingerprints(plane, [name]),
      keelson: async (command) => (await terminal.attempt(`keelson ${command} --set ${name}`)).output,
      apply: () => terminal.run(`keelson apply --yes --set ${name}`),
    };
  }

  function installKustomization(name: string, spec: object = {}): Promise<Addon> {
    return install(name, peers().flux.kustomization(name, name, { targetNamespace: name, ...spec }), manifests());
  }

  async function objectsIn(namespace: string): Promise<string> {
    const { items } = await peers().plane.kubectlJson<{ items: ApiObject[] }>(
      "get",
      KINDS,
      `--namespace=${namespace}`,
      "--show-managed-fields",
    );
    // The hook `migrate` is no object of the package.
    const own = items.filter(({ metadata }) => !/^(?:sh\.helm\.|migrate$)/.test(metadata.name));
    return JSON.stringify(own);
  }

  /** Checks that the package waits, and suspends its manager as the message says. The parent does not undo that. */
  async function suspendAsPrinted({ keelson, terminal }: Addon, name: string, manager: string): Promise<void> {
    const message = await keelson("apply --yes");
    expect(message).toContain(`Flux's ${manager} manages`);
    expect(await objectsIn(name)).not.toContain("keelson");
    await terminal.run(suspensionIn(message));
    await peers().flux.reconcile();
  }

  async function setSuspended(kind: string, name: string, namespace: string, suspend: boolean): Promise<void> {
    const { flux, plane } = peers();
    const patch = JSON.stringify({ spec: { suspend } });
    await plane.kubectl("patch", kind, name, "-n", namespace, "--type=merge", "-p", patch);
    await flux.reconcile();
    await flux.ready();
  }

  it("moves a Kustomization, whose deletion then changes nothing", async () => {
    const { flux, plane } = peers();
    const addon = await installKustomization("plain");
    addon.terminal.write(plainPackage("plain", manifests()));

    await suspendAsPrinted(addon, "plain", "Kustomization flux-system/plain");
    await addon.apply();
    await flux.push({ "root/plain.yaml": null });
    await plane.kubectl("delete", "kustomization", "plain", "-n", FLUX_NAMESPACE);

    expect(await fingerprints(plane, ["plain"])).toEqual(addon.before);
    expect(await objectsIn("plain")).not.toMatch(TRACES);
    addon.terminal.write(plainPackage("plain", manifests({ extra: false })));
    await addon.apply();
    expect(await objectsIn("plain")).not.toMatch(/"extra"/i);
  });

  it("waits for each object in a Kustomization's inventory, and not for one that it has dropped", async () => {
    const { flux, plane } = peers();
    const clusterRole = {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRole",
      metadata: { name: "system:kept_reader" },
    };
    const addon = await installKustomization("kept", { prune: false });
    await flux.push({ "kept/cluster-role.yaml": clusterRole });
    const before = await fingerprints(plane, ["kept"]);
    addon.terminal.write(plainPackage("kept", { ...manifests(), "cluster-role.yaml": clusterRole }));
    expect(await addon.keelson("apply --yes")).toMatch(/flux-system\/kept manages [^,]+, [^,]+, [^,]+ and 3 more/);

    await flux.push({ kept: null, "kept/kustomization.yaml": "resources: []\n" });
    await flux.ready();
    await addon.apply();

    expect(await fingerprints(plane, ["kept"])).toEqual(before);
    expect(await objectsIn("kept")).not.toMatch(TRACES);
  });

  it("lists what Flux added to the files, before it writes anything", async () => {
    const addon = await installKustomization("differs", { commonMetadata: { labels: { team: "web" } } });
    addon.terminal.write(plainPackage("differs", manifests()));

    await suspendAsPrinted(addon, "differs", "Kustomization flux-system/differs");

    expect(await addon.keelson("apply --yes")).toMatch(/differs from the cluster .*metadata\.labels\.team/);
    expect(await objectsIn("differs")).not.toContain("keelson");
  });

  it("warns if Flux applies after the take-over, and takes the objects again once it has stopped", async () => {
    const { plane } = peers();
    const addon = await installKustomization("late");
    addon.terminal.write(plainPackage("late", manifests()));
    await suspendAsPrinted(addon, "late", "Kustomization flux-system/late");
    await addon.apply();

    await setSuspended("kustomization", "late", FLUX_NAMESPACE, false);
    expect(await objectsIn("late")).toMatch(TRACES);
    const warning = await addon.keelson("plan");
    expect(warning).toMatch(/flux-system\/late manages .* too/);
    await addon.terminal.run(suspensionIn(warning));
    const daemon = await addon.terminal.startDaemon("--set=late");
    await eventually("Flux's traces are gone", async () => !TRACES.test(await objectsIn("late")), PATIENCE);

    expect(await fingerprints(plane, ["late"])).toEqual(addon.before);
    addon.terminal.write(plainPackage("late", manifests({ extra: false })));
    await eventually("the fields are removed", async () => !/"extra"/i.test(await objectsIn("late")), PATIENCE);
    await daemon.stop("SIGTERM");
  });

  it("removes a field that the package drops after Flux's late apply, without a daemon", async () => {
    const addon = await installKustomization("once");
    addon.terminal.write(plainPackage("once", manifests()));
    await suspendAsPrinted(addon, "once", "Kustomization flux-system/once");
    await addon.apply();
    await setSuspended("kustomization", "once", FLUX_NAMESPACE, false);
    await setSuspended("kustomization", "once", FLUX_NAMESPACE, true);

    addon.terminal.write(plainPackage("once", manifests({ extra: false })));
    await addon.apply();

    expect(await objectsIn("once")).not.toMatch(/"extra"/i);
  });

  it.for([
    ["back", false],
    ["labelled", true],
  ] as const)(
    "returns %s to Flux, which then removes a field; with its labels in the package: %s",
    async ([name, hasLabels]) => {
      const { flux, plane, site } = peers();
      const addon = await installKustomization(name);
      const built = await addon.terminal.run(`flux build kustomization ${name} --path ${name}`, site.checkout);
      const files = hasLabels ? { "all.yaml": built } : manifests();
      addon.terminal.write(plainPackage(name, files));
      await suspendAsPrinted(addon, name, `Kustomization flux-system/${name}`);
      await addon.apply();

      addon.terminal.write(plainPackage(name, files, { mode: "Unmanaged" }));
      await addon.apply();
      await addon.terminal.run(`flux resume kustomization ${name}`);
      expect(await fingerprints(plane, [name])).toEqual(addon.before);
      await flux.push(inFolder(name, manifests({ extra: false })));

      expect(await objectsIn(name)).not.toMatch(/"extra"|keelson/i);
    },
  );

  it("moves a HelmRelease, and warns if that returns", async () => {
    const { flux, plane, site } = peers();
    await site.publishChart(chart("web"));
    const helmRelease = flux.helmRelease({ name: "release", namespace: "release", chart: "web" });
    const addon = await install("release", helmRelease);
    expect(Object.keys(addon.before)).toContain("ConfigMap release/migrate");
    const write = (values: object): void =>
      addon.terminal.write(packageOf("release", { chart: "chart", values }, inFolder("chart", chart("web"))));
    write({});

    await suspendAsPrinted(addon, "release", "HelmRelease release/release");
    await addon.terminal.run("keelson adopt helm/release -n release --set release");
    await addon.apply();
    await flux.push({ "root/release.yaml": null });
    await plane.kubectl("delete", "helmrelease", "release", "-n", "release");

    expect(await fingerprints(plane, ["release"])).toEqual(addon.before);
    expect(await objectsIn("release")).not.toMatch(TRACES);
    expect(await addon.keelson("plan")).not.toContain("uninstall");
    write({ extra: false });
    await addon.apply();
    expect(await objectsIn("release")).not.toMatch(/"extra"/i);

    await flux.push({ "root/release.yaml": helmRelease });
    await flux.ready();
    const warning = await addon.keelson("plan");
    expect(warning).toContain("HelmRelease release/release is active for it, and deleting that now would uninstall");
    expect(warning).toContain("Helm has a release release/release again");
    const returned = await fingerprints(plane, ["release"]);
    await addon.terminal.run(suspensionIn(warning));
    await flux.push({ "root/release.yaml": null });
    await plane.kubectl("delete", "helmrelease", "release", "-n", "release");
    await addon.terminal.run(/kubectl delete secret .*name=release/.exec(warning)?.[0] ?? "false");
    expect(await fingerprints(plane, ["release"])).toEqual(returned);
    expect(await addon.keelson("plan")).not.toContain("uninstall");
  });

  it("leaves a k3s HelmChart annotated as the warning says, although Flux applies it and then drops it", async () => {
    const { flux } = peers();
    const group = "helm.cattle.io";
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    await flux.apply({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `helmcharts.${group}` },
      spec: {
        group,
        scope: "Namespaced",
        names: { kind: "HelmChart", plural: "helmcharts" },
        versions: [{ name: "v1", served: true, storage: true, schema }],
      },
    });
    const helmChart = { apiVersion: `${group}/v1`, kind: "HelmChart", metadata: { name: "k3s", namespace: "k3s" } };
    const addon = await install("k3s", { ...helmChart, spec: { version: "1" } });
    addon.terminal.write(packageOf("k3s", { chart: "chart" }, inFolder("chart", chart("web"))));
    await addon.apply();

    await addon.terminal.run(/kubectl annotate .*reconcile=disabled/.exec(await addon.keelson("plan"))?.[0] ?? "false");
    await flux.push({ "root/k3s.yaml": { ...helmChart, spec: { version: "2" } } });
    await flux.push({ "root/k3s.yaml": null });

    const left = await flux.get(`helmcharts.${group}`, "k3s", "k3s");
    expect(left?.metadata.annotations).toHaveProperty([`helmcharts.${group}/unmanaged`]);
    expect(await addon.keelson("plan")).not.toContain("uninstall");
  });
});
