import { createHash } from "node:crypto";
import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import type { Settings } from "../config/index.ts";

/** A name for this process that no other one has, on this host or elsewhere: `HOST_PID_PLACE_TIME`. */
export function instanceName(settings: Pick<Settings, "hostname">): string {
  const host = settings.hostname === "" ? hostname() : settings.hostname;
  return `${host}_${process.pid}_${processPlace()}_${Date.now().toString(36)}`;
}

/**
 * Whether the process of an {@link instanceName} has certainly ended: one that was killed gave up nothing, and nobody has
 * to wait for it. Only told of processes that would be seen from here.
 */
export function isInstanceGone(name: string): boolean {
  const [, pid = "", place = ""] = /_(\d+)_([0-9a-f]+)_[0-9a-z]+$/.exec(name) ?? [];
  if (place === "" || place !== processPlace()) return false;
  // Whoever had our own number has ended.
  return Number(pid) === process.pid || !isRunning(Number(pid));
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // Not ours to signal: it runs.
    return !(error instanceof Error && "code" in error && error.code === "ESRCH");
  }
}

/** Where process numbers mean the same: one boot of one machine, and one PID namespace of it. "" where that cannot be told. */
function processPlace(): string {
  try {
    const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8");
    return createHash("sha256")
      .update(`${boot} ${readlinkSync("/proc/self/ns/pid")}`)
      .digest("hex")
      .slice(0, 8);
  } catch {
    return "";
  }
}
