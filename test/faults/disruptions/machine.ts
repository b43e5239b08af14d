import { closeSync, futimesSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../control-plane/index.ts";
import { configMapPath, numbered, PATIENT } from "../fixture/index.ts";
import { type Disruption, followsChange, forEach, type Subject, untilFollowed } from "./disruption.ts";

const DAY_MS = 86_400_000;
/** Enough file changes to overflow the inotify queue: the kernel queues 16,384 notifications, and drops the rest. */
const OVERFLOW = 20_000;
/** The number of objects with Keelson's label that another client creates. */
const STRANGERS = 200;
const HANGUPS = 100;

/** Faults on the machine where a program runs. */
export const machineDisruptions: readonly Disruption[] = [
  {
    kind: "clock",
    what: "the wall clock jumps a day ahead, and back",
    begin: forEach(async (subject) => {
      setClock(subject, DAY_MS);
      await followsChange(subject);
      return async () => setClock(subject, 0);
    }),
  },
  {
    kind: "clock",
    what: "the machine is suspended for a day, and its connections are forgotten",
    begin: forEach(async (subject) => {
      setClock(subject, -DAY_MS);
      await followsChange(subject);
      subject.signal("SIGSTOP");
      subject.proxy.dropAll();
      return async () => {
        setClock(subject, 0);
        subject.proxy.restore();
        subject.signal("SIGCONT");
      };
    }),
  },
  {
    kind: "disk",
    what: "the state directory is not writable",
    begin: forEach(async (subject) => {
      const { stateDirectory } = subject;
      mkdirSync(stateDirectory, { recursive: true });
      renameSync(stateDirectory, `${stateDirectory}.away`);
      writeFileSync(stateDirectory, "no folder");
      await followsChange(subject);
      return async () => {
        rmSync(stateDirectory, { recursive: true });
        renameSync(`${stateDirectory}.away`, stateDirectory);
      };
    }),
  },
  {
    kind: "files",
    what: "the directory is gone",
    begin: forEach(async (subject) => {
      // Let pending prunes finish before moving the directory away. They could not finish afterwards, because Keelson treats
      // no file as removed while the whole directory is missing.
      await untilFollowed(subject);
      renameSync(subject.directory, `${subject.directory}.away`);
      return async () => renameSync(`${subject.directory}.away`, subject.directory);
    }),
  },
  {
    kind: "files",
    what: "more files change than inotify can report",
    begin: forEach(async (subject) => {
      subject.signal("SIGSTOP");
      // Alternates between two files, because consecutive notifications for one file are merged.
      const paths = ["churn-0.tmp", "churn-1.tmp"].map((name) => join(subject.directory, name));
      const files = paths.map((path) => openSync(path, "w"));
      for (let change = 0; change < OVERFLOW; change += 1) futimesSync(files[change % 2] ?? 0, change, change);
      // Change the manifests now that the inotify queue is full, so that the notifications for these changes are lost.
      await subject.declared.change();
      for (const each of files) closeSync(each);
      for (const path of paths) rmSync(path);
      return async () => subject.signal("SIGCONT");
    }),
  },
  {
    kind: "signals",
    what: "a flood of SIGHUP",
    begin: forEach(async (subject) => {
      let reported = 0;
      const timer = setInterval(() => {
        subject.signal("SIGHUP");
        reported += 1;
      }, 5);
      await eventually("enough signals were sent", () => reported > HANGUPS, PATIENT);
      return async () => clearInterval(timer);
    }),
  },
  {
    kind: "memory",
    what: "another client creates hundreds of objects with the mode label",
    begin: async ({ admin }) => {
      const strangers = numbered("stranger", STRANGERS);
      await Promise.all(strangers.map((each) => admin.create("/api/v1/namespaces/default/configmaps", each)));
      return async () => {
        await Promise.all(strangers.map(({ metadata }) => admin.delete(configMapPath(metadata.name))));
      };
    },
  },
];

function setClock({ clockFile }: Subject, offsetMs: number): void {
  if (clockFile !== undefined) writeFileSync(clockFile, String(offsetMs));
}
