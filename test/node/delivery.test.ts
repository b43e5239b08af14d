import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../control-plane/index.ts";
import { hasPrograms, Workstation } from "../delivery/programs.ts";
import { ADDONS, lookups, PATIENT, PLACED, STATIC_POD, startClient } from "./add-ons.ts";
import { describeWithNodes } from "./describe-with-nodes.ts";

/** The registry's address, on the node's loopback interface. Keelson's static Pod can reach it through the host network. */
const REGISTRY = "127.0.0.1:5000";
const KEYS = "/etc/kubernetes/addon-manager";

describeWithNodes("a node without add-on files", 1, (cluster) => {
  const hasAll = hasPrograms("crane", "flux", "cosign", "sops", "age-keygen");

  it.skipIf(!hasAll)("installs DNS from a signed artifact whose Corefile is an encrypted Secret", async () => {
    const station = new Workstation();
    onTestFinished(() => station.remove());
    const onNode = (command: string) =>
      cluster().sh("node-1", `cd ${station.home}; export HOME=$PWD COSIGN_PASSWORD=; ${command}`);
    const documents = readFileSync(join(ADDONS, "dns/coredns.yaml"), "utf8").split("---\n");
    const config = documents.find((text) => text.includes("kind: ConfigMap")) ?? "";
    const secret = config.replace("kind: ConfigMap", "kind: Secret").replace(/^data:/m, "stringData:");
    const others = documents.filter((text) => text !== config).join("---\n");
    const directory = station.directory({
      // The client Pod looks up this Service.
      "web.yaml": readFileSync(join(ADDONS, "web/web.yaml"), "utf8"),
      "dns/coredns.yaml": others.replace("configMap: { name: coredns }", "secret: { secretName: coredns }"),
      "dns/secret.yaml": await station.encrypt(secret, { only: "^stringData$" }),
    });
    await station.cosignKey("cosign");
    await onNode(`setsid crane registry serve --address ${REGISTRY} >/dev/null 2>&1 </dev/null &`);
    await eventually("the registry listens", () => onNode(`crane catalog ${REGISTRY}`).then(() => true), PATIENT);
    const push = `flux push artifact oci://${REGISTRY}/addons:v1 --path ${directory} --source test --revision 1 -o json`;
    const { digest } = JSON.parse(await onNode(push));
    await onNode(
      `cosign sign --yes --key cosign.key --use-signing-config=false --tlog-upload=false ${REGISTRY}/addons@${digest}`,
    );
    // Enable the optional settings that are commented out in the static Pod manifest, except for the registry credentials.
    const pod = readFileSync(STATIC_POD, "utf8")
      .replace(/# (- \{ name: (?:ADDON_PATH|KEELSON_VERIFY_KEY|SOPS_AGE_KEY_FILE))/g, "$1")
      .replace(/oci:\/\/[^"]+/, `oci://${REGISTRY}/addons:v1`)
      .replace("localhost/keelson:", "localhost/keelson-sops:");
    writeFileSync(join(station.home, "pod.yaml"), pod);

    await onNode(`install -D -m 600 /etc/kubernetes/admin.conf ${KEYS}/kubeconfig`);
    await onNode(`cp cosign.pub ${KEYS}/; cp ${await station.ageKey()} ${KEYS}/age.key; cp pod.yaml ${PLACED}`);

    await cluster().keelson(`wait --digest ${digest} --timeout 120s`);
    await startClient(cluster());
    await eventually("names are answered", async () => (await lookups(cluster())).answered > 0, PATIENT);
    expect(await onNode("ls /etc/kubernetes/addons")).toBe("");
  });
});
