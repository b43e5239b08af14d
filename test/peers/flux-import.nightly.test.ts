// A bootstrapped repository leaves the real Flux by the steps that `keelson import` prints.

import { readdirSync } from "node:fs";
import { expect, it } from "vitest";
import { describeWithFlux, FLUX_NAMESPACE, fingerprints } from "./index.ts";
import { chart, inFolder, kustomization, manifests, namespaceNamed, volumeFor } from "./workloads.ts";

const NAMESPACES = ["plain", "site", "db", "local"];
const WITHIN_MS = 600_000;

function configMap(name: string, data: object, metadata: object = {}): object {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, ...metadata }, data };
}

describeWithFlux("keelson import beside Flux", (peers) => {
  it("hands a whole cluster over without a change, and removes Flux", { timeout: WITHIN_MS }, async () => {
    const { plane, site, flux, newTerminal } = peers();
    const terminal = newTerminal();
    const key = await terminal.run("age-keygen 2>/dev/null | tee key.txt");
    await terminal.run(`kubectl create secret generic sops -n ${FLUX_NAMESPACE} --from-file=identity.agekey=key.txt`);
    const encrypted = (text: string, type: string): Promise<string> =>
      terminal.run(
        `echo '${text}' | sops encrypt --age ${/age1\w+/.exec(key)} --filename-override a.${type} ${type === "yaml" ? "--encrypted-regex '^stringData$'" : ""}`,
      );
    const secretVariables = (password: string): Promise<string> =>
      encrypted(
        `{apiVersion: v1, kind: Secret, metadata: {name: secrets, namespace: flux-system}, stringData: {PASSWORD: ${password}}}`,
        "yaml",
      );
    const decryption = { provider: "sops", secretRef: { name: "sops" } };
    const root = flux.kustomization("flux-system", "./cluster", { decryption });
    const inGit = {
      chart: "./charts/local",
      sourceRef: { kind: "GitRepository", name: "site", namespace: FLUX_NAMESPACE },
    };
    // The CRDs that the harness has installed fit its controllers, so only their labels come from the command.
    const components = (await terminal.run("flux install --export")).split(/^---\n/m);
    await terminal.run("kubectl label crd --all app.kubernetes.io/part-of=flux");
    await site.publishChart(chart("db"));
    await flux.apply(...NAMESPACES.map(volumeFor));
    await site.commit({
      "cluster/flux-system/components.yaml": components
        .filter((each) => !/^kind: CustomResourceDefinition/m.test(each))
        .join("---\n"),
      "cluster/flux-system/sync.yaml": root,
      "cluster/flux-system/kustomization.yaml": { resources: ["components.yaml", "sync.yaml"] },
      ...Object.fromEntries(NAMESPACES.map((name) => [`cluster/namespaces/${name}.yaml`, namespaceNamed(name)])),
      "cluster/settings.yaml": configMap("settings", { HOST: "a.example.test" }, { namespace: FLUX_NAMESPACE }),
      "cluster/secrets.yaml": await secretVariables("first-canary"),
      "cluster/plain.yaml": flux.kustomization("plain", "./plain", { targetNamespace: "plain", prune: false }),
      "cluster/releases.yaml": flux.kustomization("releases", "./releases", { wait: true }),
      "cluster/generated.yaml": flux.kustomization("generated", "./generated", { targetNamespace: "plain" }),
      "cluster/site.yaml": flux.kustomization("site", "./site", {
        decryption,
        dependsOn: [{ name: "releases" }],
        components: ["../components/extra"],
        images: [{ name: "example.test/web", newTag: "2" }],
        patches: [{ target: { kind: "Deployment" }, patch: "- {op: add, path: /spec/minReadySeconds, value: 7}" }],
        commonMetadata: { labels: { team: "web" }, annotations: { owner: "web" } },
        postBuild: {
          substitute: { TIER: "gold" },
          substituteFrom: [
            { kind: "ConfigMap", name: "settings" },
            { kind: "Secret", name: "secrets" },
          ],
        },
      }),
      ...inFolder("plain", manifests()),
      "generated/kustomization.yaml": { configMapGenerator: [{ name: "generated", literals: ["a=b"] }] },
      ...inFolder("site", kustomization("site")),
      "components/extra/kustomization.yaml": {
        apiVersion: "kustomize.config.k8s.io/v1alpha1",
        kind: "Component",
        resources: ["extra.yaml"],
        secretGenerator: [{ name: "token", envs: ["token.env"] }],
      },
      "components/extra/token.env": await encrypted("TOKEN=token-canary", "env"),
      "components/extra/extra.yaml": configMap("extra", {
        text: ["HOST", "TIER", "PASSWORD"].map((name) => `\${${name}}`).join(" "),
      }),
      "releases/db.yaml": flux.helmRelease({ name: "db", namespace: "db", chart: "db" }),
      "releases/local.yaml": flux.helmRelease(
        { name: "local", namespace: "local", chart: "" },
        { chart: { spec: inGit } },
      ),
      ...inFolder("charts/local", chart("local")),
    });
    await flux.apply(root);
    await flux.reconcile();
    await flux.ready();
    await flux.ready();
    const before = await fingerprints(plane, NAMESPACES);

    const printed = await terminal.run("keelson import --addon-path addons", site.checkout);
    const commands = printed.match(/(?<=^ {7})\S.*/gm) ?? [];
    const removal = commands.findIndex((each) => each.startsWith("flux uninstall"));
    const applying = commands.findIndex((each) => each.startsWith("keelson apply"));
    const shell = commands.filter((each) => each.startsWith("export ")).join("\n");
    const paste = (lines: readonly string[]): Promise<string> =>
      terminal.run(["set -e", ...lines].join("\n").replace(/^keelson apply .*/m, `${shell}\n$& --yes`), site.checkout);
    await paste(commands.slice(0, applying));
    await site.commit({});
    await flux.reconcile();
    await paste(commands.slice(applying, removal));
    // The command deletes the controllers' Deployments, which do not run the processes here.
    await flux.stop();
    await paste(commands.slice(removal));

    expect(removal, printed).toBe(commands.length - 1);
    expect(await fingerprints(plane, NAMESPACES)).toEqual(before);
    expect(readdirSync(`${site.checkout}/addons`).sort()).toEqual([
      "db",
      "flux-system",
      "generated",
      "local",
      "plain",
      "site",
    ]);
    expect((await terminal.attempt("grep -r -e canary -e AGE-SECRET addons", site.checkout)).output).toBe("");
    await terminal.run("kubectl wait --for=delete crd --all");

    await site.commit({
      "cluster/settings.yaml": configMap("settings", { HOST: "b.example.test" }, { namespace: FLUX_NAMESPACE }),
      "cluster/secrets.yaml": await secretVariables("second-canary"),
    });
    await terminal.run("git rm -qr cluster/flux-system releases cluster/site.yaml", site.checkout);
    await paste(["keelson apply addons"]);

    expect(await terminal.run("kubectl get configmap extra -n site -o jsonpath={.data.text}")).toBe(
      "b.example.test gold second-canary",
    );
    expect(await terminal.run(`kubectl get deployments,crds -n ${FLUX_NAMESPACE} -o name`)).toBe("");
  });
});

describeWithFlux("keelson import beside a parent that stays with Flux", (peers) => {
  it("loses nothing if the steps are pasted before the edit of Git", { timeout: WITHIN_MS }, async () => {
    const { plane, site, flux, newTerminal } = peers();
    const terminal = newTerminal();
    await site.publishChart(chart("db"));
    await flux.apply(...["plain", "db"].map(volumeFor));
    const children = {
      "cluster/plain.yaml": flux.kustomization("plain", "./plain", { targetNamespace: "plain" }),
      "cluster/db.yaml": flux.helmRelease({ name: "db", namespace: "db", chart: "db" }),
    };
    await site.commit({
      ...Object.fromEntries(["plain", "db"].map((name) => [`cluster/ns-${name}.yaml`, namespaceNamed(name)])),
      ...children,
      ...inFolder("plain", manifests()),
    });
    await flux.apply(flux.kustomization("root", "./cluster"));
    await flux.reconcile();
    await flux.ready();
    await flux.ready();
    const before = await fingerprints(plane, ["plain", "db"]);
    const managers = () => terminal.run("kubectl get kustomizations,helmreleases -A -o jsonpath={..metadata.uid}");
    const uids = await managers();

    const printed = await terminal.run("keelson import db kustomization/plain --addon-path addons", site.checkout);
    const commands = printed.match(/(?<=^ {7})\S.*/gm) ?? [];
    await terminal.attempt(commands.join("\n"), site.checkout);
    await flux.reconcile();
    expect(await managers()).toBe(uids);
    await terminal.run(`git rm -q ${Object.keys(children).join(" ")}`, site.checkout);
    await site.commit({});
    await flux.reconcile();
    await terminal.run(["set -e", ...commands.filter((each) => each.includes("kubectl delete"))].join("\n"));

    expect(await terminal.run("kubectl get kustomizations,helmreleases -A -o jsonpath={..metadata.name}")).toBe("root");
    expect(await fingerprints(plane, ["plain", "db"])).toEqual(before);
    await terminal.run("keelson plan addons", site.checkout);
  });
});
