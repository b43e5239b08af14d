import { describe, expect, it } from "vitest";
import { phaseOfStep } from "./plan.ts";
import type { PruneLimit } from "./prune/facts.ts";
import { desired, desiredSet, live, planIn as plan, planInput, pruneContext, verdictsAfter } from "./samples.case.ts";
import { refOfStep } from "./step.ts";

describe("plan", () => {
  const refs = {
    crd: { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", namespace: "", name: "x" },
    namespace: { kind: "Namespace", namespace: "", name: "ns" },
    config: { name: "config" },
    deployment: { group: "apps", kind: "Deployment", name: "web" },
    service: { kind: "Service", name: "web" },
    webhook: {
      group: "admissionregistration.k8s.io",
      kind: "ValidatingWebhookConfiguration",
      namespace: "",
      name: "web",
    },
    apiService: { group: "apiregistration.k8s.io", kind: "APIService", namespace: "", name: "v1.x" },
  };

  it("applies in phases: definitions, configuration with Services, workloads, registrations", () => {
    const backwards = [...Object.values(refs)].reverse().map((ref) => desired(ref));

    const { steps } = plan(planInput({ desired: backwards }));

    expect(steps.map((step) => refOfStep(step).kind)).toEqual([
      "Namespace",
      "CustomResourceDefinition",
      "ConfigMap",
      "Service",
      "Deployment",
      "ValidatingWebhookConfiguration",
      "APIService",
    ]);
  });

  it("deletes in reverse, after every apply: a webhook goes before its backend", () => {
    const left = Object.values(refs).map((ref) => live(ref));

    const { steps } = plan(planInput({ desired: [desired({ name: "new" })], live: left }));

    expect(steps.map((step) => `${step.kind} ${refOfStep(step).kind}`)).toEqual([
      "create ConfigMap",
      "delete ValidatingWebhookConfiguration",
      "delete APIService",
      "delete Deployment",
      "delete ConfigMap",
      "delete Service",
      "delete Namespace",
      "delete CustomResourceDefinition",
    ]);
  });

  it("ensures before it reconciles within a phase, not across phases", () => {
    const { steps } = plan(
      planInput({
        desired: [
          desired({ kind: "Secret", name: "z" }, { mode: "EnsureExists" }),
          desired({ kind: "ConfigMap", name: "a" }),
          desired(refs.deployment, { mode: "EnsureExists" }),
        ],
      }),
    );

    expect(steps.map(({ kind, key: of }) => `${kind} ${of}`)).toEqual([
      "ensure Secret/default/z",
      "create ConfigMap/default/a",
      "ensure Deployment.apps/default/web",
    ]);
  });

  it("gives a delete a later phase than any apply", () => {
    const { steps } = plan(planInput({ desired: [desired(refs.apiService)], live: [live(refs.config)] }));

    const [apply, removal] = steps.map(phaseOfStep);
    expect(removal).toBeGreaterThan(apply ?? Number.POSITIVE_INFINITY);
  });

  it("counts what is converged, and lists what is kept, waits or is blocked apart from the steps", () => {
    const settling = verdictsAfter([[desiredSet([desired({ name: "ok" })]), 0]], 0);
    const verdictOf: typeof settling = (object) =>
      object.key.endsWith("/stays") ? { ...settling(object), findings: [] } : settling(object);
    const planned = plan(
      planInput({
        desired: [desired({ name: "ok" }), desired({ name: "later" }, { resource: undefined })],
        live: [live({ name: "ok" }), live({ name: "stays" }, { isPruneDisabled: true }), live({ name: "left" })],
        prune: { now: 0, verdictOf },
      }),
    );

    expect(planned.steps).toEqual([]);
    expect(planned.converged).toBe(1);
    expect([...planned.blocked.keys()]).toEqual(["ConfigMap/default/later"]);
    expect(planned.kept.map(({ live: { ref } }) => ref.name)).toEqual(["stays"]);
    expect(planned.waiting.map(({ live: { ref } }) => ref.name)).toEqual(["left"]);
  });

  it("patches an object that moved to another API group, and deletes nothing", () => {
    const moved = live({ group: "networking.k8s.io", kind: "Ingress" }, { uid: "7", holdsDesired: false });
    const old = live({ group: "extensions", kind: "Ingress" }, { uid: "7" });
    const input = planInput({
      desired: [desired({ group: "networking.k8s.io", kind: "Ingress" })],
      live: [moved, old],
      prune: { isDesiredUid: (uid) => uid === "7" },
    });

    expect(plan(input).steps.map(({ kind }) => kind)).toEqual(["apply"]);
  });

  it("plans no delete for an unchanged set", () => {
    const input = planInput({ desired: [desired({})], live: [live({})], baselines: [live({})] });

    expect(plan(input)).toMatchObject({ steps: [], kept: [], waiting: [], converged: 1 });
  });
});

describe("--prune-limit", () => {
  const left = (count: number) => Array.from({ length: count }, (_, at) => live({ name: `left-${at}` }));
  const kept = (count: number) => Array.from({ length: count }, (_, at) => live({ name: `kept-${at}` }));
  const count = (limit: number): PruneLimit => ({ kind: "count", count: limit });
  const percent = (limit: number): PruneLimit => ({ kind: "percent", percent: limit });

  it.each([
    { name: "3 of at most 3", limit: count(3), deletes: 3, stay: 0, isHeld: false },
    { name: "4 of at most 3", limit: count(3), deletes: 4, stay: 0, isHeld: true },
    { name: "1 of at most 0", limit: count(0), deletes: 1, stay: 9, isHeld: true },
    { name: "2 of 10 at 20 percent", limit: percent(20), deletes: 2, stay: 8, isHeld: false },
    { name: "3 of 10 at 20 percent", limit: percent(20), deletes: 3, stay: 7, isHeld: true },
    { name: "1 of 9 at 10 percent, rounded down", limit: percent(10), deletes: 1, stay: 8, isHeld: true },
    { name: "all at 100 percent", limit: percent(100), deletes: 5, stay: 0, isHeld: false },
    { name: "any number without a limit", limit: undefined, deletes: 50, stay: 0, isHeld: false },
  ])("$name: held $isHeld", ({ limit, deletes, stay, isHeld }) => {
    const input = planInput({
      desired: kept(stay).map(({ ref }) => desired(ref)),
      live: [...left(deletes), ...kept(stay)],
      prune: { desired: desiredSet([desired({ name: "other" })]) },
      pruneLimit: limit,
    });

    const planned = plan(input);

    expect(planned.steps).toHaveLength(isHeld ? 0 : deletes);
    expect(planned.kept).toHaveLength(isHeld ? deletes : 0);
    for (const each of planned.kept) expect(each).toMatchObject({ filter: "prune-limit", isConfirmable: true });
  });

  it("holds deletes alone: applies and releases go on", () => {
    const system = live({ kind: "Namespace", namespace: "", name: "kube-system" });
    const planned = plan(
      planInput({ desired: [desired({ name: "new" })], live: [...left(3), system], pruneLimit: count(1) }),
    );

    expect(planned.steps.map(({ kind }) => kind)).toEqual(["create", "release"]);
  });

  it("does not count what was confirmed, and deletes it", () => {
    const planned = plan(
      planInput({
        live: left(4),
        pruneLimit: count(1),
        prune: { confirmed: new Set(["uid-left-0", "uid-left-1", "uid-left-2"]) },
      }),
    );

    expect(planned.steps).toHaveLength(4);
    expect(planned.kept).toEqual([]);
  });

  it("counts what still waits for its file to settle, so that nothing trickles through", () => {
    const others = [desired({ name: "other" })];
    const files = left(4).map(({ ref }, at) => desired(ref, { origin: { file: `${at}.yaml`, line: 1 } }));
    const reduced = new Map(files.map(({ origin: { file } }, at) => [file, 1_000 + at]));
    const set = desiredSet(others, { reduced });
    const verdictOf = verdictsAfter(
      [
        [desiredSet([...files, ...others]), 0],
        [set, 1_000],
      ],
      3_000,
    );
    const context = pruneContext({ desired: set, verdictOf, now: 3_000 });

    const planned = plan(planInput({ live: left(4), prune: context, pruneLimit: count(2) }));

    expect(planned.waiting).toHaveLength(3);
    expect(planned.steps).toEqual([]);
    expect(planned.kept).toHaveLength(1);
  });
});
