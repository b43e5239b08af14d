// Posts a message when a problem has lasted, and when it has ended.
import * as v from "valibot";
import { KeelsonError } from "../../base/errors/index.ts";
import { fieldOf } from "../../kubernetes/object/index.ts";
import { readSecretFile } from "../source/index.ts";
import type { OwnConfigMap } from "../state/config-maps/own-config-map.ts";
import type { StatusReport } from "../status/status-reports.ts";
import type { Channel, Sight } from "./channel.ts";
import { expiriesIn, hasEnd, threadOf } from "./expiries.ts";
import { END_OF_OUTAGE, endOf, messageOf, type Notice, problemsIn } from "./notices.ts";
import { isAccepted, isInvalid, type Outlet, post, refusalOf } from "./post.ts";
import { RECORDS, recordIn, type Stored } from "./records.ts";

/** The settings of the messages. */
export interface NotifierOptions extends Outlet {
  /** The file with the webhook's address. */
  readonly urlFile: string;
}

/** A problem that ends within this time is not reported, and neither is an end that lasts less. */
const BRIEF_MS = 10_000;
const NOT_READY_MS = 5 * 60_000;
/** A Pod in a crash loop is ready for a while after each restart. So readiness counts only once it has lasted this long. */
const STEADY_MS = 60_000;
/** A notice that is due waits this long for others. */
const TOGETHER_MS = 2_000;
/** The annotations of an object have 256 KiB. */
const MAX_ENTRIES = 1_000;

/** How often to check again whether unready Pods are still only starting. */
const AGAIN_MS = 15_000;

const TOLD = v.object({ addon: v.string(), events: v.array(v.string()) });

/** When a notice first applied, in monotonic milliseconds, and the newest commit at that time. */
interface Seen {
  readonly since: number;
  readonly commit: string | undefined;
  readonly version: string;
  /** Since when the add-on is ready again. */
  readonly readySince?: number | undefined;
  /** When it was last known to be ready. An edit makes an add-on unready a moment before its version changes. */
  readonly readyAt?: number | undefined;
}

/** Tells each problem of an add-on once, and its end. */
export class Notifier implements Channel {
  readonly annotation: string = RECORDS.messages;
  readonly subject = "a message";
  readonly #options: NotifierOptions;
  readonly #cluster: string;
  readonly #published: (text: string) => string;
  /** By add-on: the id of each notice that was delivered since the add-on last recovered. */
  readonly #told: Map<string, readonly string[]> = new Map();
  /** By add-on, and by the id of a notice. */
  readonly #seen: Map<string, Map<string, Seen>> = new Map();
  /** A notice stays here until it is delivered, even if its problem ends meanwhile. */
  #due: readonly Notice[] = [];

  /** @param published masks the secret names in a text */
  constructor(options: NotifierOptions, cluster: string, published: (text: string) => string = String) {
    this.#published = published;
    this.#options = options;
    this.#cluster = cluster;
  }

  get record(): Stored<object> {
    return { entries: [...this.#told].slice(0, MAX_ENTRIES).map(([addon, events]) => ({ addon, events })) };
  }

  restore(status: OwnConfigMap | undefined): void {
    for (const { addon, events } of recordIn(status, this.annotation, TOLD).entries) this.#told.set(addon, events);
  }

  async see(sight: Sight): Promise<number> {
    const { report, commit, now, versionOf } = sight;
    // A status without the add-ons says nothing about them.
    if (report.phase === "starting") return Infinity;
    const scaling = await scalingIn(sight);
    const problems = problemsIn(sight, scaling);
    const ends = new Map(this.#endsOf(problems, report, commit));
    this.#forgetEnded(problems, ends, sight);
    const all = [...[...problems.values()].flat(), ...ends.values(), ...expiriesIn(report)];
    const untold = all.flatMap((notice) => {
      const { addon = "", id, event } = notice;
      const seen = this.#seen.get(addon) ?? new Map<string, Seen>();
      const first = seen.get(id) ?? { since: now, commit, version: versionOf(addon) };
      this.#seen.set(addon, seen.set(id, first));
      // A stored entry may have only the event.
      const told = this.#told.get(addon)?.map((each) => (each === event ? id : each));
      if (told !== undefined) this.#told.set(addon, told);
      const at = first.since + this.#delayOf(notice);
      return this.#isTold(notice) ? [] : { notice: { ...notice, commit: first.commit }, at };
    });
    const isAnyDue = untold.some(({ at }) => at + TOGETHER_MS <= now);
    const queued = this.#due.filter(({ addon = "", event, id }) => event !== "ended" || ends.get(addon)?.id === id);
    const due = [...queued, ...untold.flatMap(({ notice, at }) => (isAnyDue && at <= now ? this.#masked(notice) : []))];
    this.#due = [...new Map(due.map((notice) => [`${notice.addon} ${notice.id}`, notice])).values()];
    // The end of a problem is timed from its delivery, which changes no status.
    if (this.#due.some((notice) => !all.some(({ addon, id }) => addon === notice.addon && id === notice.id)))
      return BRIEF_MS;
    const delays = untold.map(({ at }) => at + TOGETHER_MS - now).filter((ms) => ms > 0);
    return Math.min(...delays, scaling.size > 0 ? AGAIN_MS : Infinity);
  }

  /** An outage can end while another problem stays, such as a pin. The next outage is then news again. */
  *#endsOf(problems: Problems, report: StatusReport, commit: string | undefined): Iterable<readonly [string, Notice]> {
    for (const [addon, told] of this.#told) {
      if (!hasEnd(addon)) continue;
      const isPartial = problems.has(addon);
      const hasOutageEnded = addon !== "" && told.includes("not-ready") && !isUnready(problems, addon);
      if (!isPartial || hasOutageEnded) yield [addon, endOf(addon, report, { commit, isPartial })];
    }
  }

  #masked(notice: Notice): Notice {
    const isSecret = this.#published(notice.command) !== notice.command;
    return { ...notice, cause: this.#published(notice.cause), ...(isSecret && { command: "keelson status" }) };
  }

  /** A hook that is retried fails again and again, so a problem keeps its time for as long as its add-on is unsettled. */
  #forgetEnded(problems: Problems, ends: ReadonlyMap<string, Notice>, { now, versionOf }: Sight): void {
    for (const [addon, seen] of this.#seen) {
      for (const id of seen.keys()) {
        const isOver = id.startsWith("ended") ? ends.get(addon)?.id !== id : !problems.has(addon);
        if (isOver && id !== "not-ready" && !id.startsWith("expiring")) seen.delete(id);
      }
      const outage = seen.get("not-ready");
      const goesOn =
        outage && continued(outage, { now, version: versionOf(addon), isUnready: isUnready(problems, addon) });
      if (goesOn === undefined) seen.delete("not-ready");
      else seen.set("not-ready", goesOn);
      if (seen.size === 0) this.#seen.delete(addon);
    }
  }

  #delayOf({ event, addon = "" }: Notice): number {
    if (event === "ended" && this.#told.get(addon)?.includes("not-ready")) return STEADY_MS;
    return event === "not-ready" ? NOT_READY_MS : BRIEF_MS;
  }

  get isDue(): boolean {
    return this.#due.length > 0;
  }

  async send(signal: AbortSignal): Promise<void> {
    const notices = this.#due;
    const address = readSecretFile("--notify-url-file", this.#options.urlFile);
    if (!URL.canParse(address)) throw new KeelsonError("Unreadable", "--notify-url-file has no URL");
    const url = new URL(address);
    const message = messageOf(this.#cluster, notices);
    const sending = (body: object) => post(this.#options, { url, body }, signal).catch(withoutAddress);
    const first = await sending(message);
    // Some chats refuse each field that they do not know.
    const response = first.status === 400 ? await sending({ text: message.text }) : first;
    if (isAccepted(response) || isInvalid(response)) this.#noteSent(notices);
    if (isAccepted(response)) return;
    // The whole address is the secret, and a server may quote any part of it.
    const secrets = [address, url.host, ...(address.match(/[^/?&=:@]{8,}/g) ?? []), ...url.searchParams.values()];
    throw refusalOf(response, { subject: "the webhook has refused it", advice: "check --notify-url-file", secrets });
  }

  #noteSent(notices: readonly Notice[]): void {
    for (const notice of notices) {
      const { id } = notice;
      const addon = threadOf(notice);
      const told = this.#told.get(addon) ?? [];
      if (id === "ended") this.#told.delete(addon);
      else
        this.#told.set(
          addon,
          id === END_OF_OUTAGE ? told.filter((each) => each !== "not-ready") : [...told, id].slice(-10),
        );
    }
    this.#due = this.#due.filter((notice) => !this.#isTold(notice));
  }

  #isTold(notice: Notice): boolean {
    const { id } = notice;
    const told = this.#told.get(threadOf(notice));
    if (id === "ended") return told === undefined;
    return id === END_OF_OUTAGE ? told?.includes("not-ready") !== true : told?.includes(id) === true;
  }
}

type Problems = ReadonlyMap<string, readonly Notice[]>;

/** The time of an outage ends once the add-on has stayed ready, or has gone from a ready version to another. */
function continued(
  outage: Seen,
  { now, version, isUnready }: { readonly now: number; readonly version: string; readonly isUnready: boolean },
): Seen | undefined {
  const { readySince = now } = outage;
  const readyAt = outage.readySince === undefined ? outage.readyAt : now;
  if (now - readySince >= STEADY_MS || (version !== outage.version && now - (readyAt ?? -Infinity) < STEADY_MS))
    return undefined;
  return { ...outage, version, readyAt, readySince: isUnready ? undefined : readySince };
}

function isUnready(problems: Problems, addon: string): boolean {
  return problems.get(addon)?.some(({ event }) => event === "not-ready") === true;
}

/** The add-ons that lack only Pods which are starting. */
async function scalingIn({ report: { addons = [], files = [] }, excuseOf }: Sight): Promise<ReadonlySet<string>> {
  const scaling = new Set<string>();
  for (const { name, objects, ready } of addons.filter(({ healthy }) => !healthy)) {
    const unready = files.flatMap(({ addon, unready = [] }) => (addon === name ? unready : []));
    if (unready.length !== objects - ready || !unready.every(({ rolledOut }) => rolledOut)) continue;
    if ((await Promise.all(unready.map(excuseOf))).every((excuse) => excuse?.kind === "starting")) scaling.add(name);
  }
  return scaling;
}

/** The error of a connection names the host, which is a part of the secret. */
function withoutAddress(error: unknown): never {
  const code = fieldOf(fieldOf(error, "cause"), "code") ?? fieldOf(error, "code");
  if (code === "Refused") throw error;
  throw new KeelsonError("Refused", `the webhook has not responded (${code ?? "no answer"}): check --notify-url-file`);
}
