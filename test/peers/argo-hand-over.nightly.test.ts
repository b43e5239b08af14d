// The steps of docs/reference/take-over.md for an Application, which a waiting package prints too.

import { expect, it } from "vitest";
import { type ApiObject, eventually } from "../control-plane/index.ts";
import { ARGO_NAMESPACE, type Argo, describeWithArgo, type Files, fingerprints, type Peers } from "./index.ts";
import { PATIENCE } from "./processes.ts";
import { chart, inFolder, kustomization, manifests, namespaceNamed, packageOf, volumeFor } from "./workloads.ts";

const OPTIONS = "argocd.argoproj.io/sync-options";
const SKIP = "argocd.argoproj.io/skip-reconcile";
const KINDS = "deployments,configmaps,secrets,persistentvolumeclaims,roles";
/** The steps that the test follows, in their order. */
const STEPS =
  /Prune=false,Delete=false.*status\.resources.*preservedFields\.annotations.*skip-reconcile=true.*parent or generator.*finalizers/;

type Cluster = Peers & { readonly argo: Argo };

/** Three Applications. Each has the name of its Namespace and of its folder in Git. */
function namesUnder(owner: string): readonly [directory: string, kustomization: string, chart: string] {
  return [`${owner}-directory`, `${owner}-kustomization`, `${owner}-chart`];
}

/** What creates the Applications. */
interface Owner {
  create(cluster: Cluster, names: readonly string[]): Promise<void>;
  /** Makes it keep the annotation that skips an Application. */
  allowSkipping(cluster: Cluster): Promise<void>;
  /** Makes it look at its Applications again. */
  refresh(cluster: Cluster): Promise<void>;
  removeAll(cluster: Cluster): Promise<void>;
}

const patchSet = async ({ plane }: Cluster, spec: object): Promise<void> => {
  const patch = JSON.stringify({ spec });
  await plane.kubectl("patch", "applicationset", "set", "-n", ARGO_NAMESPACE, "--type=merge", "-p", patch);
};

const OWNERS: Readonly<Record<string, Owner>> = {
  parent: {
    async create({ argo, site }, names) {
      const children = names.map((name) => [`${name}.json`, argo.application(name, name, { path: name })]);
      // Argo CD does not prune the last object of an Application.
      const other = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "other" } };
      await site.commit({ ...inFolder("parent/children", Object.fromEntries(children)), "parent/other.json": other });
      await argo.apply(argo.application("parent", ARGO_NAMESPACE, { path: "parent", directory: { recurse: true } }));
    },
    allowSkipping: () => Promise.resolve(),
    async refresh({ argo }) {
      await argo.refresh("parent");
      await argo.synced("parent");
    },
    async removeAll({ argo, site }) {
      await site.commit({ "parent/children": null });
      await argo.refresh("parent");
    },
  },
  set: {
    async create({ argo }, names) {
      const application = argo.application("{{name}}", "{{name}}", { path: "{{name}}" });
      // The parent's children have Argo CD's default, a client-side apply.
      const syncPolicy = { automated: { prune: true, selfHeal: true }, syncOptions: ["ServerSideApply=true"] };
      const template = { ...application, spec: { ...application.spec, syncPolicy } };
      await argo.apply(argo.applicationSet("set", [{ list: { elements: names.map((name) => ({ name })) } }], template));
    },
    allowSkipping: (cluster) => patchSet(cluster, { preservedFields: { annotations: [SKIP] } }),
    async refresh({ plane }) {
      const key = "argocd.argoproj.io/application-set-refresh";
      const set = ["applicationset", "set", "-n", ARGO_NAMESPACE];
      await plane.kubectl("annotate", ...set, `${key}=true`);
      const isDone = async (): Promise<boolean> =>
        !(await plane.kubectlJson("get", ...set, {})).metadata.annotations?.[key];
      await eventually("the ApplicationSet is refreshed", isDone, PATIENCE);
    },
    removeAll: (cluster) => patchSet(cluster, { generators: [{ list: { elements: [] } }] }),
  },
};

/** The directory has its Namespace, whose deletion would take everything with it. */
function sources(owner: string, extra: boolean): readonly (readonly [name: string, spec: object, files: Files])[] {
  const [directory, kustomized, charted] = namesUnder(owner);
  const plain = { ...manifests({ extra }), "namespace.json": namespaceNamed(directory) };
  return [
    [directory, { manifests: Object.keys(plain) }, plain],
    [kustomized, { kustomize: "." }, kustomization(kustomized, { extra })],
    [charted, { chart: "chart", values: { extra } }, chart("web")],
  ];
}

function packages(owner: string, { extra }: { readonly extra: boolean }): Files {
  const all = sources(owner, extra).map(([name, spec, files]) =>
    packageOf(name, spec, "chart" in spec ? inFolder("chart", files) : files),
  );
  return Object.assign({}, ...all);
}

/** kubectl's arguments for each object in the Applications' `status.resources`. */
async function resourcesOf({ argo }: Cluster, names: readonly string[]): Promise<readonly (readonly string[])[]> {
  const applications = await Promise.all(names.map((name) => argo.get(name)));
  return applications
    .flatMap((application) => application?.status?.resources ?? [])
    .map(({ kind, group = "", name, namespace = "default" }) => [`${kind}.${group}`, name, "-n", namespace]);
}

async function objectsIn({ plane }: Cluster, names: readonly string[]): Promise<readonly ApiObject[]> {
  const { items } = await plane.kubectlJson<{ items: ApiObject[] }>("get", KINDS, "-A", "--show-managed-fields");
  // The hook `migrate` is no object of the package.
  return items.filter(
    ({ metadata }) =>
      names.includes(metadata.namespace ?? "") && !["kube-root-ca.crt", "migrate"].includes(metadata.name),
  );
}

for (const tracking of ["annotation", "label"] as const) {
  describeWithArgo(
    `leaving Argo CD, which tracks by ${tracking}`,
    (peers) => {
      it.for(Object.entries(OWNERS))("moves three kinds of Application out of a %s", async ([ownerName, owner]) => {
        const cluster = peers();
        const { argo, plane, site } = cluster;
        const names = namesUnder(ownerName);
        const terminal = cluster.newTerminal();
        const keelson = (command: string): string => `keelson ${command} --set ${ownerName}`;
        await argo.apply(...names.slice(1).map(namespaceNamed), ...names.map(volumeFor));
        await site.commit(
          Object.assign({}, ...sources(ownerName, true).map(([name, , files]) => inFolder(name, files))),
        );
        await owner.create(cluster, names);
        await argo.synced(...names);
        const before = await fingerprints(plane, names);
        expect(Object.keys(before)).toContain(`ConfigMap ${ownerName}-chart/migrate`);
        terminal.write(packages(ownerName, { extra: true }));
        const expectWait = async (): Promise<string> => {
          const { output, exitCode } = await terminal.attempt(keelson("apply --yes"));
          for (const name of names) expect(output).toContain(`Argo CD's Application argocd/${name} manages`);
          expect(exitCode).not.toBe(0);
          expect(JSON.stringify(await objectsIn(cluster, names))).not.toContain("keelson");
          return output;
        };

        expect(await expectWait()).toMatch(STEPS);

        const resources = await resourcesOf(cluster, names);
        for (const resource of resources)
          await plane.kubectl("annotate", ...resource, `${OPTIONS}=Prune=false,Delete=false`);
        await owner.allowSkipping(cluster);
        const applications = ["applications.argoproj.io", ...names, "-n", ARGO_NAMESPACE];
        await plane.kubectl("annotate", ...applications, `${SKIP}=true`);
        await owner.refresh(cluster);
        await owner.removeAll(cluster);
        for (const name of names)
          await eventually(
            `${name} terminates`,
            async () => (await argo.get(name))?.metadata.deletionTimestamp,
            PATIENCE,
          );
        await expectWait();
        await plane.kubectl("patch", ...applications, "--type=merge", "-p", '{"metadata":{"finalizers":null}}');
        await owner.refresh(cluster);
        for (const name of names) expect(await argo.get(name)).toBeUndefined();
        const plan = await terminal.attempt(keelson("plan"));
        expect(plan.output).not.toMatch(/waits|differs/);
        await terminal.run(keelson("apply --yes"));
        // With label tracking, the options stay while Argo CD is installed.
        if (tracking === "annotation")
          for (const resource of resources) await plane.kubectl("annotate", ...resource, `${OPTIONS}-`);

        expect(await fingerprints(plane, names)).toEqual(before);
        for (const { metadata } of await objectsIn(cluster, names)) {
          expect(metadata.labels).toHaveProperty(["keelson.dev/package"], metadata.namespace);
          expect(metadata.annotations).not.toHaveProperty(["argocd.argoproj.io/tracking-id"]);
          expect(metadata.managedFields?.map(({ manager }) => manager).join()).not.toContain("argocd");
        }
        expect(await terminal.run(keelson("plan"))).not.toContain("Argo CD");

        terminal.write(packages(ownerName, { extra: false }));
        await terminal.run(keelson("apply --yes"));
        const upgraded = (await objectsIn(cluster, names)).map(({ spec, data }) => ({ spec, data }));
        expect(JSON.stringify(upgraded)).not.toMatch(/"extra"/i);
      });
    },
    { tracking },
  );
}

describeWithArgo(
  "leaving Argo CD, which has overwritten a chart's instance label",
  (peers) => {
    it("restores the label without an upgrade, and warns if the Application returns", async () => {
      const cluster = peers();
      const { argo, plane, site } = cluster;
      const terminal = cluster.newTerminal();
      await site.publishChart(chart("web"));
      const source = { repoURL: site.chartsUrl, chart: "web", targetRevision: "1.0.0", helm: { releaseName: "shop" } };
      const application = argo.application("production-shop", "shop", source);
      await argo.apply(namespaceNamed("shop"), volumeFor("shop"), application);
      await argo.synced("production-shop");
      const before = await fingerprints(plane, ["shop"]);
      const instance = async (): Promise<string | undefined> =>
        (await plane.kubectlJson("get", "deployment", "web", "-n", "shop")).metadata.labels?.[
          "app.kubernetes.io/instance"
        ];
      expect(await instance()).toBe("production-shop");
      terminal.write(packageOf("shop", { chart: "chart" }, inFolder("chart", chart("web"))));
      expect((await terminal.attempt("keelson apply --yes")).output).toContain("argocd/production-shop manages");

      for (const resource of await resourcesOf(cluster, ["production-shop"]))
        await plane.kubectl("annotate", ...resource, `${OPTIONS}=Prune=false,Delete=false`);
      const target = ["application", "production-shop", "-n", ARGO_NAMESPACE];
      await plane.kubectl("annotate", ...target, `${SKIP}=true`);
      await plane.kubectl("delete", ...target, "--wait=false");
      await plane.kubectl("patch", ...target, "--type=merge", "-p", '{"metadata":{"finalizers":null}}');
      await terminal.run("keelson apply --yes");

      expect(await fingerprints(plane, ["shop"])).toEqual(before);
      expect(await instance()).toBe("shop");
      await argo.apply(application);
      await argo.synced("production-shop");
      expect((await terminal.attempt("keelson plan")).output).toMatch(/argocd\/production-shop manages .* too/);
    });
  },
  { tracking: "label" },
);
