import { describe, expect, it } from "vitest";
import { KeelsonError } from "../../../base/errors/index.ts";
import { failureText } from "./failure-text.ts";

const role = { group: "rbac.authorization.k8s.io", kind: "Role", namespace: "a", name: "b" };

it("names the missing verb, which the API server omits, if a role is forbidden", () => {
  const refused = new KeelsonError("Forbidden", "attempting to grant more");

  expect(failureText(role, refused)).toBe(
    "attempting to grant more; writing a Role also requires the verb escalate on roles, or every permission that it grants",
  );
  expect(failureText({ ...role, kind: "ClusterRoleBinding" }, refused)).toContain("the verb bind");
  expect(failureText({ ...role, group: "", kind: "Secret" }, refused)).toBe("attempting to grant more");
  expect(failureText(role, new KeelsonError("Invalid", "no rules"))).toBe("no rules");
});

describe("an immutable field", () => {
  const deployment = { group: "apps", kind: "Deployment", namespace: "kube-system", name: "dns" };
  const refusal =
    'Deployment kube-system/dns: apply: Deployment.apps "dns" is invalid: spec.selector: field is immutable';

  it("is reported with a remedy, and without repeating the object's name", () => {
    expect(failureText(deployment, new KeelsonError("Immutable", refusal))).toBe(
      "spec.selector: field is immutable; undo the change, or let Keelson delete and recreate the object: keelson.dev/recreate: allowed",
    );
  });

  it("of a kind that contains data has only one remedy", () => {
    const claim = { ...deployment, group: "", kind: "PersistentVolumeClaim" };

    expect(failureText(claim, new KeelsonError("Immutable", "spec is immutable"))).toBe(
      "spec is immutable; undo the change: Keelson never recreates a PersistentVolumeClaim",
    );
  });
});

it.each([
  ["JSON", JSON.stringify({ Spec: { Containers: Array(40).fill({ Name: "a", Args: ["b"] }) } })],
  [
    "Go syntax",
    `core.PodTemplateSpec{Spec:core.PodSpec{${"Volumes:[]core.Volume(nil), ".repeat(40)}OS:(*core.PodOS)(nil)}}`,
  ],
])("omits a long rejected value in %s, and keeps short ones and every reason", (_, template) => {
  const ref = { group: "batch", kind: "Job", namespace: "a", name: "b" };
  const text = (value: string) =>
    `[spec.selector: Invalid value: {"a":"b"}: not auto-generated, spec.template: Invalid value: ${value}: field is immutable]`;

  expect(failureText(ref, new KeelsonError("Invalid", text(template)))).toBe(text("{…}"));
});
