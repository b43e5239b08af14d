import { expect, it } from "vitest";
import { pendingFields } from "./unapplied-addons.ts";

const entries = new Map(["Deployment/a", "Deployment/b", "ConfigMap/a"].map((key) => [key, { file: "db.yaml" }]));

it.each([
  { what: "all its changes are stuck", changed: ["ConfigMap/a"], stuck: ["ConfigMap/a"], expected: true },
  { what: "its workload is stuck", changed: ["ConfigMap/a", "Deployment/a"], stuck: ["Deployment/a"], expected: true },
  {
    what: "only its ConfigMap is stuck",
    changed: ["ConfigMap/a", "Deployment/a"],
    stuck: ["ConfigMap/a"],
    expected: false,
  },
  {
    what: "one of two workloads is stuck",
    changed: ["Deployment/a", "Deployment/b"],
    stuck: ["Deployment/a"],
    expected: false,
  },
  {
    what: "only an earlier change of its workload is stuck",
    changed: ["ConfigMap/a"],
    stuck: ["Deployment/a"],
    was: true,
    expected: false,
  },
  { what: "its retry is queued", changed: [], stuck: [], unfinished: ["db.yaml"], was: true, expected: true },
  { what: "nothing is stuck any more", changed: [], stuck: [], was: true, expected: false },
])("an add-on is unapplied if $what: $expected", ({ changed, stuck, unfinished = [], was, expected }) => {
  const { unapplied = [] } = pendingFields(
    {
      stuck: new Map(stuck.map((key) => [key, "db.yaml"])),
      unfinished,
      isWorkload: (key) => key.startsWith("Deployment/"),
    },
    { difference: { added: [], changed }, index: { entries }, before: { unapplied: was ? ["db.yaml"] : [] } } as never,
  );

  expect(unapplied).toEqual(expected ? ["db.yaml"] : []);
});

it.each([
  ["only a ConfigMap is applied", "unapplied", ["ConfigMap/a"], ["Deployment/a"], { stuckWorkloads: ["db.yaml"] }],
  ["another add-on changes", "stuckWorkloads", [], ["Deployment/a"], { stuckWorkloads: ["db.yaml"] }],
  ["its next manifest is stuck too", "stuckWorkloads", ["Deployment/a"], ["Deployment/a"], { unapplied: ["db.yaml"] }],
  ["another workload is upgraded", "stuckWorkloads", ["Deployment/b"], ["Deployment/a"], {}],
  ["it is applied at last", "stuckWorkloads", [], [], {}],
])("follows a stuck workload if %s", (_, field, changed, stuck, expected) => {
  const fields = pendingFields(
    { stuck: new Map(stuck.map((key) => [key, "db.yaml"])), isWorkload: (key) => key.startsWith("Deployment/") },
    { difference: { added: [], changed }, index: { entries }, before: { [field]: ["db.yaml"] } } as never,
  );

  expect(fields).toEqual(expected);
});
