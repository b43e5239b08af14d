import { describe, expect, it } from "vitest";
import { clusterLabel, givenContext } from "./cluster.ts";

const server = "https://10.0.0.1:6443";

describe("clusterWords", () => {
  it.each([
    ["the name that it was given", { name: "Berlin", context: "" }, "", "Berlin", ["10.0.0.1:6443"]],
    ["the reader's context before the daemon's", { name: "", context: "local" }, "prod", "prod", ["10.0.0.1:6443"]],
    ["name and context", { name: "Berlin", context: "local" }, "", "Berlin", ["local", "10.0.0.1:6443"]],
    ["a name that is also the context once", { name: "prod", context: "prod" }, "", "prod", ["10.0.0.1:6443"]],
    ["the address where nobody has named it", { name: "", context: "" }, "", "10.0.0.1:6443", []],
  ])("shows %s", (_, names, given, title, more) => {
    expect(clusterLabel({ ...names, server }, given)).toEqual({ title, more });
  });

  it("reads the user's context from the URL", () => {
    expect(givenContext("?context=prod%2Feu")).toBe("prod/eu");
    expect(givenContext("")).toBe("");
  });
});
