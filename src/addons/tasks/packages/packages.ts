import type { ManifestObject } from "../../../kubernetes/manifest/index.ts";
import { type Digest, equalJson } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import {
  type HookJob,
  hasAcceptedFiles,
  isUsable,
  type Member,
  type Named,
  renderOf,
  type State,
  type Task,
  wantedOf,
} from "../../decide/index.ts";
import type { PackageView } from "../../desired/package-view.ts";
import type { SourcePackage } from "../../desired/source-packages.ts";
import type { AddonSnapshot } from "../../desired/source-reader.ts";
import { AddonIndex } from "../../health/readers/addon-rows.ts";
import type { PackageOffer } from "../../situation/files.ts";
import { Checks } from "../check/index.ts";
import { cleanupStep, disposableHooks } from "../hooks/cleanup.ts";
import { jobOf } from "../hooks/hooks.ts";
import { attemptStep, clearStep, isWrittenOrStuck, startStep } from "../hooks/steps.ts";
import type { PackagesPorts } from "../steps/ports.ts";
import { checkStep, type Step } from "../steps/step.ts";
import { Steps } from "../steps/steps.ts";
import { activeRender, lastRender, loadRender } from "../steps/stored-render.ts";
import { ManagerWarnings } from "../take-over/manager-warnings.ts";
import { ApiPoll } from "./api-poll.ts";
import { CapabilityReader } from "./capabilities.ts";
import { hasOtherValues } from "./live-values.ts";
import { NewWebhooks } from "./new-webhooks.ts";
import { PackageFiles, type ResolvedPackage } from "./package-files.ts";
import { droppedAfterPause, type PackagePlan, type Planned, planOf } from "./package-plan.ts";
import { invalidOverrideOf, type PackageFacts, viewOf } from "./package-view.ts";
import { namespaceStep } from "./recreated-namespace.ts";
import { RenderSteps } from "./render-steps.ts";
import { Rotations } from "./rotations.ts";

/** How often the leader checks whether APIs were added, a back-off has ended or a hook has become slow. Needs no request. */
const CHECK_MS = 2_000;
/** How often it looks at APIs that have stopped changing. A change of a CRD or an APIService wakes the loop sooner. */
const SETTLED_APIS_MS = 60_000;
/** How often it checks whether the objects that a hook waits for are applied. */
const WAIT_MS = 200;
/** The check interval when idle. Short enough to warn about an expiring certificate. */
const IDLE_MS = 3_600_000;
const AWAITS_INSTALLATIONS = {
  state: "rendering",
  message: "waiting with its new webhooks for the packages that are being installed",
} as const;

/** The packages of an add-on set. It tells the life cycle what their files offer, and carries out the tasks that follow. */
export class Packages {
  /** The warnings about other managers, for plain add-ons too. */
  readonly managers: ManagerWarnings;
  readonly rotations: Rotations;
  readonly checks: Checks;
  /** Limits the renders of a plan to the package of this name or folder. */
  only: string | undefined;
  /** Whether `only` has left out a render that is due. */
  hasLeftOut = false;
  readonly #apis: ApiPoll;
  readonly #ports: PackagesPorts;
  readonly #files: PackageFiles;
  readonly #steps: Steps;
  readonly #renders: RenderSteps;
  readonly #webhooks: NewWebhooks;
  #records: { readonly addons: State["addons"]; readonly all: readonly Named[] } | undefined;
  readonly #withAttempts: AddonIndex = new AddonIndex(({ attempt }) => attempt !== undefined);
  #jobs: ReadonlyMap<string, HookJob> = new Map();
  /** Whether a hook has waited for objects or files in the last {@link run}. */
  #isWaiting = false;
  /** The packages whose stored render has the marks of a plan. */
  readonly #marked: Set<string> = new Set();

  constructor(ports: PackagesPorts) {
    this.#ports = ports;
    const capabilities = new CapabilityReader(ports.clock);
    this.#apis = new ApiPoll(ports, capabilities);
    this.#files = new PackageFiles(ports);
    this.#steps = new Steps(ports, (name) => this.#inputsOf(name));
    this.checks = new Checks(ports);
    this.#renders = new RenderSteps(ports, this.#files, capabilities, this.checks);
    this.rotations = new Rotations(ports, this.#files, () => this.#renders.programs());
    this.managers = new ManagerWarnings(ports, () => this.#files.copies);
    this.#webhooks = new NewWebhooks(ports, this.#steps);
  }

  /** The names of the installed packages, by folder. */
  get known(): ReadonlyMap<string, string> {
    return this.#files.known;
  }

  /** Takes the packages of a reading of the source. */
  take(source: AddonSnapshot, signal: AbortSignal): Promise<void> {
    return this.#files.take(source, signal);
  }

  /** What each package's files contribute to `Files`. It does not read the situation. */
  get offers(): ReadonlyMap<string, PackageOffer> {
    return this.#files.offers;
  }

  /** The packages of the directory, by folder. */
  get views(): readonly PackageView[] {
    return this.#viewsOf(this.#ports.view.source?.packages ?? []);
  }

  /** The first package of this name in the directory. */
  viewOf(name: string): PackageView | undefined {
    return this.#viewsOf(this.#ports.view.source?.packages.filter((each) => each.name === name) ?? [])[0];
  }

  /** No package is in the directory, and none is stored. */
  get isEmpty(): boolean {
    return !this.#ports.view.source?.packages.length && this.#all.length === 0;
  }

  /** See `ClusterView.jobs`. It is the same map for as long as nothing changes. */
  get jobs(): ReadonlyMap<string, HookJob> {
    const { view, clock } = this.#ports;
    const jobs = [...this.#withAttempts.of(view.state)].flatMap(([name, { attempt }]) => {
      const job = attempt && jobOf(attempt, clock.now(), view.control.packages?.get(name)?.retry);
      return job === undefined ? [] : [[name, job] as const];
    });
    if (!equalJson(jobs, [...this.#jobs])) this.#jobs = new Map(jobs);
    return this.#jobs;
  }

  /** See `ClusterView.apis`. It changes only once the APIs have stopped changing. */
  get apis(): Digest {
    return this.#apis.digest;
  }

  /** Whether a chart is rendered again if the cluster's version or APIs change. */
  get readsCluster(): boolean {
    return this.#all.some(({ addon }) => activeRender(addon)?.apis !== undefined);
  }

  /** The keys of the new webhook configurations that wait for other packages. */
  get withheld(): ReadonlySet<string> {
    return this.#webhooks.withheldIn(this.#all);
  }

  /** Whether a step or a check of other managers is running, or a hook waits for objects to be applied. */
  get isBusy(): boolean {
    return this.#steps.running.size > 0 || this.isRendering || this.#isWaiting || this.managers.isReading;
  }

  /** Whether a step other than a hook is running. */
  get isRendering(): boolean {
    return this.renders.length > 0;
  }

  /** A promise for each running step other than a hook. None rejects. */
  get renders(): readonly Promise<void>[] {
    const steps = [...this.#steps.running.values()].flatMap(({ step, done }) => (step.kind === "hook" ? [] : done));
    return [...steps, ...this.rotations.running];
  }

  /** How many steps have ended so far. */
  get endedSteps(): number {
    return this.#steps.ended;
  }

  #nextRunInMs(): number {
    if (this.isEmpty) return this.managers.againInMs ?? Infinity;
    const { followsApis, intervalMs = SETTLED_APIS_MS } = this.#ports;
    const follows = followsApis && this.readsCluster;
    const polls = this.jobs.size > 0 || this.#steps.running.size > 0 || (follows && this.#apis.isDue);
    const times = [
      this.#isWaiting ? WAIT_MS : undefined,
      polls ? CHECK_MS : IDLE_MS,
      follows ? Math.max(CHECK_MS, Math.min(intervalMs, SETTLED_APIS_MS)) : undefined,
      this.#files.settlesInMs,
      this.#steps.retriesInMs,
      this.rotations.againInMs,
      this.checks.againInMs,
      this.managers.againInMs,
    ];
    return Math.max(1, Math.min(...times.filter((ms) => ms !== undefined)));
  }

  /** The changes that {@link preview} has found. */
  get plans(): readonly PackagePlan[] {
    return this.#all.flatMap(({ name }) => planOf(this.#plannedOf(name)) ?? []);
  }

  /** A package of this node's files, with its values from the cluster. */
  foundOf(name: string): ResolvedPackage | undefined {
    return this.#files.foundOf(name);
  }

  /** The monotonic time at which Helm or kustomize last delivered a render of a package. */
  renderedAt(name: string): number | undefined {
    return this.#renders.renderedAt.get(name);
  }

  /** See `Leader.isComplete`. */
  isComplete(name: string): boolean {
    return !this.#files.isBeingWritten(name) && invalidOverrideOf(this.#ports.view, name) === undefined;
  }

  /** See `Leader.hasFailed`. A failed render for new APIs does not count, because the active version needs none. */
  hasFailed(name: string): boolean {
    return (this.#failureOf(name)?.kind ?? "apis") !== "apis";
  }

  /** Whether an upgrade has no reason to wait for this object of the active version. */
  isWrittenOrStuck(key: string): boolean {
    return isWrittenOrStuck(this.#ports.view.rowOf(key));
  }

  /** See `ClusterView.hasOtherValues`. */
  hasOtherValues(key: string, member: Member): boolean {
    const { view } = this.#ports;
    return member.isGenerated === true && hasOtherValues(view.state, [key, member], view.rowOf(key)?.live);
  }

  /** Why a package's last render or hook has failed, also after its removal. */
  errorOf(name: string): string | undefined {
    const failure = this.#steps.failureOf(name);
    const attempt = this.#ports.view.state.addons.get(name)?.attempt;
    const failed = attempt?.status === "cleared" ? undefined : attempt?.failure?.message;
    return (failure?.kind === "apis" ? undefined : failure?.message) ?? failed;
  }

  /** For a plan: the hook objects that the removal of a package may delete, each as `Secret db`. */
  disposableHooks(name: string): readonly string[] {
    return disposableHooks(this.#ports, name);
  }

  /** For a plan: the objects that a paused kustomization's upgrade would remove. For a chart, {@link plans} lists them. */
  droppedBy(name: string): readonly ManifestObject[] {
    const planned = this.#plannedOf(name);
    return planned.preview?.outcomes.at(-1)?.render.chart === undefined ? droppedAfterPause(planned) : [];
  }

  /** Whether a chart may check `.Capabilities` for one of these API groups. If so, a new group needs a new render. */
  async mayAskFor(name: string, groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    const found = this.#files.foundOf(name);
    const addon = this.#ports.view.state.addons.get(name);
    const render = addon && (renderOf(addon, addon.next) ?? activeRender(addon));
    if (found?.kind !== "valid" || render?.apis === undefined) return false;
    return (await this.#renders.programs()).mayAskFor(found, groups, signal);
  }

  /** Reads the cluster's version and APIs now, without waiting for them to stop changing. */
  readApis(term: Term): Promise<void> {
    return this.#apis.read(term);
  }

  /**
   * Starts the tasks in the background, continues the stored attempts, and does the upkeep that is due. Returns in how many
   * milliseconds it must be called again even if nothing changes.
   */
  run(tasks: readonly Task[], term: Term): number {
    const { view, followsApis, isSinglePass } = this.#ports;
    this.#steps.review();
    this.checks.isPlan = false;
    this.checks.review(this.#steps.running);
    this.#isWaiting = false;
    this.managers.follow(term);
    this.rotations.follow(term);
    if (this.isEmpty || !isUsable(view.situation)) return this.#nextRunInMs();
    if (followsApis && !isSinglePass && this.readsCluster) this.#apis.follow(term);
    const byName = new Map(tasks.map((task) => [task.addon, task]));
    const due = new Map(this.#all.map((subject) => [subject.name, this.#stepsOf(subject, byName.get(subject.name))]));
    // A render's error stays through a pause or a wait, until the files change.
    this.#steps.forget(
      (name, { kind, id }) => kind !== "render" && due.get(name)?.some((step) => step.id === id) !== true,
    );
    for (const [name, steps] of due) {
      const step = steps.find((each) => this.#steps.canStart(name, each));
      if (step !== undefined) void this.#steps.start(name, step, term);
    }
    return this.#nextRunInMs();
  }

  /** For a plan: makes the renders that are due and adds them to the view's state. */
  async preview(term: Term): Promise<void> {
    const { view } = this.#ports;
    [this.#renders.isPlan, this.checks.isPlan] = [true, true];
    const previewOne = async (subject: Named): Promise<void> => {
      const { render, check } = view.choiceOf(subject.name) ?? {};
      const step =
        (render && render.purpose !== "apis" ? this.#renders.stepFor(render) : undefined) ??
        this.#renders.syncStep(subject) ??
        checkStep(this.checks, check);
      if (!isNamed(subject, this.only)) this.hasLeftOut ||= step !== undefined;
      else await (step === undefined ? this.#markStored(subject, term) : this.#steps.start(subject.name, step, term));
    };
    this.rotations.follow(term);
    await Promise.all(this.rotations.running);
    if (isUsable(view.situation)) await Promise.all(this.#all.map(previewOne));
  }

  /** The records of all packages, also of removed ones. */
  get #all(): readonly Named[] {
    const { addons } = this.#ports.view.state;
    if (this.#records?.addons !== addons) {
      const all = [...addons].filter(
        ([, { settings, renders }]) => settings.folder !== undefined || renders.length > 0,
      );
      this.#records = { addons, all: all.map(([name, addon]) => ({ name, addon })) };
    }
    return this.#records.all;
  }

  /** The steps that are due, in their order. A later one runs while an earlier one is delayed after a failure. */
  #stepsOf(subject: Named, task: Task | undefined): readonly Step[] {
    const { name, addon } = subject;
    const ports = this.#ports;
    const { attempt } = addon;
    // A `lookup` may need the objects of a dependency, which did not exist during the plan.
    if (this.#renders.previews.has(name) && ports.view.choiceOf(name)?.reason.kind === "dependency")
      this.#renders.previews.delete(name);
    const sync = hasAcceptedFiles(ports.view.situation) ? this.#renders.syncStep(subject) : undefined;
    const render = task?.kind === "render" ? this.#renders.stepFor(task.request) : undefined;
    const check = task?.kind === "check" ? checkStep(this.checks, task.check) : undefined;
    let hook = task?.kind === "delete-job" && attempt !== undefined ? clearStep(attempt) : undefined;
    if (task?.kind === "start-hook") hook = startStep({ name, ports }, task.hook, this.#files.isBeingWritten(name));
    else if (attempt?.status === "running") hook = attemptStep({ name, ports }, attempt);
    const isHeld = ["paused", "pinned", "invalid-request"].includes(ports.view.choiceOf(name)?.reason.kind ?? "");
    this.#isWaiting ||= hook === undefined && !isHeld && (task?.kind === "start-hook" || attempt?.status === "running");
    const upkeep =
      task?.kind !== "start-hook" && task?.kind !== "delete-job"
        ? [namespaceStep(ports, subject), cleanupStep(ports, subject)]
        : [];
    return [sync, hook, render, check, ...upkeep].filter((step) => step !== undefined);
  }

  /** Marks the generated fields of a stored render whose hooks have not ended, and loads what the plan compares it with. */
  async #markStored({ name, addon }: Named, term: Term): Promise<void> {
    const { view } = this.#ports;
    const found = this.#files.foundOf(name);
    const stored = renderOf(addon, wantedOf(view.situation, { name, addon })?.render);
    await loadRender(lastRender(this.#ports.stored().addons.get(name)), view.bodies, term.signal);
    if (found?.kind !== "valid" || stored?.details?.chart === undefined || this.#renders.previews.has(name)) return;
    if (this.#marked.has(name) || (stored.id !== addon.next && stored.hooksDone.post >= stored.hooks.post)) return;
    this.#marked.add(name);
    const run = async (context: Term): Promise<void> => {
      const render = await loadRender(stored, view.bodies, context.signal);
      const marked = render && (await (await this.#renders.programs()).withGeneratedFields(render, found, context));
      view.bodies.add([...(marked?.hooks ?? []), ...(stored.id === addon.next ? (marked?.objects ?? []) : [])]);
    };
    await this.#steps.start(name, { kind: "upkeep", id: `mark ${stored.id}`, run }, term);
  }

  #viewsOf(packages: readonly SourcePackage[]): readonly PackageView[] {
    const ports = this.#ports;
    const { inventory, addons } = ports.view.state;
    const waiting = new Set(Array.from(this.withheld, (key) => inventory.get(key)?.addon));
    return packages.map((each) => {
      const { name } = each;
      const found = this.#files.resolve(each.found);
      const isBeingWritten = this.#files.isBeingWritten(name);
      const view = viewOf(each, {
        ports,
        name,
        found,
        addon: addons.get(name),
        failure: this.#failureOf(name),
        isBeingWritten,
      });
      return waiting.has(name) && view.state !== "failed" ? { ...view, ...AWAITS_INSTALLATIONS } : view;
    });
  }

  #failureOf(name: string): PackageFacts["failure"] {
    return this.#steps.failureOf(name) ?? this.rotations.failureOf(name);
  }

  #plannedOf(name: string): Planned {
    const found = this.#files.foundOf(name);
    const preview = this.#renders.previews.get(name);
    return { ports: this.#ports, name, found, preview, hasFailed: this.#steps.failureOf(name) !== undefined };
  }

  #inputsOf(name: string): string {
    const found = this.#files.foundOf(name);
    const requests = this.#ports.view.control.packages?.get(name);
    const files = [found?.kind === "valid" ? found.legacyInput : undefined, found?.input, found?.folder];
    return [...files, requests?.refresh, requests?.retry, requests?.adopt?.at, requests?.ignoreManager].join();
  }
}

function isNamed({ name, addon }: Named, text: string | undefined): boolean {
  return text === undefined || [name, addon.settings.folder].includes(text.replace(/\/$/, ""));
}
