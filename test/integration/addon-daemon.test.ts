import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { systemClock } from "../../src/async/index.ts";
import { writeConfirmation } from "../../src/controllers/addon/index.ts";
import { decodeState } from "../../src/controllers/addon/state/saved-state.ts";
import type { KubeObject } from "../../src/object/index.ts";
import type { Source } from "../../src/source/index.ts";
import { DirectorySource } from "../../src/source/index.ts";
import { eventually, pause } from "../control-plane/index.ts";
import {
  Admin,
  CLUSTER_SERVICE,
  clientOf,
  configMap,
  crd,
  describeWithApiServer,
  ensured,
  file,
  HandElector,
  labelled,
  MODE,
  namespace,
  object,
  pathOf,
  reconciled,
  service,
  startDaemon,
} from "./addon-fixture/index.ts";

const WRITES = ["create", "update", "patch", "delete"];

describeWithApiServer(
  "the addon controller",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await Admin.of(plane());
      await eventually("kube-system has its default ServiceAccount", () =>
        admin.get("/api/v1/namespaces/kube-system/serviceaccounts/default"),
      );
      await admin.apply("/api/v1/namespaces/keelson-system", namespace("keelson-system"), "test");
    });
    afterAll(() => admin.close());

    const requests = async () => plane().requests({ user: "keelson" });
    const eventsAbout = async (name: string, ns = "default") =>
      admin.list(`/api/v1/namespaces/${ns}/events?fieldSelector=involvedObject.name%3D${name}`);

    // The same cases and values as in kube-addon-manager's own e2e tests.
    describe("with a LimitRange", () => {
      const range = (cpu: string): KubeObject =>
        object("v1", "LimitRange", "limits", {
          metadata: { namespace: "kube-system" },
          spec: { limits: [{ type: "Container", defaultRequest: { cpu } }] },
        });
      const path = "/api/v1/namespaces/kube-system/limitranges";
      const cpuOf = async (name: string): Promise<string | undefined> =>
        (await admin.get(`${path}/${name}`))?.spec.limits[0].defaultRequest.cpu;
      const setCpu = (name: string, cpu: string) =>
        admin.patch(`${path}/${name}`, [{ op: "replace", path: "/spec/limits/0/defaultRequest/cpu", value: cpu }], {
          type: "json",
        });
      const named = (of: KubeObject, name: string): KubeObject => ({ ...of, metadata: { ...of.metadata, name } });

      it("Reconcile: reverts an edit, applies a changed file, and recreates a deleted object", async () => {
        const daemon = await startDaemon(plane(), {
          set: "lr",
          files: { "limits.yaml": file(reconciled(named(range("100m"), "lr"))) },
        });
        await eventually("it is created", async () => (await cpuOf("lr")) === "100m");

        await setCpu("lr", "50m");
        await eventually("the edit is reverted", async () => (await cpuOf("lr")) === "100m");
        daemon.write("limits.yaml", file(reconciled(named(range("600m"), "lr"))));
        await eventually("the changed file is applied", async () => (await cpuOf("lr")) === "600m");
        await admin.delete(`${path}/lr`);
        await eventually("the object is recreated", async () => (await cpuOf("lr")) === "600m");
      });

      it("EnsureExists: keeps an edit, ignores a changed file, and recreates a deleted object", async () => {
        const other = file(reconciled(configMap("le-other")));
        const daemon = await startDaemon(plane(), {
          set: "le",
          files: { "limits.yaml": file(ensured(named(range("100m"), "le"))), "other.yaml": other },
        });
        await eventually("it is created", async () => (await cpuOf("le")) === "100m");

        await setCpu("le", "50m");
        daemon.write("limits.yaml", file(ensured(named(range("600m"), "le"))));
        daemon.write("other.yaml", file(reconciled(configMap("le-other", { a: "2" }))));
        await eventually("the neighbour is changed", async () => {
          return (await admin.get(pathOf(configMap("le-other"))))?.data.a === "2";
        });
        expect(await cpuOf("le")).toBe("50m");
        await admin.delete(`${path}/le`);
        await eventually("the object is recreated from the current file", async () => (await cpuOf("le")) === "600m");
      });

      it("does both for the objects of one file", async () => {
        const both = (cpu: string) => file(reconciled(named(range(cpu), "lm-r")), ensured(named(range(cpu), "lm-e")));
        const daemon = await startDaemon(plane(), { set: "lm", files: { "limits.yaml": both("100m") } });
        await eventually("both are created", async () => {
          return (await cpuOf("lm-r")) === "100m" && (await cpuOf("lm-e")) === "100m";
        });

        await setCpu("lm-e", "50m");
        await setCpu("lm-r", "50m");
        await eventually("the Reconcile object's drift is reverted", async () => (await cpuOf("lm-r")) === "100m");
        daemon.write("limits.yaml", both("600m"));
        await eventually("the Reconcile object follows the file", async () => (await cpuOf("lm-r")) === "600m");

        expect(await cpuOf("lm-e")).toBe("50m");
      });
    });

    it("treats every combination of the two labels as the label table says", async () => {
      const rows: readonly { service?: string; mode?: string; treated: "Reconcile" | "EnsureExists" | "omitted" }[] = [
        { service: "true", treated: "Reconcile" },
        { service: "true", mode: "Reconcile", treated: "Reconcile" },
        { service: "true", mode: "Typo", treated: "Reconcile" },
        { service: "true", mode: "EnsureExists", treated: "EnsureExists" },
        { mode: "Reconcile", treated: "Reconcile" },
        { service: "false", mode: "Reconcile", treated: "Reconcile" },
        { mode: "EnsureExists", treated: "EnsureExists" },
        { service: "other", mode: "EnsureExists", treated: "EnsureExists" },
        { treated: "omitted" },
        { mode: "Reconcil", treated: "omitted" },
        { service: "false", treated: "omitted" },
        { service: "True", mode: "reconcile", treated: "omitted" },
      ];
      const objects = rows.map(({ service: value, mode }, at) =>
        labelled(configMap(`lt-${at}`), {
          ...(value !== undefined && { [CLUSTER_SERVICE]: value }),
          ...(mode !== undefined && { [MODE]: mode }),
        }),
      );
      const daemon = await startDaemon(plane(), { set: "lt", files: { "all.yaml": file(...objects) } });
      const declared = rows.filter(({ treated }) => treated !== "omitted").length;
      const status = await daemon.statusWhere(
        "all declared objects exist",
        ({ summary }) => summary.converged === declared,
      );

      for (const [at, { treated }] of rows.entries()) {
        const live = await admin.get(pathOf(configMap(`lt-${at}`)));
        expect([at, live !== undefined]).toEqual([at, treated !== "omitted"]);
        if (live !== undefined) await admin.patch(pathOf(configMap(`lt-${at}`)), { data: { a: "9" } });
      }
      await eventually("the drift of all Reconcile objects is reverted", async () => {
        for (const [at, { treated }] of rows.entries()) {
          if (treated === "Reconcile") expect((await admin.find(pathOf(configMap(`lt-${at}`)))).data.a).toBe("1");
        }
        return true;
      });
      for (const [at, { treated }] of rows.entries()) {
        if (treated === "EnsureExists") expect((await admin.find(pathOf(configMap(`lt-${at}`)))).data.a).toBe("9");
      }
      const omitted = status.objects.filter(({ state }) => state === "omitted");
      expect(omitted.map(({ object: { name } }) => name)).toEqual(["lt-8", "lt-9", "lt-10", "lt-11"]);
      expect(omitted[1]?.message).toMatch(/did you mean Reconcile/);
      const deprecated = daemon.log.filter((line) => line.includes("deprecated"));
      expect(deprecated).toEqual([expect.stringMatching(/^WRN: .*\(objects: 3, the first is ConfigMap lt-0\)/)]);
    });

    it("converges a directory in one pass whatever its order: CRD and resource, namespace and Pod", async () => {
      const pod = object("v1", "Pod", "one-pod", {
        metadata: { namespace: "one" },
        spec: { containers: [{ name: "c", image: "registry.example/app:1" }], automountServiceAccountToken: false },
      });
      const daemon = await startDaemon(plane(), {
        set: "one",
        files: {
          "a.yaml": file(reconciled(object("example.dev/v1", "Wheel", "one-wheel", { spec: { size: 1 } }))),
          "b.yaml": file(reconciled(object("v1", "ConfigMap", "one-map", { metadata: { namespace: "one" } }))),
          "c.yaml": file(reconciled(pod)),
          "d.yaml": file(reconciled(crd("wheel", { v1: { size: { type: "integer" } } })), reconciled(namespace("one"))),
        },
      });

      await daemon.converged();

      expect((await admin.find("/apis/example.dev/v1/namespaces/default/wheels/one-wheel")).spec).toEqual({ size: 1 });
      // A Pod may have to wait for its namespace's default ServiceAccount. Nothing else may fail.
      const failed = daemon.log.filter((line) => line.includes("failed") && !line.includes("serviceaccount"));
      expect(failed).toEqual([]);
    });

    it("logs each change once, in kube-addon-manager's format, and nothing while nothing changes", async () => {
      const daemon = await startDaemon(plane(), {
        set: "log",
        files: { "a.yaml": file(reconciled(configMap("log-a"))), "b.yaml": file(reconciled(configMap("log-b"))) },
        intervalMs: 100,
      });
      await daemon.converged();
      const quiet = daemon.log.length;
      await pause(500);
      expect(daemon.log.slice(quiet)).toEqual([]);

      await admin.patch(pathOf(configMap("log-a")), { data: { a: "9" } });
      await eventually("the repair is logged", () => daemon.log.length > quiet);
      daemon.remove("b.yaml");
      await eventually("the prune is logged", () => daemon.log.some((line) => line.includes("deleted")));

      expect(daemon.log.slice(quiet)).toEqual([
        expect.stringMatching(/^INFO: == ConfigMap default\/log-a configured: drift: data\.a 1→9 by kubectl-edit/),
        expect.stringMatching(/^INFO: == ConfigMap default\/log-b deleted: removed from the directory/),
      ]);
    });

    it("stores its status once and writes nothing while nothing changes; a restart only changes the instance", async () => {
      const files = { "a.yaml": file(reconciled(configMap("st-a")), ensured(configMap("st-b"))) };
      const first = await startDaemon(plane(), { set: "st", files, intervalMs: 100 });
      const status = await first.converged();
      expect(status).toMatchObject({
        version: 1,
        set: "st",
        instance: "test-st",
        path: first.path,
        phase: "converged",
        summary: { desired: 2, converged: 2, failed: 0, held: 0 },
        objects: [],
        held: { objects: [] },
        problems: [],
      });
      expect((await first.statusConfigMap())?.metadata.labels).toEqual({ "app.kubernetes.io/part-of": "keelson" });
      const stored = await eventually("the rest of the cluster was searched", async () => {
        const own = await first.statusConfigMap();
        return decodeState(own?.data?.state)?.isSearched === true && own;
      });
      // Flush the Events of the two creates now. They are written after a delay, and would be counted as writes below.
      await first.recorder.flush();
      const before = (await requests()).length;
      const writes = async () =>
        (await requests())
          .slice(before)
          .filter(({ verb, uri }) => WRITES.includes(verb) && !uri.includes("dryRun"))
          .map(({ verb, name }) => `${verb} ${name}`);
      await pause(2_500);
      expect(await writes()).toEqual([]);
      await first.stop();

      const second = await startDaemon(plane(), { set: "st", directory: first.path, instance: "test-st_2" });
      await eventually("all components are ready", () => second.controller.components().every(({ ok }) => ok));
      await eventually("it has claimed the set", async () => (await writes()).length >= 2);
      await pause(1_500);

      expect(await writes()).toEqual(["patch keelson-status-st", "patch keelson-status-st"]);
      const found = await second.statusConfigMap();
      expect(found?.data).toEqual(stored?.data);
      expect(found?.metadata.annotations).toMatchObject({ "keelson.dev/instance": "test-st_2" });
    });

    it("writes one Event for a distinct error, one for the next, and one for a repair", async () => {
      const bad = (port: number) => file(reconciled(service("ev-a", { ports: [{ name: "http", port }] })));
      const daemon = await startDaemon(plane(), {
        set: "ev",
        files: { "bad.yaml": bad(0), "ok.yaml": file(reconciled(configMap("ev-ok"))) },
      });
      await eventually("it has failed more than once", () => {
        const failure = daemon.log.filter((line) => line.includes("ev-a"));
        return failure.length > 0;
      });
      await daemon.statusWhere("it has failed", ({ summary }) => summary.failed === 1);
      await daemon.recorder.flush();
      const first = await eventually("an Event reports the error", async () => {
        const events = await eventsAbout("ev-a");
        return events.length > 0 && events;
      });
      expect(first).toHaveLength(1);
      expect(first[0]).toMatchObject({ type: "Warning", reason: "Failed", involvedObject: { kind: "Service" } });

      daemon.write("bad.yaml", bad(70_000));
      await eventually("a second Event reports the other error", async () => (await eventsAbout("ev-a")).length === 2);
      await admin.patch(pathOf(configMap("ev-ok")), { data: { a: "9" } });
      await eventually("an Event reports the repair", async () => {
        const event = (await eventsAbout("ev-ok")).find(({ reason }) => reason === "DriftReverted");
        expect(event).toMatchObject({ type: "Normal" });
        expect(event?.message).toMatch(/data\.a 1→9 by kubectl-edit/);
        return true;
      });
      expect(daemon.log.filter((line) => line.startsWith("ERR:"))).toHaveLength(2);
    });

    it("writes an Event about itself for a file that cannot be read, once", async () => {
      const daemon = await startDaemon(plane(), {
        set: "ef",
        files: { "bad.yaml": "a: [", "ok.yaml": "" },
        intervalMs: 100,
      });

      const { problems } = await daemon.statusWhere("it names the file", (status) => status.problems.length > 0);
      expect(problems[0]).toMatchObject({ file: "bad.yaml", line: expect.any(Number) });
      await eventually("an Event reports the file", async () => {
        const [event] = await eventsAbout("keelson-status-ef", "keelson-system");
        return event?.message.includes("bad.yaml") && event.type === "Warning";
      });
      daemon.write("other.yaml", file(configMap("ef-unlabelled")));
      await daemon.statusWhere("the other is omitted", ({ summary }) => summary.omitted === 1);

      expect(daemon.log.filter((line) => line.includes("bad.yaml"))).toHaveLength(1);
      expect(await eventsAbout("keelson-status-ef", "keelson-system")).toHaveLength(1);
    });

    it("reveals no Secret value in the log, Events or status", async () => {
      const values = ["hunter2-declared", "hunter3-foreign", "hunter4-numeric"];
      const coded = values.map((value) => Buffer.from(value).toString("base64"));
      const secret = (name: string, parts: Readonly<Record<string, unknown>>) =>
        reconciled(object("v1", "Secret", name, parts));
      const daemon = await startDaemon(plane(), {
        set: "sec",
        files: {
          "a.yaml": file(secret("sec-a", { stringData: { password: values[0] } })),
          "b.yaml": file(secret("sec-b", { data: { password: "hunter2-declared is no base64!" } })),
          "c.yaml": file(secret("sec-c", { stringData: { password: "ok" }, immutable: true })),
          "d.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: sec-d}\ndata: {password: [hunter2-declared]}\n",
          "e.yaml": file(secret("sec-e", { stringdata: { password: values[0] } })),
        },
      });
      await eventually("the first Secret exists", () => admin.get("/api/v1/namespaces/default/secrets/sec-a"));
      await admin.patch("/api/v1/namespaces/default/secrets/sec-a", { data: { password: coded[1] } });
      await eventually("the repair is logged", () => daemon.log.some((line) => line.includes("drift: data.password")));
      daemon.write("c.yaml", file(secret("sec-c", { stringData: { password: values[0] }, immutable: true })));
      await daemon.statusWhere("both bad ones have failed", ({ summary }) => (summary.failed ?? 0) >= 1);
      await eventually("the rejections are logged", () => daemon.log.some((line) => line.includes("sec-c")));
      await daemon.recorder.flush();

      const events = JSON.stringify(await admin.list("/api/v1/namespaces/default/events"));
      const status = JSON.stringify(await daemon.statusConfigMap());
      const text = [daemon.log.join("\n"), events, status].join("\n");
      expect(text).toContain("sec-a");
      for (const hidden of [...values, ...coded]) expect(text).not.toContain(hidden);
    });

    describe("a confirmation in the control ConfigMap", () => {
      it("deletes exactly the list that it names, and survives a restart of the daemon", async () => {
        const daemon = await startDaemon(plane(), {
          set: "cf",
          files: { "a.yaml": file(reconciled(configMap("cf-a"))), "b.yaml": file(reconciled(configMap("cf-b"))) },
        });
        await daemon.converged();
        daemon.remove("a.yaml");
        daemon.remove("b.yaml");
        const held = await daemon.statusWhere("both are held", (status) => status.summary.held === 2);
        expect(held.phase).toBe("degraded");
        expect(held.held.objects.map(({ object: { name }, confirmable }) => [name, confirmable])).toEqual([
          ["cf-a", true],
          ["cf-b", true],
        ]);
        const confirm = async (digest: string): Promise<void> => {
          const client = await clientOf(plane(), "admin");
          const { signal } = new AbortController();
          await writeConfirmation(client, daemon.names, { by: "alice", digest, at: new Date().toISOString(), signal });
          client.close();
        };

        await confirm("v1:00000000000000000000000000000000");
        daemon.write("c.yaml", file(reconciled(configMap("cf-c"))));
        await eventually("a later file is applied", () => admin.get(pathOf(configMap("cf-c"))));
        expect(await admin.get(pathOf(configMap("cf-a")))).toBeDefined();
        await daemon.stop();
        await confirm(held.held.digest ?? "");

        const again = await startDaemon(plane(), { set: "cf", directory: daemon.path });
        await eventually("both are pruned", async () => {
          const left = [await admin.get(pathOf(configMap("cf-a"))), await admin.get(pathOf(configMap("cf-b")))];
          return left.every((each) => each === undefined);
        });
        expect(await admin.get(pathOf(configMap("cf-c")))).toBeDefined();
        expect(again.log.filter((line) => line.includes("confirmed"))).toHaveLength(1);
      });

      it("is used once: objects that return and are held again need a new confirmation", async () => {
        const files = { "a.yaml": file(reconciled(configMap("co-a"))), "b.yaml": file(reconciled(configMap("co-b"))) };
        const daemon = await startDaemon(plane(), { set: "co", files, prune: { settleMs: 60_000 } });
        await daemon.converged();
        for (const name of Object.keys(files)) daemon.remove(name);
        const { held } = await daemon.statusWhere("both are held", ({ summary }) => summary.held === 2);
        const client = await clientOf(plane(), "admin");
        const at = new Date().toISOString();
        const { signal } = new AbortController();
        await writeConfirmation(client, daemon.names, { by: "alice", digest: held.digest ?? "", at, signal });
        client.close();
        await eventually("it is accepted", () => daemon.log.some((line) => line.includes("confirmed")));

        // The files return before the prune settle time is over, and are then removed again.
        for (const [name, text] of Object.entries(files)) daemon.write(name, text);
        await daemon.converged();
        for (const name of Object.keys(files)) daemon.remove(name);

        const again = await daemon.statusWhere("both are held again", ({ summary }) => summary.held === 2);
        expect(again.held.digest).toBe(held.digest);
        expect(daemon.log.filter((line) => line.includes("confirmed"))).toHaveLength(1);
      });

      it("is reported if it is invalid, and confirms nothing", async () => {
        const daemon = await startDaemon(plane(), {
          set: "cb",
          files: { "a.yaml": file(reconciled(configMap("cb-a"))) },
        });
        await daemon.converged();
        daemon.remove("a.yaml");
        await daemon.statusWhere("it is held", (status) => status.summary.held === 1);

        const data = { "prune-confirm.json": "{" };
        await admin.create("/api/v1/namespaces/keelson-system/configmaps", {
          ...object("v1", "ConfigMap", "keelson-control-cb", { metadata: { namespace: "keelson-system" } }),
          data,
        });

        await eventually("the invalid entry is logged", () =>
          daemon.log.some((line) => line.includes("prune-confirm.json")),
        );
        expect(await admin.get(pathOf(configMap("cb-a")))).toBeDefined();
      });
    });

    it("writes no admission control after leadership has expired, although no timer has fired", async () => {
      const elector = new HandElector({ kind: "leading", holder: "test", term: "1" });
      const late = configMap("admission-late");
      const admissionSource = {
        load: async (signal: AbortSignal) => {
          elector.expire();
          return new DirectorySource({ root: daemon.path, settleMs: 0 }).load(signal);
        },
      };
      const daemon: Awaited<ReturnType<typeof startDaemon>> = await startDaemon(plane(), {
        set: "expired",
        elector,
        admissionSource,
        files: { "a.yaml": file(late) },
      });

      const tried = await eventually("the write was attempted", () =>
        daemon.journal.find(({ object }) => object?.name === "admission-late"),
      );

      expect(tried.error?.code).toBe("NotLeader");
      expect(await admin.get(pathOf(late))).toBeUndefined();
    });

    it("keeps watching as a follower, writes at once as the leader, and stops when it loses leadership", async () => {
      const elector = new HandElector();
      const daemon = await startDaemon(plane(), {
        set: "lead",
        elector,
        files: { "a.yaml": file(reconciled(configMap("lead-a"))) },
      });
      await eventually(
        "its caches are warm",
        () => daemon.controller.components().find(({ name }) => name === "caches")?.ok,
      );
      expect(await admin.get(pathOf(configMap("lead-a")))).toBeUndefined();
      const before = (await requests()).length;

      elector.set({ kind: "leading", holder: "us", term: "1" });
      await eventually("the leader applies the file", () => admin.get(pathOf(configMap("lead-a"))));
      // Check only ConfigMap lists, other than those of the status ConfigMap. The leader is expected to watch the status
      // ConfigMap for challenges, and to search other kinds once for leftovers.
      const lists = (await requests())
        .slice(before)
        .filter(({ verb, uri }) => (verb === "list" || verb === "watch") && uri.includes("/configmaps"))
        .filter(({ uri }) => !uri.includes("keelson-status"));
      expect(lists.map(({ verb, uri }) => `${verb} ${uri}`)).toEqual([]);

      // The audit log records a write only when it completes, so wait for the leader's writes to finish before counting.
      const writes = async () => (await requests()).filter(({ verb }) => WRITES.includes(verb)).length;
      await daemon.converged();
      await daemon.recorder.flush();
      await eventually("the leader has finished writing", async () => {
        const seen = await writes();
        await pause(1_000);
        return (await writes()) === seen;
      });
      elector.set({ kind: "following", holder: "them", reason: "they lead" });
      const count = await writes();
      await admin.patch(pathOf(configMap("lead-a")), { data: { a: "9" } });
      daemon.write("b.yaml", file(reconciled(configMap("lead-b"))));
      await eventually(
        "the file has been read",
        () => daemon.controller.components().find(({ name }) => name === "source")?.ok,
      );
      await pause(500);
      expect(await writes()).toBe(count);

      elector.set({ kind: "leading", holder: "us", term: "2" });
      await eventually("the daemon resumes", async () => {
        return (await admin.find(pathOf(configMap("lead-a")))).data.a === "1" && admin.get(pathOf(configMap("lead-b")));
      });
    });

    it("applies admission controls first, file by file, in namespace default, and prunes none of them", async () => {
      const control = (name: string, parts: object = {}) =>
        object("v1", "ConfigMap", name, { data: { a: "1" }, ...parts });
      const daemon = await startDaemon(plane(), {
        set: "adm",
        admission: {
          "a.yaml": file(reconciled(control("adm-r")), ensured(control("adm-e")), control("adm-bare")),
          "b.yaml": file(reconciled(control("adm-elsewhere", { metadata: { namespace: "kube-system" } }))),
        },
        files: { "x.yaml": file(reconciled(configMap("adm-x"))) },
      });
      await daemon.converged();

      for (const name of ["adm-r", "adm-e", "adm-bare"]) expect(await admin.get(pathOf(configMap(name)))).toBeDefined();
      expect(await admin.get("/api/v1/namespaces/kube-system/configmaps/adm-elsewhere")).toBeUndefined();
      expect(daemon.log.find((line) => line.includes("b.yaml"))).toMatch(/^WRN: .*namespace default.*99 tries left/);
      const created = daemon.log.findIndex((line) => line.includes("adm-r created"));
      expect(created).toBeGreaterThanOrEqual(0);
      expect(created).toBeLessThan(daemon.log.findIndex((line) => line.includes("adm-x created")));
      const live = await admin.find(pathOf(configMap("adm-r")));
      expect(live.metadata.managedFields[0].manager).toBe("keelson-admission");
      const lines = daemon.journal.filter(({ cause }) => cause.startsWith("admission control"));
      expect(lines.map(({ action, object: ref, cause, result }) => [action, ref?.name, cause, result])).toEqual([
        ["create", "adm-r", "admission control a.yaml:1", "created"],
        ["ensure", "adm-e", expect.stringMatching(/^admission control a\.yaml:\d+$/), "created"],
        ["ensure", "adm-bare", expect.stringMatching(/^admission control a\.yaml:\d+$/), "created"],
      ]);
      expect(lines[0]?.uid).toBe(live.metadata.uid);
    });

    it("journals an admission control that the API server rejects", async () => {
      const daemon = await startDaemon(plane(), {
        set: "admbad",
        admission: { "a.yaml": file(reconciled(object("v1", "ConfigMap", "admbad", { data: { "no key!": "x" } }))) },
      });

      await eventually("the rejection is in the journal", () => daemon.journal.length > 0);

      expect(daemon.journal[0]).toMatchObject({
        action: "create",
        object: { kind: "ConfigMap", name: "admbad" },
        cause: "admission control a.yaml:1",
        result: "failed",
        error: { code: "Invalid" },
      });
    });

    it("exits if its source fails, because a daemon that cannot see its directory must not look alive", async () => {
      const source: Source = {
        load: () => Promise.reject(new TypeError("an internal error")),
        scanNow: () => Promise.reject(new TypeError("an internal error")),
        watch: () => Promise.reject(new TypeError("an internal error")),
        rescan: () => {},
      };

      const daemon = await startDaemon(plane(), { set: "src", source });

      await expect(daemon.ended).rejects.toThrow("an internal error");
    });

    it("leaves no writer running after a stop whose last writes have failed", async () => {
      const daemon = await startDaemon(plane(), {
        set: "leftover",
        files: { "a.yaml": file(reconciled(configMap("leftover"))) },
      });
      // Kill the daemon right after the create, while its status update is still pending.
      await eventually("it is created", () => admin.get(pathOf(configMap("leftover"))));
      await daemon.kill();
      const timers = vi.spyOn(systemClock, "after");
      onTestFinished(() => timers.mockRestore());

      await pause(2_000);

      expect(timers.mock.calls.length).toBeLessThan(5);
    });

    it("reports in its health checks what it waits for", async () => {
      const daemon = await startDaemon(plane(), { set: "hl", directory: "/nowhere/keelson-test" });

      await eventually("only the directory is missing", () => {
        const parts = daemon.controller.components().filter(({ ok }) => !ok);
        expect(parts.map(({ name }) => name)).toEqual(["source"]);
        return !parts[0]?.message.includes("not read yet");
      });

      expect(daemon.log.find((line) => line.startsWith("ERR:"))).toMatch(/nothing is pruned/);
    });
  },
  { auditLog: true },
);
