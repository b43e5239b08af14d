/** Test cases for a release that tools/push-release has pushed to a registry on loopback. */
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { GetControlPlane } from "../control-plane/index.ts";
import { firstOrAll } from "../nightly.ts";
import { type Finished, mustRun, run } from "./fixture.ts";

export interface Published {
  /** A folder for the cases, with the key pairs `ours` and `other`. */
  readonly work: string;
  /** The folder that contains the output of tools/release. */
  readonly folder: string;
  readonly repository: string;
  /** The version, with a leading `v`. */
  readonly version: string;
  /** The environment of tools/push-release. */
  readonly env: Readonly<Record<string, string>>;
}

/** The part of the chart's Deployment that names its images. */
interface Deployment {
  readonly spec: { readonly template: { readonly spec: { readonly containers: readonly { image: string }[] } } };
}

export function publishedCases(published: () => Published, plane: GetControlPlane): void {
  const verify = (reference: string, key = "ours"): Promise<Finished> => {
    const { work, env } = published();
    return run("cosign", ["verify", "--key", join(work, `${key}.pub`), "--insecure-ignore-tlog", reference], { env });
  };

  it.for(
    firstOrAll(1, [
      ["keelson", []],
      ["keelson-sriov", ["--set=certificates=self-made"]],
    ] as const),
  )("install from the signed chart %s, whose default is the signed image", async ([name, values]) => {
    const { work, repository, version } = published();
    const chart = `${repository}/charts/${name}`;
    const from = [`oci://${chart}`, `--version=${version.slice(1)}`, "--plain-http"];
    const namespace = `--namespace=chart-${name}`;
    const env = { KUBECONFIG: plane().kubeconfigPath, HELM_CACHE_HOME: join(work, "helm") };

    await mustRun("helm", ["install", name, ...from, namespace, "--create-namespace", ...values], env);

    const { items } = await plane().kubectlJson<{ items: Deployment[] }>("get", "deployments", namespace);
    const images = items.flatMap(({ spec }) => spec.template.spec.containers.map(({ image }) => image));
    expect(images).toEqual([`${repository}/keelson:${version}`]);
    expect(await verify(images[0] ?? "")).toMatchObject({ exitCode: 0 });
    expect(await verify(`${chart}:${version.slice(1)}`)).toMatchObject({ exitCode: 0 });
  });

  it.for(firstOrAll(1, ["keelson-release", "keelson-sops", "kube-addon-manager", "kube-addon-manager-amd64"]))(
    "have a signature on %s",
    async (name) => {
      const { repository, version } = published();

      expect(await verify(`${repository}/${name}:${version}`)).toMatchObject({ exitCode: 0 });
    },
  );

  it("have no signature that another key accepts", async () => {
    const { repository, version } = published();

    expect(await verify(`${repository}/keelson:${version}`, "other")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("signature"),
    });
  });

  it("come with executables, SBOMs and checksums that oras pulls", async () => {
    const { work, folder, repository, version } = published();
    const pulled = join(work, "pulled");
    mkdirSync(pulled);

    await mustRun("oras", ["pull", "--plain-http", "--output", pulled, `${repository}/keelson-release:${version}`]);

    expect(readdirSync(pulled)).toEqual(readdirSync(folder).filter((name) => !name.endsWith(".tar")));
    expect(readFileSync(join(pulled, "SHA256SUMS"))).toEqual(readFileSync(join(folder, "SHA256SUMS")));
    await mustRun("sh", ["-c", 'cd "$0" && sha256sum --check --strict --ignore-missing SHA256SUMS', pulled]);
  });

  it.for(
    firstOrAll(1, [
      ["a tag of another version", { VERSION: "v99.0.0" }, "but package.json has"],
      ["a wrong password of the key", { COSIGN_PASSWORD: "wrong" }, "COSIGN_KEY cannot be used"],
      ["a wrong password of the registry", { REGISTRY_PASSWORD: "wrong" }, "unauthorized"],
    ] as const),
  )("are not pushed with %s", async ([, wrong, message]) => {
    const { folder, repository, env } = published();

    const { exitCode, stderr } = await run("tools/push-release", [`${repository}/rejected`, folder], {
      env: { ...env, ...wrong },
    });

    expect({ failed: exitCode !== 0, stderr }).toEqual({ failed: true, stderr: expect.stringContaining(message) });
    const repositories = await mustRun("oras", ["repo", "ls", "--plain-http", repository]);
    expect(repositories).toContain("keelson-release");
    expect(repositories).not.toContain("rejected");
  });
}
