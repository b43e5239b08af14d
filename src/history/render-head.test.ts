import { expect, it } from "vitest";
import { encodeHead, HEAD_KEY, parseHead } from "./render-head.ts";

const render = (input: string, apis?: string) => ({
  folder: "db",
  input,
  namespace: "default",
  pack: { name: input, chunks: 1 },
  ...(apis && { capabilities: { version: "1.37", apis, unavailable: [] } }),
});

it.each([
  ["has capabilities", render("4", "new-apis"), 1],
  ["has none", render("4"), 2],
  ["is missing", undefined, 2],
])("restores the capabilities of earlier renders if the active render %s", (_, active, copies) => {
  const earlier = [render("3", "new-apis"), render("2", "new-apis"), render("1", "old-apis"), render("0")];
  const head = { name: "db", isInstalled: true, active, earlier };

  const value = encodeHead(head);

  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "db" }, data: { [HEAD_KEY]: value } };
  expect(parseHead(secret, "keelson")).toEqual({ ...head, isRestored: true });
  expect(atob(value).match(/new-apis/g)).toHaveLength(copies);
});
