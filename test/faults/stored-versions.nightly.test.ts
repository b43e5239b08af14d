import { afterAll, beforeAll, expect, it } from "vitest";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import {
  type Admin,
  adminOf,
  configMap,
  crd,
  file,
  type KeelsonProcess,
  type Manifest,
  manifest,
  PATIENT,
  reconciled,
  startKeelson,
} from "./fixture/index.ts";

/**
 * The API server rejects a CRD update that drops a version in which objects may still be stored. These tests check that
 * Keelson can drop such a version safely, by reading all objects afterwards. The read would fail if an object were still
 * stored in the dropped version, because the server could not decode it.
 */
describeWithControlPlane("a CRD that drops a version in which objects are stored", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await adminOf(plane());
  });
  afterAll(() => admin?.close());

  const files = (singular: string, ...versions: readonly string[]): Readonly<Record<string, string>> => ({
    "crd.yaml": file(reconciled(crd(singular, {}, versions))),
    "rest.yaml": file(configMap(`${singular}-rest`)),
  });
  const definition = (singular: string): string =>
    `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${singular}s.faults.dev`;
  const objectsOf = (singular: string, version: string): string =>
    `/apis/faults.dev/${version}/namespaces/default/${singular}s`;

  /** Waits for the daemon to converge, and creates objects that are stored in v1beta1. */
  async function stored(keelson: KeelsonProcess, singular: string, count: number): Promise<void> {
    await keelson.converged(admin, 2);
    const { kind } = (await admin.find(definition(singular))).spec.names;
    const make = (index: number): Manifest =>
      manifest("faults.dev/v1beta1", kind, { name: `n-${index}`, namespace: "default" }, { spec: { index } });
    const create = (_: unknown, index: number): Promise<unknown> =>
      admin.create(objectsOf(singular, "v1beta1"), make(index));
    await Promise.all(Array.from({ length: count }, create));
  }

  async function versionsOf(
    singular: string,
  ): Promise<readonly [served: readonly string[], stored: readonly string[]]> {
    const { spec, status } = await admin.find(definition(singular));
    return [spec.versions.map(({ name }: { readonly name: string }) => name), status.storedVersions];
  }

  const migrated = (singular: string): Promise<boolean> =>
    eventually(
      `${singular} has only v1`,
      async () => JSON.stringify(await versionsOf(singular)) === '[["v1"],["v1"]]',
      PATIENT,
    );

  /** Waits until all objects can be listed. Right after a CRD changes, the server asks clients to retry. */
  const readable = (singular: string, count: number): Promise<boolean> =>
    eventually(
      `${count} objects of ${singular} can be read`,
      async () => (await admin.list(objectsOf(singular, "v1"))).length === count,
      PATIENT,
    );

  it("has its 1,200 objects rewritten first, as the plan says, also if Keelson is killed in between", async (context) => {
    const proxy = await plane().startFaultProxy();
    const kubeconfig = plane().kubeconfigThrough(proxy, "keelson");
    const keelson = startKeelson(context, { kubeconfig, set: "dial", files: files("dial", "v1beta1") });
    await stored(keelson, "dial", 1_200);
    await keelson.end();
    keelson.write("crd.yaml", files("dial", "v1")["crd.yaml"] ?? "");
    expect(await keelson.outputOf("plan")).toContain(
      "it drops v1beta1: first 1200 Dial are rewritten in v1, then status.storedVersions is updated",
    );

    const half = proxy.addFault({ method: "PATCH", path: /\/dials\/n-/, nth: 600 }, { kind: "hang", when: "before" });
    keelson.start();
    await eventually("half of them are rewritten", () => half.hits > 0, PATIENT);
    await keelson.end("SIGKILL");
    half.remove();
    expect(await versionsOf("dial")).toEqual([
      ["v1", "v1beta1"],
      ["v1beta1", "v1"],
    ]);
    keelson.start();

    await migrated("dial");
    await readable("dial", 1_200);
    await keelson.converged(admin, 2);
    expect(keelson.log()).toMatch(/rewrote 1200 Dial in v1, so that v1beta1 can be dropped/);
  });

  it("stays unchanged while an object cannot be rewritten, and the status names that object", async (context) => {
    const kubeconfig = plane().kubeconfigFor("keelson");
    const keelson = startKeelson(context, { kubeconfig, set: "knob", files: files("knob", "v1beta1") });
    await stored(keelson, "knob", 3);
    const policies = "/apis/admissionregistration.k8s.io/v1";
    const rule = { apiGroups: ["faults.dev"], apiVersions: ["*"], operations: ["UPDATE"], resources: ["knobs"] };
    await admin.create(`${policies}/validatingadmissionpolicies`, {
      ...manifest("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", { name: "knobs" }, {}),
      spec: {
        matchConstraints: { resourceRules: [rule] },
        validations: [{ expression: "object.metadata.name != 'n-1'", message: "n-1 is frozen" }],
      },
    });
    await admin.create(`${policies}/validatingadmissionpolicybindings`, {
      ...manifest("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding", { name: "knobs" }, {}),
      spec: { policyName: "knobs", validationActions: ["Deny"] },
    });
    const edit = (): Promise<boolean> =>
      admin.patch(`${objectsOf("knob", "v1beta1")}/n-1`, { spec: { at: performance.now() } }).then(
        () => false,
        () => true,
      );
    await eventually("the policy is active", edit, PATIENT);

    keelson.write("crd.yaml", files("knob", "v1")["crd.yaml"] ?? "");

    const reported = await keelson.statusWhere(
      admin,
      "the CRD change has failed",
      ({ summary }) => summary.failed === 1,
    );
    expect(reported.objects[0]?.message).toMatch(
      /v1beta1 cannot be dropped while objects are stored in it, and Knob\S* default\/n-1 cannot be rewritten in v1: .*n-1 is frozen/,
    );
    expect(await versionsOf("knob")).toEqual([
      ["v1", "v1beta1"],
      ["v1beta1", "v1"],
    ]);
    await admin.delete(`${policies}/validatingadmissionpolicybindings/knobs`);
    await migrated("knob");
    await readable("knob", 3);
  });

  it("names the missing permission, and drops nothing", async (context) => {
    const rbac = "/apis/rbac.authorization.k8s.io/v1";
    const all = { apiGroups: ["*"], resources: ["*"], verbs: ["*"] };
    const but = [
      { apiGroups: ["faults.dev"], resources: ["levers"], verbs: ["list", "watch"] },
      { ...all, apiGroups: ["", "apiextensions.k8s.io", "apiregistration.k8s.io", "events.k8s.io"] },
    ];
    const role = (rules: unknown): unknown => ({
      ...manifest("rbac.authorization.k8s.io/v1", "ClusterRole", { name: "lever" }, {}),
      rules,
    });
    await admin.create(`${rbac}/clusterroles`, role(but));
    await admin.create(`${rbac}/clusterrolebindings`, {
      ...manifest("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", { name: "lever" }, {}),
      subjects: [{ kind: "User", name: "someone", apiGroup: "rbac.authorization.k8s.io" }],
      roleRef: { kind: "ClusterRole", name: "lever", apiGroup: "rbac.authorization.k8s.io" },
    });
    const kubeconfig = plane().kubeconfigFor("someone");
    const keelson = startKeelson(context, { kubeconfig, set: "lever", files: files("lever", "v1beta1") });
    await stored(keelson, "lever", 3);

    keelson.write("crd.yaml", files("lever", "v1")["crd.yaml"] ?? "");

    const reported = await keelson.statusWhere(
      admin,
      "the CRD change has failed",
      ({ summary }) => summary.failed === 1,
    );
    expect(reported.objects[0]?.message).toMatch(/v1beta1 cannot be dropped while .*cannot patch resource "levers"/);
    expect((await versionsOf("lever"))[1]).toContain("v1beta1");
    await admin.patch(`${rbac}/clusterroles/lever`, { rules: [all] });
    await migrated("lever");
  });
});
