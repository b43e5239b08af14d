import type { AuditedRequest } from "../../test/control-plane/audit-log.ts";
import { markRequests, untilQuiet } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { countRequests, describeRequests, listOf, listsPerKind, type RequestCounts, withoutOwn } from "../requests.ts";
import { atMost, type Section } from "../results.ts";
import { median, spread } from "../statistics.ts";
import type { Session } from "./session.ts";

export interface RestartSample {
  readonly size: number;
  readonly stopSeconds: readonly number[];
  readonly readySeconds: readonly number[];
  readonly requests: RequestCounts;
  readonly listsPerKind: { readonly most: number; readonly unlabelled: readonly string[] };
  /** Requests other than lists and watches. */
  readonly others: readonly string[];
}

const MAIN_SIZE = 500;
const TARGET_SECONDS = 1.5;
const TARGET_LISTS = 2;

/** Stops the session's daemon gracefully and starts another, several times. Leaves no daemon running. */
export async function measureRestart(session: Session): Promise<RestartSample> {
  const { fixture, load, settings } = session;
  settings.progress(`daemon, N=${load.objects.length}: ${settings.restarts} restarts`);
  const stopSeconds: number[] = [];
  const readySeconds: number[] = [];
  let { daemon } = session;
  let since = await markRequests(fixture);
  for (let restart = 0; restart < settings.restarts; restart += 1) {
    stopSeconds.push(await daemon.stop());
    await untilQuiet(fixture);
    since = await markRequests(fixture);
    daemon = await Daemon.start({ fixture, directory: load.directory });
    const ready = await daemon.untilReady();
    await untilQuiet(fixture);
    readySeconds.push(Math.max(ready, lastRequestSeconds(await since(), daemon)));
  }
  const requests = await since();
  await daemon.stop();
  return {
    size: load.objects.length,
    stopSeconds,
    readySeconds,
    requests: countRequests(requests),
    listsPerKind: listsPerKind(requests),
    others: listOf(requests).filter((line) => !/^(list|watch) /.test(line)),
  };
}

/** Seconds from the daemon's start to its last request. Ignores requests for its own Lease, state and Events. */
function lastRequestSeconds(requests: readonly AuditedRequest[], daemon: Daemon): number {
  const times = withoutOwn(requests).map(({ receivedAt }) => Date.parse(receivedAt));
  return (Math.max(0, ...times) - daemon.startedOn) / 1000;
}

export function restartSection(samples: readonly RestartSample[]): Section {
  return {
    part: "restart",
    title: "Daemon",
    method: "A restart lasts until the daemon is ready and has made its last request.",
    figures: samples
      .filter(({ size }) => size <= MAIN_SIZE)
      .flatMap(({ readySeconds, requests, listsPerKind: lists }) => [
        atMost("restart", median(readySeconds), { limit: TARGET_SECONDS, unit: "s" }),
        atMost("restart: writes", requests.writes, { limit: 0 }),
        atMost("restart: lists per kind", lists.most, { limit: TARGET_LISTS, isMinor: true }),
        atMost("restart: lists without a label selector", lists.unlabelled.length, { limit: 0, isMinor: true }),
      ]),
    tables: [
      {
        title: "Stop and start",
        columns: ["N", "stop s", "start to converged s", "requests", "own", "most lists of a kind"],
        rows: samples.map(({ size, stopSeconds, readySeconds, requests, listsPerKind: lists }) => [
          String(size),
          spread(stopSeconds),
          spread(readySeconds),
          describeRequests(requests),
          String(requests.own),
          String(lists.most),
        ]),
      },
    ],
    notes: samples.flatMap(({ size, others }) =>
      others.slice(0, 8).map((line) => `N=${size}: also asked \`${line}\`.`),
    ),
  };
}
