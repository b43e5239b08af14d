/** Trials of the real flannel and kube-proxy, in a cluster of real kubeadm nodes. */
import { beforeAll, expect, it, vi } from "vitest";
import { eventually } from "../control-plane/index.ts";
import { describeWithNodes } from "./describe-with-nodes.ts";
import { ADDONS, Administrator, PROXY_CONFIGURATION, SLOW } from "./kubeadm/administrator.ts";

vi.setConfig({ testTimeout: 900_000 });

const LONG = { ...SLOW, timeoutMs: 480_000 };
const ADD_ONS = {
  flannel: { file: "kube-flannel.yml", pods: "pods -n kube-flannel -l app=flannel" },
  "kube-proxy": { file: "kube-proxy.yaml", pods: "pods -n kube-system -l k8s-app=kube-proxy" },
} as const;

describeWithNodes("the trial of a network add-on", { forKubeadm: 3 }, (cluster) => {
  let admin: Administrator;
  const settle = () => admin.sh(`keelson wait --for ready --for-source ${ADDONS} --timeout 8m`);
  const join = async (node: string) => admin.sh(await admin.sh("kubeadm token create --print-join-command"), node);

  beforeAll(async () => {
    admin = new Administrator(cluster());
    await admin.download();
    await admin.follow("Create the cluster");
    await join("node-2");
    await admin.sh(`echo '${PROXY_CONFIGURATION}' >>kubeadm.yaml`);
    // Without a port in its configuration, flannel would keep the wrong one after a rollback.
    await admin.sh(`sed -i 's/"Type": "vxlan"/"Type": "vxlan", "Port": 8472/' kube-flannel.yml`);
    await admin.follow("Add the add-ons");
    for (const addon of Object.keys(ADD_ONS)) {
      const annotations = "keelson.dev/first-node=20s keelson.dev/rollback-after=3m";
      const annotate = `kubectl annotate --local --overwrite -f $file ${annotations} -o yaml >annotated.yaml`;
      await admin.sh(`file=${ADDONS}/${addon}/keelson.yaml; ${annotate}; mv annotated.yaml $file`);
    }
    await admin.follow("Run a static Pod");
    await admin.untilProtected("flannel", "kube-proxy");
    await admin.startServer("node-2");
    await admin.fetchFromNewPod();
  }, 900_000);

  it.each([
    ["flannel", "sends its packets to another port", "s/8472/8473/", "by its address"],
    ["kube-proxy", "cannot reach the API server", "s/:6443/:6444/", "through a new Service"],
  ] as const)("keeps a %s that %s on one node, and rolls it back", async (addon, _, edit, way) => {
    const { file, pods } = ADD_ONS[addon];
    const onFirst = () => admin.get(`${pods} --field-selector spec.nodeName=node-1`, ".items[*].metadata.uid");
    const untouched = await onFirst();

    await admin.sh(`sed -i.good '${edit}' ${file}; keelson add ${addon} ${file}`);

    const pin = await eventually("it is rolled back", async () => (await admin.status()).pins?.[0], LONG);
    expect(pin).toMatchObject({ addon, automatic: true, reason: expect.stringContaining(way) });
    await admin.sh(`mv ${file}.good ${file}; keelson add ${addon} ${file}`);
    await settle();
    expect([await onFirst(), await admin.fetchFromNewPod()]).toEqual([untouched, "node-2"]);
  });

  it("lets good upgrades pass while a node joins", async () => {
    await admin.tag("flannel|kube-proxy", "next", ["node-1", "node-2", "node-3"]);
    for (const [addon, { file }] of Object.entries(ADD_ONS))
      await admin.sh(`sed -i 's|/${addon}:.*|/${addon}:next|' ${file}; keelson add ${addon} ${file}`);
    await eventually("a trial runs", async () => (await admin.sh("keelson status || true")).includes("on trial"), SLOW);

    await join("node-3");
    await settle();

    for (const { pods } of Object.values(ADD_ONS))
      expect((await admin.get(pods, ".items[*].spec.containers[0].image")).replaceAll(/\S*:/g, "")).toBe(
        "next next next",
      );
    expect((await admin.status()).pins ?? []).toEqual([]);
    expect(await admin.sh("kubectl get pods,services -n keelson-system -o name")).toBe("");
    expect(await admin.fetchFromNewPod()).toBe("node-2");
  });

  it("rolls CoreDNS for an edit of its Corefile, and keeps DNS through a typo", async () => {
    const uids = () => admin.get("pods -n kube-system -l k8s-app=kube-dns", ".items[*].metadata.uid");
    const before = (await uids()).split(" ");

    await admin.sh("sed -i 's/cache 30/cache 31/' coredns.yaml; keelson add coredns coredns.yaml");
    await settle();

    await eventually(
      "its Pods are new",
      async () => !(await uids()).split(" ").some((uid) => before.includes(uid)),
      SLOW,
    );
    await admin.untilProtected("coredns");
    expect((await admin.status()).verdicts ?? []).toEqual([]);

    await admin.sh("sed -i 's/cache 31/cach 31/' coredns.yaml; keelson add coredns coredns.yaml");

    expect(await admin.fetchFromNewPod()).toBe("node-2");
    const pin = await eventually("it is rolled back", async () => (await admin.status()).pins?.[0], LONG);
    expect(pin).toMatchObject({ addon: "coredns", automatic: true });
  });
});
