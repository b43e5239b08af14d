import { readdirSync, readFileSync } from "node:fs";

/** CPU seconds used by a process and its descendants, including exited ones. Read from /proc, with 10 ms resolution. */
export function cpuSecondsOf(pid: number): number {
  return sum(treeOf(pid), (member) => sum([11, 12, 13, 14], (field) => ticksOf(member, field))) / TICKS_PER_SECOND;
}

/** Resident memory of a process and its descendants, in MB (10^6 bytes). */
export function residentMegabytesOf(pid: number): number {
  return sum(treeOf(pid), (member) => statusKilobytes(member, "VmRSS")) * 1.024e-3;
}

/** The part of that memory that no file backs. Processes of one program share the rest. */
export function anonymousMegabytesOf(pid: number): number {
  return sum(treeOf(pid), (member) => statusKilobytes(member, "RssAnon")) * 1.024e-3;
}

/** The descendant of this process that was started with `argument`, and all of its arguments. */
export function findDescendant(
  argument: string,
): { readonly pid: number; readonly args: readonly string[] } | undefined {
  return treeOf(process.pid)
    .map((pid) => ({ pid, args: (read(`/proc/${pid}/cmdline`) ?? "").split("\0") }))
    .find(({ args }) => args.includes(argument));
}

/** Peak resident memory of a process and its descendants, in MB. */
export function peakMegabytesOf(pid: number): number {
  return sum(treeOf(pid), (member) => statusKilobytes(member, "VmHWM")) * 1.024e-3;
}

/** CPU seconds of all the children that this process has waited for, their own children included. */
export function cpuSecondsOfEndedChildren(): number {
  return (ticksOf(process.pid, 13) + ticksOf(process.pid, 14)) / TICKS_PER_SECOND;
}

// USER_HZ: 100 on every Linux that Node supports.
const TICKS_PER_SECOND = 100;

/** A process and its descendants. A Go program starts children from any of its threads. */
export function treeOf(pid: number): readonly number[] {
  const lists = threadsOf(pid).map((thread) => read(`/proc/${pid}/task/${thread}/children`) ?? "");
  const children = lists.flatMap((list) => list.split(" ")).filter((word) => word !== "");
  return [pid, ...children.flatMap((child) => treeOf(Number(child)))];
}

function threadsOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return []; // It has ended meanwhile.
  }
}

/** A field of /proc/PID/stat, counted from after the program's name, which may contain spaces. */
function ticksOf(pid: number, field: number): number {
  const stat = read(`/proc/${pid}/stat`) ?? "";
  return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[field] ?? 0);
}

function statusKilobytes(pid: number, name: string): number {
  const line = (read(`/proc/${pid}/status`) ?? "").split("\n").find((candidate) => candidate.startsWith(`${name}:`));
  return Number(line?.split(/\s+/)[1] ?? 0);
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined; // It has ended meanwhile.
  }
}

function sum(members: readonly number[], measure: (member: number) => number): number {
  return members.reduce((total, member) => total + measure(member), 0);
}
