// An abstract cluster with three nodes. It asks the core which requests the leader may make, and performs one at a time.

import * as core from "../../src/addons/decide/index.ts";
import { type Applied, confirmationOf, decided, isPaused, pruneOf, writeOf } from "./engine.ts";
import {
  CHART,
  type Directory,
  declared,
  generated,
  hasTrait,
  isProtecting,
  kindOf,
  merge,
  overridesOf,
  read,
  stagedOf,
} from "./files.ts";
import { rendersFor } from "./renderer.ts";

export const NODES: readonly string[] = ["n1", "n2", "n3"];

/** The limits are low, so that histories cross them. */
export const LIMITS: core.Situation["limits"] = { revisions: 6, versions: 3 };

export interface Live extends Applied {
  readonly content: string;
  readonly uid: string;
  /** The package label. */
  readonly label?: string | undefined;
  readonly isOrphaned?: boolean;
  readonly stamp?: string | undefined;
  /** Another addon manager has applied it. */
  readonly isForeign?: boolean;
  /** The size of a claim's volume. */
  readonly size?: number | undefined;
}

/** The control ConfigMap. */
export class Control implements core.Requests {
  setPin: number | undefined;
  pins: Map<string, number> = new Map();
  pausedAddons: Set<string> = new Set();
  pausedFiles: Set<string> = new Set();
  pausedObjects: Set<string> = new Set();
  invalid: Set<string> = new Set();
  allowed: Set<string> = new Set();
  refresh: Map<string, number> = new Map();
  adopted: Set<string> = new Set();
  confirmed: Set<string> = new Set();
  unchecked: Map<string, string> = new Map();
}

/** One request to the API server, or the end of a Job. Writes of the state and deletions have preconditions. */
export type Request =
  | { readonly kind: "store"; readonly before: core.State; readonly state: core.State }
  // The leader finds that it cannot write the state, or acts on one that it has only in memory.
  | { readonly kind: "fail" }
  | { readonly kind: "go-back"; readonly before: core.State; readonly state: core.State }
  | { readonly kind: "report"; readonly node: string; readonly entry: core.NodeEntry }
  | {
      readonly kind: "apply";
      readonly key: string;
      readonly content: string;
      readonly addon: string;
      readonly stamp?: string | undefined;
    }
  | { readonly kind: "delete" | "orphan"; readonly key: string; readonly seen: Live }
  | { readonly kind: "job-ends" | "back-off-ends"; readonly addon: string }
  | core.Task;

/** The requests that write the state or a node's entry. A hook's attempt is stored before it starts. */
const WRITES: readonly Request["kind"][] = ["store", "report", "render", "start-hook"];

/** The object whose address a manifest has, as a renamed Service has the cluster IP of the old one. */
function addressOf(content: string | undefined): string | undefined {
  return content && /,address=([\w-]+)/.exec(content)?.[1];
}

/** `size` is what a claim requests. `fixed` is an immutable field. A webhook denies the object while `beside` exists. */
function traitOf(content: string | undefined, trait: "size" | "fixed" | "beside"): string | undefined {
  return content?.includes(`,${trait}=`) ? content.split(`,${trait}=`)[1]!.split(/[,#]/)[0] : undefined;
}

const sizeOf = (content: string): number => Number(traitOf(content, "size"));

function idOf({ version, isBeforeHooks }: core.Check): string {
  return `${version.id} ${isBeforeHooks}`;
}

/** What the leader's timers say at one moment. */
export interface Timers {
  readonly isSettled: boolean;
  /** The timeouts of upgrades and the back-offs of hooks have passed. */
  readonly areOverdue: boolean;
  readonly isRevisionOpen: boolean;
  /** How many rounds of decisions go into one write. Default: one, so that a history can stop between any two. */
  readonly rounds?: number;
}

export const CALM: Timers = { isSettled: true, areOverdue: false, isRevisionOpen: false };

export class Cluster {
  /** The engine keeps a pause that has ended until the decisions that follow are stored. */
  endedPauses: Pick<core.Requests, "pausedAddons" | "pausedFiles" | "pausedObjects"> | undefined;
  /** The leader's state. */
  state: core.State = core.EMPTY_STATE;
  /** The stored state, since the leader has failed to write it. */
  stored: core.State | undefined;
  /** A webhook refuses all writes to the state and the entries of nodes. */
  refusesWrites = false;
  /** See `Leader.distrustsUpTo`. */
  distrustsUpTo: number | undefined;
  /** See `Leader.hasNoStore`. */
  hasNoStore = false;
  control: Control = new Control();
  nodes: Map<string, core.NodeEntry> = new Map();
  live: Map<string, Live> = new Map();
  /** A take-over runs like a hook, but is no Job of the chart. */
  jobs: Map<string, core.HookJob & { readonly isTakeOver?: boolean }> = new Map();
  /** The result of each add-on's last check. Only the leader knows them. */
  checks: Map<string, core.CheckResult & { readonly id: string; readonly lacks: readonly string[] }> = new Map();
  /** A policy denies the manifests that begin with `denied`. */
  hasPolicy = false;
  /** Dry runs get no answer. */
  isSilent = false;
  apis = "old";
  trialOutlook: core.TrialOutlook = { kind: "possible" };
  failedTrials: Set<string> = new Set();
  limits: core.Situation["limits"] = LIMITS;
  /** By add-on, the revision whose Pods crash although they are ready. */
  crashing: Map<string, number> = new Map();
  /** The add-ons that have no version worth returning to. */
  lapsed: Set<string> = new Set();
  /** The name of the source, and its faults that hide no known object. All nodes have the same. */
  source = "first";
  suspects: readonly string[] = [];
  exclusion: string | undefined;
  /** Set while the source is a Git repository. */
  commits: core.Files["commits"];
  /** Every directory so far, and the index of the one that each node has. */
  releases: Directory[] = [{}];
  has: Record<string, number> = { n1: 0, n2: 0, n3: 0 };
  down: Set<string> = new Set();
  leader = "n1";
  clock = 0;
  /** What has happened to objects and hooks, without generated values. */
  effects: string[] = [];

  get up(): string[] {
    return NODES.filter((node) => !this.down.has(node));
  }

  directoryOf(node: string): Directory {
    return this.releases[this.has[node]!]!;
  }

  /** A copy on which requests can be tried. */
  copy(): Cluster {
    return Object.assign(new Cluster(), this, {
      nodes: new Map(this.nodes),
      live: new Map(this.live),
      jobs: new Map(this.jobs),
      checks: new Map(this.checks),
      effects: [],
    });
  }

  situation({ isSettled, areOverdue, isRevisionOpen }: Timers = CALM): core.Situation {
    const { state, control, live, nodes, apis } = this;
    const { source, suspects, exclusion } = this;
    const reading = read(this.directoryOf(this.leader));
    const content = `${source} ${suspects} ${exclusion} ${reading.content}`;
    const files = { ...reading, content, source, suspects, exclusion, commits: this.commits };
    const situation: core.Situation = {
      state,
      requests: control,
      merge,
      overridesOf,
      stagedOf,
      requestsLess: (a, b) => sizeOf(a.digest) < sizeOf(b.digest),
      limits: this.limits,
      leader: {
        ...{ files, node: this.leader, nodes, isSettled, isComplete: () => isSettled, isRevisionOpen },
        cannotStore: this.stored !== undefined,
        distrustsUpTo: this.distrustsUpTo,
        hasNoStore: this.hasNoStore,
      },
      cluster: {
        apis,
        uidOf: (key) => live.get(key)?.uid,
        isManaged: (key) => live.has(key) && !live.get(key)!.isOrphaned,
        matches: (key, { digest }) => live.get(key)?.content === digest,
        hasOtherValues: (key, { digest, isGenerated }) =>
          isGenerated === true && (generated(live.get(key)?.content) ?? generated(digest)) !== generated(digest),
        isReady: (key) => this.isReady(key),
        isProven: (key) => live.has(key) && !live.get(key)!.isForeign,
        isProtected: (key) => isProtecting(live.get(key)?.content ?? ""),
        blockedBy: (key) =>
          [...state.inventory].filter(([, { member }]) => addressOf(member?.digest) === key).map(([each]) => each),
        deniedBeside: (key) =>
          [...state.inventory].flatMap(([each, item]) =>
            live.has(key) && traitOf(core.memberOf(item)?.digest, "beside") === key ? each : [],
          ),
        trialOutlookOf: () => this.trialOutlook,
        outcomeOf: (key) => (isPaused(situation, key) || this.isHeld(situation, key) ? "stays" : "due"),
        stampOn: (key) => live.get(key)?.stamp,
        labelledAs: (name) => [...live].filter(([, { label }]) => label === name).map(([key]) => key),
        jobs: this.jobs,
        checkResultOf: (check) => {
          const result = this.checks.get(check.addon);
          return result?.id === idOf(check) ? result : undefined;
        },
        rulingOn: (name, revision) => this.#rulingOn(name, revision, areOverdue),
      },
    };
    return situation;
  }

  isReady(key: string): boolean {
    return this.live.get(key)?.content.startsWith("sick") === false;
  }

  /** Stands for the prune rules about the cluster: protections, and the data of a package. */
  isHeld(situation: core.Situation, key: string): boolean {
    if (isProtecting(this.live.get(key)!.content)) return true;
    const isData = this.state.inventory.get(key)?.member?.file.startsWith(CHART) && /^(pvc|crd)/.test(key);
    return isData === true && !this.control.confirmed.has(confirmationOf(situation, key));
  }

  /** Whether an object is rejected although its predecessor is gone. */
  #lacksSuccessor(name: string): boolean {
    const addon = this.state.addons.get(name)!;
    const gone = (addon.displaced ?? []).filter((key) => !this.live.has(key));
    return [...core.activeOf(addon).manifests.members.values()].some(
      ({ digest }) => gone.includes(traitOf(digest, "beside") ?? "") && !this.#isValid(digest),
    );
  }

  #rulingOn(name: string, revision: number, areOverdue: boolean): core.Ruling {
    const found = this.#healthOf(name, revision, areOverdue);
    const health = found === "failed" ? "unknown" : found;
    const addon = this.state.addons.get(name);
    const failure = { reason: "it has failed", at: 0 };
    const isStaged = addon !== undefined && core.activeOf(addon).isStaged === true;
    if (isStaged && this.failedTrials.has(name)) return { health, rollback: { failure, to: "healthy" } };
    if (areOverdue && addon?.displaced !== undefined && this.#lacksSuccessor(name))
      return { health, rollback: { failure, to: "displaced" } };
    return found === "failed" ? { health, rollback: { failure, to: "healthy" } } : { health };
  }

  #healthOf(name: string, revision: number, areOverdue: boolean): core.Ruling["health"] | "failed" {
    const entry = this.state.addons.get(name)?.history.at(-1);
    if (entry?.revision !== revision) return "unknown";
    if (this.lapsed.has(name)) return "lapsed";
    if (this.crashing.get(name) === revision) return entry.wasHealthy ? "revoked" : "failed";
    if (areOverdue && entry.wasHealthy !== true) return "failed";
    return [...entry.version.manifests.members.keys()].every((key) => this.isReady(key)) ? "healthy" : "unknown";
  }

  /** The live objects that the prune rules look at: those that the engine does not reconcile. */
  get removed(): string[] {
    const isDesired = (key: string) => {
      const member = core.memberOf(this.state.inventory.get(key));
      return member !== undefined && !member.isUnread;
    };
    return [...this.live].filter(([key, { isOrphaned }]) => !isOrphaned && !isDesired(key)).map(([key]) => key);
  }

  /** Every request that may be made now. The leader decides about `names`, or else about all add-ons. */
  enabled(timers: Timers, names?: readonly string[]): Request[] {
    const situation = this.situation(timers);
    const requests: Request[] = [
      ...core.tasksOf(situation).filter((task) => !this.isRefused(task) && !this.isRepeated(task)),
      ...this.#objectRequests(situation, timers),
      ...this.#reports(situation),
    ];
    const state = decided(situation, timers.rounds ?? 1, names && { addons: names, objects: [] });
    // After a failure the leader writes even if nothing has changed.
    if (state !== this.state || this.stored !== undefined) requests.push({ kind: "store", before: this.state, state });
    if (this.stored !== undefined) requests.push(...this.#withoutStoring(situation));
    for (const [addon, { status }] of this.jobs)
      if (status === "running") requests.push({ kind: "job-ends", addon });
      else if (status === "failed" && timers.areOverdue) requests.push({ kind: "back-off-ends", addon });
    if (!this.refusesWrites) return requests;
    const possible = requests.filter(({ kind }) => !WRITES.includes(kind));
    return possible.length < requests.length && this.stored === undefined ? [...possible, { kind: "fail" }] : possible;
  }

  #withoutStoring(situation: core.Situation): Request[] {
    const state = core.goneBack(situation);
    return state === this.state ? this.unsavedWrites(situation) : [{ kind: "go-back", before: this.state, state }];
  }

  /** The writes of plain files that the state lacks. */
  unsavedWrites(situation: core.Situation): Extract<Request, { kind: "apply" }>[] {
    const stamp = core.mustAccept(situation) ? core.stampOf(situation) : undefined;
    return [...core.unsavedMembers(situation)].flatMap(([key, member]) => {
      if (member === undefined) return [];
      const { digest: content, isEnsureExists } = member;
      const isDone = isEnsureExists ? this.live.has(key) : this.live.get(key)?.content === content;
      return isDone || !this.#accepts(content) ? [] : { kind: "apply", key, content, addon: "", stamp };
    });
  }

  /** The API server rejects an invalid manifest, and one that has the address of another object. */
  #accepts(content: string): boolean {
    return this.#isValid(content) && !this.live.has(addressOf(content) ?? traitOf(content, "beside") ?? "");
  }

  /** Whether the write of a version's manifest changes an immutable field, or shrinks a volume. */
  #contradictsLive(situation: core.Situation, key: string, of: Pick<core.Check, "addon" | "version">): boolean {
    const live = this.live.get(key);
    const content = of.version.manifests.members.get(key)?.digest;
    if (live === undefined || content === undefined) return false;
    if (traitOf(live.content, "fixed") !== traitOf(content, "fixed")) return true;
    return sizeOf(content) < live.size! && live.applied !== content && core.lowersSize(situation, key, of);
  }

  #isValid(content: string): boolean {
    return !content.startsWith("invalid") && !(this.hasPolicy && content.startsWith("denied"));
  }

  #resultOf(check: core.Check): core.CheckResult & { readonly lacks: readonly string[] } {
    const lacks = [...check.changed.keys()].filter((key) => !this.live.has(key));
    const situation = this.situation();
    const all = [...check.changed].map(([key, { digest, file }]) => ({
      key,
      file,
      line: 1,
      message: digest,
      fields: [],
    }));
    if (this.isSilent) return { rejections: [], unanswered: all, lacks };
    const rejections = all.filter(
      ({ key, message }) => !this.#isValid(message) || this.#contradictsLive(situation, key, check),
    );
    return { rejections, unanswered: [], lacks };
  }

  /** Keeps the result, and stores which manifests were rejected. */
  #check(check: core.Check): void {
    const result = this.#resultOf(check);
    this.checks.set(check.addon, { id: idOf(check), ...result });
    const draft = new core.Draft(this.situation());
    const rejected = result.rejections.map(({ message }) => message);
    const refused = rejected.length > 0 ? rejected : core.refusalsAfterPass(draft.situation, check);
    const isStored = refused.join() === (this.state.addons.get(check.addon)?.refused ?? []).join();
    if (isStored || this.refusesWrites || this.stored !== undefined) return;
    draft.editAddon(check.addon, () => ({ refused: refused.length === 0 ? undefined : refused }));
    this.state = draft.state;
  }

  /** See `Write.isNewlyMissing`. The wait is over whenever the leader cannot go on. */
  #isNewlyMissing(key: string, addon: string, { areOverdue }: Timers): boolean {
    const result = this.checks.get(addon);
    const hasFailed = result !== undefined && result.rejections.length + result.unanswered.length > 0;
    return !this.live.has(key) && !areOverdue && !this.refusesWrites && !(hasFailed && result.lacks.includes(key));
  }

  /** Whether a check would have the result that it had last time. */
  isRepeated(task: core.Task): boolean {
    const result = this.checks.get(task.addon);
    return (
      task.kind === "check" &&
      result?.id === idOf(task.check) &&
      result.lacks.join() === this.#resultOf(task.check).lacks.join() &&
      result.rejections.length === this.#resultOf(task.check).rejections.length &&
      result.unanswered.length === this.#resultOf(task.check).unanswered.length
    );
  }

  /** Whether a render fails until a user runs `keelson adopt`. */
  isRefused(task: core.Task): boolean {
    return task.kind === "render" && rendersFor(this, task.request).length === 0;
  }

  /** Whether a hook is Keelson's own, which takes the objects from another tool. */
  isTakeOver(name: string, { render, phase }: core.Hook): boolean {
    return phase === "pre" && this.state.addons.get(name)?.adopted === render;
  }

  /** The results of a render, for `withRenders`. */
  rendered(request: core.RenderRequest): (readonly [core.RenderRequest, core.Rendered])[] {
    return rendersFor(this, request).map((each) => [request, each]);
  }

  #objectRequests(situation: core.Situation, timers: Timers): Request[] {
    const requests: Request[] = [];
    if (this.endedPauses !== undefined && core.advance(situation) === situation.state) this.endedPauses = undefined;
    const ended = this.endedPauses && { ...situation, requests: { ...situation.requests, ...this.endedPauses } };
    const unsaved = this.stored === undefined ? undefined : core.unsavedMembers(situation);
    for (const [key, { addon }] of this.state.inventory) {
      const live = this.live.get(key);
      const write = (of: core.Situation) => writeOf(of, key, live, this.#isNewlyMissing(key, addon, timers))?.digest;
      const content = ended && !write(ended) ? undefined : write(situation);
      if (content === undefined || !this.#accepts(content) || unsaved?.has(key)) continue;
      if (!this.#contradictsLive(situation, key, { addon, version: core.activeOf(this.state.addons.get(addon)!) }))
        requests.push({ kind: "apply", key, content, addon });
    }
    return [...requests, ...this.#removals(situation)];
  }

  #removals(situation: core.Situation): Request[] {
    const requests: Request[] = [];
    for (const key of this.removed) {
      const verdict = pruneOf(situation, key);
      const seen = this.live.get(key)!;
      if (isPaused(situation, key)) continue;
      if (verdict?.effect === "orphan") requests.push({ kind: "orphan", key, seen });
      if (verdict === undefined && !this.isHeld(situation, key)) requests.push({ kind: "delete", key, seen });
    }
    return requests;
  }

  #reports(situation: core.Situation): Request[] {
    return this.up.flatMap((node): Request | [] => {
      const before = this.nodes.get(node);
      const claim = node === this.leader ? core.claimOf(situation) : undefined;
      const entry = claim ?? core.reportOf(this.state, read(this.directoryOf(node)).digest, before);
      return entry.digest === before?.digest && entry.generation === before.generation
        ? []
        : { kind: "report", node, entry };
    });
  }

  /** Returns false if the API server refuses the request. */
  perform(request: Request, jobFails = false): boolean {
    this.clock++;
    switch (request.kind) {
      case "store":
        if (this.state !== request.before) return false;
        this.state = request.state;
        this.stored = undefined;
        return true;
      case "fail":
        this.stored = this.state;
        return true;
      case "go-back":
        this.state = request.state;
        return true;
      case "render":
        this.state = core.withRenders(this.situation(), this.rendered(request.request));
        return true;
      case "check":
        this.#check(request.check);
        return true;
      case "report":
        this.nodes.set(request.node, request.entry);
        return true;
      case "apply":
        return this.#apply(request);
      case "delete":
      case "orphan":
        if (this.live.get(request.key) !== request.seen) return false;
        if (request.kind === "delete") this.live.delete(request.key);
        else this.live.set(request.key, { ...request.seen, label: undefined, isOrphaned: true });
        this.effects.push(`${request.kind} ${request.key}`);
        return true;
      case "start-hook":
        return this.#startHook(request.addon, request.hook);
      case "delete-job":
        return this.jobs.delete(request.addon);
      default: {
        const status = request.kind === "back-off-ends" ? "retry" : jobFails ? "failed" : "succeeded";
        this.jobs.set(request.addon, { ...this.jobs.get(request.addon)!, status });
        return true;
      }
    }
  }

  #startHook(name: string, hook: core.Hook): boolean {
    if (this.jobs.has(name)) return false;
    const isTakeOver = this.isTakeOver(name, hook);
    this.jobs.set(name, { ...hook, status: "running", isTakeOver });
    if (!isTakeOver) this.effects.push(`hook ${name} ${hook.phase}`);
    return true;
  }

  #apply({ key, content, addon, stamp }: Extract<Request, { kind: "apply" }>): boolean {
    // An `EnsureExists` object is only created.
    if (hasTrait(content, "ensure") && this.live.has(key)) return false;
    const label = this.state.inventory.get(key)?.member?.file.startsWith(CHART) ? addon : undefined;
    const uid = this.live.get(key)?.uid ?? `${kindOf(key)}-${this.clock}`;
    const size = Math.max(sizeOf(content), this.live.get(key)?.size ?? 0) || undefined;
    this.live.set(key, { content, applied: content, uid, label, stamp, size });
    this.effects.push(`apply ${key}=${declared(content)}`);
    return true;
  }

  /** The engine also applies an object that only gets another label. That is no effect. */
  relabel(): void {
    for (const [key, object] of this.live) {
      const item = this.state.inventory.get(key);
      if (item === undefined || core.memberOf(item)?.digest !== object.content) continue;
      const label = item.member!.file.startsWith(CHART) ? item.addon : undefined;
      if (label !== object.label || object.isOrphaned) this.live.set(key, { ...object, label, isOrphaned: false });
    }
  }
}
