import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createLoopbackCertificate, eventually, type GetControlPlane } from "../control-plane/index.ts";
import { ARCHITECTURES, type Architecture, type Container, enter, freePort, mustRun, type run } from "./fixture.ts";

/** The built images, and the helpers that run them. */
interface Images {
  readonly container: (name: string, architecture: Architecture) => Promise<Container>;
  readonly named: (name: string) => Architecture;
  readonly runIn: (image: Container, command: readonly string[]) => ReturnType<typeof run>;
  /** The architectures that were not built. */
  readonly missing: () => readonly string[];
  /** The processes that the suite kills at its end. */
  readonly children: ChildProcess[];
}

/** Runs the images against a control plane. */
export function runningCases({ container, named, runIn, missing, children }: Images, plane: GetControlPlane): void {
  const directory = (image: Container): string => {
    const folder = join(image.root, "etc/kubernetes/addons");
    cpSync(plane().kubeconfigFor("keelson"), join(image.root, "run/kubeconfig"));
    return folder;
  };
  const manifest = (name: string) => `apiVersion: v1
kind: ConfigMap
metadata:
  name: ${name}
  namespace: default
  labels: {addonmanager.kubernetes.io/mode: Reconcile}
data: {from: ${name}}
`;

  it.for(ARCHITECTURES)(
    "apply a directory in one pass on $name",
    { timeout: 240_000 },
    async (architecture, { skip }) => {
      const { name } = architecture;
      if (missing().includes(name)) skip(`${name} is not built: packages are not served`);
      const image = await container(`kube-addon-manager-${name}`, architecture);
      writeFileSync(join(directory(image), "it.yaml"), manifest(`applied-on-${name}`));
      const flags = ["--kubeconfig", "/run/kubeconfig", "--no-prune", "--force-leader"];

      const { stdout, stderr, exitCode } = await runIn(image, ["/usr/bin/node", "/usr/bin/keelson", "apply", ...flags]);

      expect({ exitCode, stdout, stderr }).toMatchObject({ exitCode: 0 });
      expect((await plane().kubectlJson("get", "configmap", `applied-on-${name}`)).data).toEqual({
        from: `applied-on-${name}`,
      });
      rmSync(join(image.root, "etc/kubernetes/addons/it.yaml"));
    },
  );

  it("run with the command of kube-addon-manager's manifest", async () => {
    const image = await container("kube-addon-manager-amd64", named("amd64"));
    writeFileSync(join(directory(image), "it.yaml"), manifest("started-by-the-original"));
    const command = "exec /opt/kube-addons-main.sh 1>>/var/log/kube-addon-manager.log 2>&1";
    const env = [
      "KUBECONFIG=/run/kubeconfig",
      "ADDON_MANAGER_LEADER_ELECTION=false",
      "KEELSON_HTTP_ADDRESS=127.0.0.1:0",
    ];

    const [unshare, args] = enter(image, ["/bin/bash", "-c", command], { writable: true, env });
    const daemon = spawn(unshare, args, { stdio: "ignore" });
    children.push(daemon);

    await eventually(
      "the object is created",
      () => plane().kubectlJson("get", "configmap", "started-by-the-original"),
      { timeoutMs: 60_000 },
    );
    expect(readFileSync(join(image.root, "var/log/kube-addon-manager.log"), "utf8")).toContain("addon manager started");
    daemon.kill("SIGTERM");
  }, 120_000);

  it("serve the operator's webhook without root", async () => {
    const image = await container("keelson", named("amd64"));
    const { key, certificate } = createLoopbackCertificate();
    mkdirSync(join(image.root, "run/serving"));
    writeFileSync(join(image.root, "run/serving/key"), key);
    writeFileSync(join(image.root, "run/serving/cert"), certificate);
    directory(image);
    await mustRun("chmod", ["0644", join(image.root, "run/kubeconfig")]);
    await plane().kubectl("create", "namespace", "operator");
    const known = "--from-literal=Intel_X710=8086 1572 154c";
    await plane().kubectl("create", "configmap", "supported-nic-ids", "--namespace=operator", known);
    const port = await freePort();
    // Use the same arguments and environment as the upstream operator's DaemonSet.
    const words = ["start", `--port=${port}`, "--alsologtostderr=true", "--v=3"];
    const files = ["--tls-cert-file=/run/serving/cert", "--tls-private-key-file=/run/serving/key"];
    const env = ["NAMESPACE=operator", "KUBECONFIG=/run/kubeconfig"];

    const [unshare, args] = enter(image, ["/usr/bin/webhook", ...words, ...files], { env });
    const webhook = spawn(unshare, args, { stdio: "ignore" });
    children.push(webhook);

    const ready = () =>
      new Promise<number | undefined>((resolve, reject) => {
        const url = `https://127.0.0.1:${port}/readyz`;
        get(url, { ca: certificate, agent: false }, (answer) => resolve(answer.resume().statusCode)).on(
          "error",
          reject,
        );
      });
    expect(await eventually("the webhook responds", ready, { timeoutMs: 60_000 })).toBe(200);
    webhook.kill("SIGTERM");
  }, 120_000);

  it("run without root, a shell or a writable file system", async () => {
    const image = await container("keelson", named("amd64"));
    writeFileSync(join(directory(image), "it.yaml"), manifest("started-without-root"));
    await mustRun("chmod", ["0644", join(image.root, "run/kubeconfig")]);
    const { Entrypoint = [], Cmd = [] } = image.image.config;
    const flags = ["--kubeconfig", "/run/kubeconfig", "--http-address", "127.0.0.1:0", "--leader-elect", "false"];

    const [unshare, args] = enter(image, [...Entrypoint, ...Cmd, ...flags]);
    let output = "";
    const daemon = spawn(unshare, args);
    for (const stream of [daemon.stdout, daemon.stderr])
      stream.on("data", (part: Buffer) => (output += part.toString()));
    children.push(daemon);

    await eventually(
      "the object is created",
      async () => {
        if (daemon.exitCode !== null) throw new TypeError(`the daemon has exited: ${output}`);
        return plane().kubectlJson("get", "configmap", "started-without-root");
      },
      { timeoutMs: 60_000 },
    );
    daemon.kill("SIGTERM");
  }, 120_000);
}
