// What Keelson deletes unasked must be able to come back. The tests play the controllers and the kubelet.
import { describe, expect, it } from "vitest";
import { descriptorOf } from "../../../src/commands/operations/files.case.ts";
import {
  config,
  definition,
  mounting,
  object,
  resource,
  running,
  secret,
  service,
  template,
  withMetadata,
  workload,
} from "./package.case.ts";

describe("a custom resource that stands for something else", () => {
  const database = resource("Database", "orders", { login: "login" });

  it("is a leftover with its operator and its login, which outlast it after the confirmation for data", async () => {
    const all = [database, secret("login"), workload("operator")];
    const { release, setFinalizers, left, status, confirm, run } = await running(all, ["Database"]);
    await setFinalizers(database, "cloud.test/destroy");

    expect(await release([])).toMatchObject({ code: 0, out: expect.stringContaining("cloud.test/destroy") });
    expect(await left(...all)).toBe("orders login operator");
    expect(await status()).toMatchObject({ asDeclared: true, held: { addons: [{ data: true }] } });

    await confirm();
    expect(await left(...all)).toBe("login operator");
    await setFinalizers(database);
    await run("apply DIR");
    expect(await left(...all)).toBe("");
  });

  it.each([
    ["only the garbage collector's finalizer", database, "foregroundDeletion", ""],
    [
      "keelson.dev/prune: allowed",
      withMetadata(database, { annotations: { "keelson.dev/prune": "allowed" } }),
      "cloud.test/destroy",
      "",
    ],
    [
      "a kind of k8s.io",
      object("snapshot.storage.k8s.io/v1", "VolumeSnapshot", "orders"),
      "snapshot.storage.kubernetes.io/bound",
      "orders",
    ],
  ])("with %s leaves %#", async (_, removed, finalizer, expected) => {
    const snapshots = withMetadata(definition("VolumeSnapshot", { group: "snapshot.storage.k8s.io" }), {
      annotations: { "api-approved.kubernetes.io": "unapproved" },
    });
    const { release, setFinalizers, left } = await running([removed], ["Database", snapshots]);
    await setFinalizers(removed, finalizer);

    await release([]);

    expect(await left(removed)).toBe(expected);
  });

  it.each([
    ["before", ""],
    ["with", "orders"],
  ])("is deleted unasked only if its descriptor allowed that before: added %s the removal", async (when, expected) => {
    const { release, setFinalizers, left, write } = await running([database], ["Database"]);
    await setFinalizers(database, "cloud.test/destroy");
    const marked = "app, namespace: default, annotations: {keelson.dev/prune: allowed}";
    write({ "app/keelson.yaml": descriptorOf("app").replace("app", marked) });
    if (when === "before") await release([database]);

    await release([]);

    expect(await left(database)).toBe(expected);
  });

  it("stays if it owns one with a finalizer through another resource", async () => {
    const owner = resource("Stack", "shop");
    const { release, createOwned, left } = await running([owner], ["Stack", "Database"]);
    await createOwned(resource("Stack", "inner"), owner);
    await createOwned(database, resource("Stack", "inner"), { finalizers: ["cloud.test/destroy"] });

    expect((await release([])).out).toContain("default/orders would be deleted with it");
    expect(await left(owner)).toBe("shop");
  });

  it.each([
    [true, "storage"],
    [false, ""],
  ])("that owns a CRD stays if that has resources: %s", async (isUsed, expected) => {
    const provider = resource("Provider", "storage");
    const { release, create, createOwned, left } = await running([provider], ["Provider", "Revision"]);
    await createOwned(resource("Revision", "first"), provider);
    await createOwned(definition("Bucket", { group: "teams.test" }), resource("Revision", "first"));
    if (isUsed) await create(object("teams.test/v1", "Bucket", "invoices"));

    await release([]);

    expect(await left(provider)).toBe(expected);
  });
});

describe("a removed workload that has a ready Pod", () => {
  it("stays, with what was removed with it, until its successor is ready", async () => {
    const old = [workload("old"), config("beside")];
    const { release, setReady, left, run } = await running(old);
    await setReady(workload("old"));

    expect((await release([workload("new")])).out).toContain(
      "runs until its successor Deployment default/new is ready",
    );
    expect(await left(...old)).toBe("old beside");

    await setReady(workload("new"));
    await run("apply DIR");
    expect(await left(...old)).toBe("");
  });

  it("is not replaced by a DaemonSet that runs on no node", async () => {
    const old = workload("old", {}, "DaemonSet");
    const next = workload("new", {}, "DaemonSet");
    const { release, setReady, left, run } = await running([old]);
    await setReady(old);
    await release([next]);
    await setReady(next, 0);

    await run("apply DIR");

    expect(await left(old)).toBe("old");
  });

  const claimed = { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] };
  it.each([
    ["the change has no workload", [workload("other")]],
    ["its successor mounts its claim", [workload("other"), workload("new", claimed)]],
  ])("goes at once if %s", async (_, next) => {
    const { release, setReady, left } = await running([workload("old", claimed), workload("other")]);
    await setReady(workload("old"));

    await release(next);

    expect(await left(workload("old"))).toBe("");
  });

  it("goes at once in a rollback", async () => {
    const { release, setReady, left, run } = await running([workload("old")]);
    await release([workload("new")]);
    await setReady(workload("new"));

    await run("rollback app --yes");
    await run("apply DIR");

    expect(await left(workload("old"), workload("new"))).toBe("old");
  });
});

describe("a removed object that another one names", () => {
  const cronJob = (name: string) =>
    object("batch/v1", "CronJob", "backup", {
      spec: {
        schedule: "0 0 * * *",
        jobTemplate: { spec: { template: template("backup", { restartPolicy: "Never", ...mounting(name) }) } },
      },
    });

  it("stays while the pending Job of a CronJob does", async () => {
    const { release, createOwned, left, status } = await running([cronJob("first"), config("first")]);
    const spec = { template: template("backup", { restartPolicy: "Never", ...mounting("first") }) };
    await createOwned(object("batch/v1", "Job", "backup-1", { spec }), cronJob("first"));

    await release([cronJob("second"), config("second")]);

    expect(await left(config("first"))).toBe("first");
    expect(await status()).toMatchObject({ asDeclared: true, held: { findings: [{ rule: "still-needed" }] } });
  });

  it.each([
    [3, "aaa"],
    [0, ""],
  ])("stays while an owned resource does that has %i replicas", async (replicas, expected) => {
    const pool = (name: string) => [
      resource("Template", name),
      resource("Pool", "workers", { ref: { kind: "Template", name } }),
    ];
    const { release, createOwned, left } = await running(pool("aaa"), ["Template", "Pool"]);
    await createOwned(
      resource("Pool", "old", { replicas, ref: { kind: "Template", name: "aaa" } }),
      resource("Pool", "workers"),
    );

    await release(pool("bbb"));

    expect(await left(resource("Template", "aaa"))).toBe(expected);
  });

  it("is a leftover if the word may be equal by chance, unless it is a role or a label's value", async () => {
    const role = object("rbac.authorization.k8s.io/v1", "Role", "word");
    const user = resource("Pool", "p", {
      mode: "word",
      selector: { app: "label" },
      ref: { kind: "Secret", name: "kind" },
    });
    const removed = [config("word"), role, config("label"), config("kind")];
    const { release, left, confirm } = await running([user, ...removed], ["Pool"]);

    expect(await release([user])).toMatchObject({ code: 0 });
    expect(await left(...removed)).toBe("word");

    await confirm();
    expect(await left(...removed)).toBe("");
  });

  it("stays while it is the Service of an Ingress", async () => {
    const ingress = object("networking.k8s.io/v1", "Ingress", "web", {
      spec: { defaultBackend: { service: { name: "web", port: { number: 443 } } } },
    });
    const { release, left } = await running([ingress, service("web")]);

    await release([ingress]);

    expect(await left(service("web"))).toBe("web");
  });
});

describe("the conversion Service of a CRD", () => {
  const converting = (name: string) =>
    definition("Pool", {
      spec: {
        conversion: {
          strategy: "Webhook",
          webhook: { conversionReviewVersions: ["v1"], clientConfig: { service: { namespace: "default", name } } },
        },
      },
    });

  it("stays while the CRD names it", async () => {
    const { release, left } = await running([converting("convert"), service("convert")]);

    await release([converting("convert")]);

    expect(await left(service("convert"))).toBe("convert");
  });

  it.each([
    ["with other objects", [service("convert")]],
    ["alone, which is not checked before", []],
  ])("must exist or be declared if a CRD that has resources changes %s", async (_, more) => {
    const { release, create, read } = await running([definition("Pool")]);
    await create(resource("Pool", "p"));

    const refused = await release([converting("typo"), ...more]);

    expect(refused).toMatchObject({ code: 1, out: expect.stringContaining("neither exists nor is declared") });
    expect((await read(definition("Pool"))).spec.conversion.strategy).toBe("None");
    expect(await release([converting("convert"), service("convert")])).toMatchObject({ code: 0 });
  });
});

describe("Keelson's own account", () => {
  const RBAC = "rbac.authorization.k8s.io";
  const role = (name: string, ...verbs: string[]) =>
    object(`${RBAC}/v1`, "ClusterRole", name, { rules: [{ apiGroups: ["*"], resources: ["*"], verbs }] });
  const binding = (name: string, account: string) =>
    object(`${RBAC}/v1`, "ClusterRoleBinding", name, {
      roleRef: { apiGroup: RBAC, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", namespace: "default", name: account }],
    });
  const own = (account = "keelson") =>
    withMetadata(binding("own", account), { labels: { "app.kubernetes.io/part-of": "keelson" } });
  const others = [role("other", "*"), binding("other", "someone")];

  it.each([
    ["a permission", [role("own", "get"), own(), ...others], "the permission to do anything with all resources"],
    ["a binding", [role("own", "*"), own("typo"), ...others], "takes the ClusterRole own from Keelson's own account"],
  ])("loses %s only after a confirmation", async (_, next, message) => {
    const { release, confirm, status } = await running([role("own", "*"), own(), ...others]);

    expect(await release(next)).toMatchObject({ code: 1, out: expect.stringContaining(message) });
    expect((await status()).held.changes).toHaveLength(1);
    expect(await confirm()).toMatchObject({ code: 0 });
  });

  it.each([{ matchLabels: { to: "own" } }, { matchExpressions: [{ key: "to", operator: "In", values: ["own"] }] }])(
    "loses a role that %j aggregates only after a confirmation",
    async (selector) => {
      const whole = object(`${RBAC}/v1`, "ClusterRole", "own", {
        aggregationRule: { clusterRoleSelectors: [selector] },
      });
      const withLabels = (labels: object) => [withMetadata(role("part", "*"), { labels }), whole, own()];
      const { release } = await running(withLabels({ to: "own", team: "a" }));

      expect(await release(withLabels({ to: "own", team: "b" }))).toMatchObject({ code: 0 });
      expect(await release(withLabels({ to: "typo", team: "b" }))).toMatchObject({
        code: 1,
        out: expect.stringContaining("the permission to do anything with all resources"),
      });
    },
  );

  it.each(["app.kubernetes.io/version", "helm.sh/chart"])(
    "loses a role that is aggregated by %s only after a confirmation",
    async (label) => {
      const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { [label]: "1" } }] };
      const whole = object(`${RBAC}/v1`, "ClusterRole", "own", { aggregationRule });
      const labelled = (name: string, value: string) => withMetadata(role(name, "*"), { labels: { [label]: value } });
      const { release } = await running([labelled("part", "1"), labelled("other", "2"), whole, own()]);

      expect(await release([labelled("part", "1"), labelled("other", "3"), whole, own()])).toMatchObject({ code: 0 });
      expect(await release([labelled("part", "2"), labelled("other", "3"), whole, own()])).toMatchObject({ code: 1 });
    },
  );

  it("keeps its removed role, while the role of another account is narrowed unasked", async () => {
    const { release, left, read } = await running([role("own", "*"), own(), ...others]);

    await release([own(), role("other", "get"), binding("other", "someone")]);

    expect(await left(role("own"))).toBe("own");
    expect((await read(role("other"))).rules).toMatchObject([{ verbs: ["get"] }]);
  });
});
