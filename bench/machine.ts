import { cpus, machine, totalmem } from "node:os";
import { pause } from "../test/control-plane/eventually.ts";

const SAMPLE_MS = 1000;
const BUSY_CORES = 0.5;

/** Hardware and runtime, without a host name. */
export function describeMachine(): string {
  const model = cpus()[0]
    ?.model.replace(/\((R|TM)\)/g, "")
    .trim();
  return `${cpus().length} cores (${model}, ${machine()}), ${Math.round(totalmem() / 2 ** 30)} GiB of memory, Node.js ${process.versions.node}`;
}

/**
 * Whether other processes are using the CPU. Call it between measurements. It samples CPU usage for one second, because the
 * load average would include the benchmark's own earlier work.
 */
export async function isMachineBusy(): Promise<boolean> {
  const used = (): number => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0);
  const before = used();
  await pause(SAMPLE_MS);
  return (used() - before) / SAMPLE_MS > BUSY_CORES;
}
