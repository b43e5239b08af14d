// Pastes the steps that `keelson import` prints, beside Argo CD's controllers.

import { expect, it } from "vitest";
import { type ApiObject, eventually } from "../control-plane/index.ts";
import { ARGO_NAMESPACE, type Argo, describeWithArgo, fingerprints, type Manifest, type Peers } from "./index.ts";
import { PATIENCE } from "./processes.ts";
import { chart, inFolder, kustomization, manifests, namespaceNamed, volumeFor } from "./workloads.ts";

const OPTIONS = "argocd.argoproj.io/sync-options";
const KINDS = "namespaces,deployments,configmaps,secrets,persistentvolumeclaims,roles";

type Cluster = Peers & { readonly argo: Argo };

function commandsIn(output: string): readonly string[] {
  return [...output.matchAll(/^ {7}((?:kubectl|keelson|helm) .*)$/gm)].map(([, command = ""]) => command);
}

function configMap(name: string, annotations: Readonly<Record<string, string>>): Manifest {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, annotations } };
}

async function objectsIn({ plane }: Cluster, namespaces: readonly string[]): Promise<readonly ApiObject[]> {
  const { items } = await plane.kubectlJson<{ items: ApiObject[] }>("get", KINDS, "-A");
  return items.filter(({ metadata }) => namespaces.includes(metadata.namespace ?? metadata.name));
}

for (const tracking of ["annotation", "label"] as const) {
  describeWithArgo(
    `keelson import beside Argo CD, which tracks by ${tracking}`,
    (peers) => {
      it("leaves the child of a parent that stays alone, until Git no longer has it", async () => {
        const cluster = peers();
        const { argo, plane, site } = cluster;
        const terminal = cluster.newTerminal();
        await argo.apply(namespaceNamed("child"), volumeFor("child"));
        await site.commit({
          ...inFolder("child", chart("web")),
          "parent/child.json": argo.application("child", "child", { path: "child" }),
          "parent/other.json": configMap("other", {}),
        });
        await argo.apply(argo.application("parent", "default", { path: "parent" }));
        await argo.synced("child");
        const before = await fingerprints(plane, ["child"]);
        const commands = commandsIn(await terminal.run("keelson import child", site.checkout));
        const paste = async (): Promise<void> => {
          for (const command of commands) await terminal.attempt(command.replace("keelson apply", "$& --set child"));
        };

        await paste();

        expect(await argo.get("child")).toBeDefined();
        const settings = (await objectsIn(cluster, ["child"])).find(({ metadata }) => metadata.name === "settings");
        expect(settings?.metadata.annotations?.[OPTIONS]).toBe("Prune=false,Delete=false");

        await site.commit({ "parent/child.json": null });
        await argo.refresh("parent");
        const isPruned = async (): Promise<boolean> => {
          const child = await argo.get("child");
          return child === undefined || child.metadata.deletionTimestamp !== undefined;
        };
        await eventually("the parent has pruned the child", isPruned, PATIENCE);
        await paste();

        expect(await argo.get("child")).toBeUndefined();
        expect(await fingerprints(plane, ["child"])).toEqual(before);
        expect(await terminal.run("kubectl get deployment -n child -l keelson.dev/package=child")).toContain("web");
      });

      it("hands everything over and removes Argo CD, also if the steps are pasted twice", async () => {
        const cluster = peers();
        const { argo, plane, site } = cluster;
        const terminal = cluster.newTerminal();
        const names = ["plain", "overlay", "local", "remote"];
        await argo.apply(...names.slice(1).map(namespaceNamed), ...names.map(volumeFor));
        const withOptions = configMap("kept", { [OPTIONS]: "ServerSideApply=true,Prune=confirm" });
        await site.publishChart({ ...chart("web"), "templates/kept.yaml": withOptions });
        const remote = argo.application("remote", "remote", {});
        const sources = [
          {
            ...{ repoURL: site.chartsUrl, chart: "web", targetRevision: "1.*" },
            helm: { releaseName: "other", valueFiles: ["$values/remote/*.yaml"] },
          },
          { repoURL: site.url, targetRevision: "main", ref: "values" },
        ];
        const kustomize = { images: ["example.test/web:2"], commonAnnotations: { team: "a" } };
        const helm = { parameters: [{ name: "extra", value: "false" }] };
        const template = argo.application("{{name}}", "{{name}}", { path: "{{name}}", helm });
        await site.commit({
          ...inFolder("plain", manifests()),
          "plain/namespace.json": namespaceNamed("plain"),
          "plain/kept.json": withOptions,
          "plain/farewell.json": configMap("farewell", { "argocd.argoproj.io/hook": "PostDelete" }),
          ...inFolder("overlay", kustomization("overlay")),
          ...inFolder("local", chart("web")),
          "remote/values.yaml": "extra: false\n",
          "root/plain.json": argo.application("plain", "plain", { path: "plain" }),
          "root/overlay.json": argo.application("overlay", "overlay", { path: "overlay", kustomize }),
          "root/remote.json": { ...remote, spec: { ...remote.spec, source: undefined, sources } },
          "root/set.json": argo.applicationSet("set", [{ list: { elements: [{ name: "local" }] } }], template),
          "root/root.json": argo.application("root", ARGO_NAMESPACE, { path: "root" }),
        });
        await argo.apply(argo.application("root", ARGO_NAMESPACE, { path: "root" }));
        await argo.synced(...names, "root");
        const before = await fingerprints(plane, names);

        const output = await terminal.run("keelson import --addon-path addons", site.checkout);
        for (const command of commandsIn(output)) await terminal.run(command, site.checkout);

        expect(output).toContain("ConfigMap farewell (PostDelete)");
        expect(await fingerprints(plane, names)).toEqual(before);
        expect(await terminal.run("kubectl get crd")).not.toContain("argoproj.io");
        const objects = await objectsIn(cluster, names);
        expect(
          JSON.stringify(objects.map(({ metadata }) => metadata.annotations?.["argocd.argoproj.io/tracking-id"])),
        ).not.toContain(":");
        expect(objects.flatMap(({ metadata }) => metadata.annotations?.[OPTIONS] ?? [])).toEqual([
          "ServerSideApply=true,Prune=confirm",
          "ServerSideApply=true,Prune=confirm",
        ]);
        await terminal.run("keelson plan addons", site.checkout);

        for (const command of commandsIn(output)) await terminal.attempt(command, site.checkout);
        expect(await fingerprints(plane, names)).toEqual(before);
      });
    },
    { tracking },
  );
}
