import { expect, it } from "vitest";
import type { KubeClient } from "../../../kubernetes/client/index.ts";
import { readLogEnd } from "./workload-pods.ts";

/** Responds as a kubelet does: it takes the last `tailLines`, and then the first `limitBytes` of those. */
function clientWith(lines: readonly string[]): KubeClient {
  const raw = async (_: string, path: string) => {
    const query = new URLSearchParams(path.split("?")[1]);
    const tail = Buffer.from(`${lines.slice(-Number(query.get("tailLines"))).join("\n")}\n`);
    return { body: tail.subarray(0, Number(query.get("limitBytes"))).toString() };
  };
  return { raw } as unknown as KubeClient;
}

it.each([
  ["short lines", "a b", "FATAL", 20],
  ["long lines", "a ".repeat(1_000), "FATAL", 9],
  ["lines that exceed one response", "ü ".repeat(50_000), "FATAL", 1],
  ["a long last line", "a b", `${"a ".repeat(20_000)}FATAL`, 1],
])("reads whole lines up to the last one from a log with %s", async (_, line, last, count) => {
  const log = [...Array.from({ length: 50 }, () => line), last];
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "p" } };
  const request = { pod, container: "c", isPrevious: false, lines: 20, signal: new AbortController().signal };

  expect(await readLogEnd(clientWith(log), request)).toBe(`${log.slice(-count).join("\n")}\n`);
});
