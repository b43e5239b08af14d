// A field that a chart looks up from the same Secret or ConfigMap belongs to the cluster. So such an object is read
// before each write. If a user has rotated a password, the active version gets the new password first.

import { isAborted, KeelsonError, messageOf } from "../../../base/errors/index.ts";
import { identityOf } from "../../../kubernetes/manifest/index.ts";
import { type FieldPath, isSecret, managersOf } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import { type Addon, activeOf, Draft, type Situation, type State } from "../../decide/index.ts";
import { AddonIndex } from "../../health/readers/addon-rows.ts";
import {
  describeField,
  exchanged,
  fieldsOf,
  type Passwords,
  passwordsIn,
  placeOfField,
  textsOf,
} from "../../render/index.ts";
import { currentPasswords, withPasswords } from "../../situation/current-passwords.ts";
import type { SetView } from "../../situation/view.ts";
import type { PackagesPorts } from "../steps/ports.ts";
import { editAddon, logEvent, managerOf, type StepContext, withEditedRender } from "../steps/step.ts";
import type { StepFailure } from "../steps/steps.ts";
import { activeRender, loadRender } from "../steps/stored-render.ts";
import { locate } from "../take-over/managers.ts";
import type { PackageFiles } from "./package-files.ts";
import { hasData, isSecretKey } from "./passwords.ts";
import type { ProgramRenders } from "./program-renders.ts";

const RETRY_MS = 2_000;

/** A Secret that is written only once it has been read. */
export interface Guarded {
  /** The Secret's resourceVersion, and the digest of its manifest, when the two were last found to agree. */
  readonly checked: string | undefined;
}

interface FailedCheck {
  readonly addon: string;
  readonly message: string;
  /** The digest of the Secret's manifest. A manifest with another digest is checked at once. */
  readonly digest: string;
  /** The monotonic time of the next check. */
  readonly retryAt: number;
}

/** Whether the write of a manifest to a guarded Secret waits. */
export function isGuarded(
  guard: Guarded | undefined,
  live: { readonly resourceVersion: string } | undefined,
  digest: string,
): boolean {
  return guard !== undefined && live !== undefined && guard.checked !== `${live.resourceVersion} ${digest}`;
}

/** Checks the guarded Secrets that the engine wants to write. It runs beside a package's steps, so that no hook delays it. */
export class Rotations {
  readonly #ports: PackagesPorts;
  readonly #files: PackageFiles;
  readonly #programs: () => Promise<ProgramRenders>;
  readonly #checked: Map<string, string> = new Map();
  readonly #running: Map<string, Promise<void>> = new Map();
  /** By key. */
  readonly #failed: Map<string, FailedCheck> = new Map();
  readonly #secrets: WeakMap<Addon, readonly string[]> = new WeakMap();
  readonly #guarding: AddonIndex = new AddonIndex((addon) => this.#secretsOf(addon).length > 0);

  constructor(ports: PackagesPorts, files: PackageFiles, programs: () => Promise<ProgramRenders>) {
    this.#ports = ports;
    this.#files = files;
    this.#programs = programs;
  }

  /** By key. */
  get guarded(): ReadonlyMap<string, Guarded> {
    const entries = [...this.#guarding.of(this.#ports.view.state).values()].flatMap((each) => this.#secretsOf(each));
    return new Map(entries.map((key) => [key, { checked: this.#checked.get(key) }]));
  }

  #secretsOf(addon: Addon): readonly string[] {
    const secrets = addon.renders.length === 0 ? [] : (this.#secrets.get(addon) ?? guardedSecrets(addon));
    this.#secrets.set(addon, secrets);
    return secrets;
  }

  /** A promise for each running check. None rejects. */
  get running(): readonly Promise<void>[] {
    return [...this.#running.values()];
  }

  /** Milliseconds after which {@link follow} must be called again. */
  get againInMs(): number | undefined {
    return this.#failed.size === 0 ? undefined : RETRY_MS;
  }

  /** Why a Secret of this package is not written. */
  failureOf(name: string): Pick<StepFailure, "kind" | "message"> | undefined {
    const failed = [...this.#failed.values()].find(({ addon }) => addon === name);
    return failed && { kind: "upkeep", message: failed.message };
  }

  /** Starts the checks that are due. */
  follow(term: Term): void {
    const { view, clock, onChange } = this.#ports;
    const guarded = this.guarded;
    for (const [key, { digest }] of this.#failed) {
      const row = view.rowOf(key);
      if (row?.decision.kind !== "paused" || row.desired?.digest !== digest) this.#failed.delete(key);
    }
    for (const [key, guard] of guarded) {
      const row = view.rowOf(key);
      const name = view.state.inventory.get(key)?.addon;
      if (name === undefined || row?.desired === undefined || !["paused", "step"].includes(row.decision.kind)) continue;
      const isDelayed = this.#running.has(name) || (this.#failed.get(key)?.retryAt ?? 0) > clock.monotonic();
      if (isDelayed || !isGuarded(guard, row.live, row.desired.digest)) continue;
      const context = { ...term, name, ports: this.#ports };
      const { digest } = row.desired;
      const done = this.#check(key, context)
        .catch((error: unknown) => this.#fail(key, error, { ...context, digest }))
        .finally(() => {
          this.#running.delete(name);
          if (!term.signal.aborted) onChange();
        });
      this.#running.set(name, done);
    }
  }

  #fail(key: string, error: unknown, context: StepContext & { readonly digest: string }): void {
    if (isAborted(error)) return;
    const message = `${key} is not written until its looked-up fields are stored: ${messageOf(error)}`;
    if (this.#failed.get(key)?.message !== message) logEvent(context, "error", message);
    const retryAt = this.#ports.clock.monotonic() + RETRY_MS;
    this.#failed.set(key, { addon: context.name, message, digest: context.digest, retryAt });
  }

  async #check(key: string, context: StepContext): Promise<void> {
    const { name, ports } = context;
    const { view } = ports;
    const { live: seen, desired } = view.rowOf(key) ?? {};
    if (desired === undefined || seen === undefined) return;
    const { live } = await locate(desired.manifest, context);
    const declared = textsOf([desired.manifest], "");
    const edited = (live === undefined ? [] : fieldsOf(desired.manifest, "", live)).filter(
      ({ id, text, isData }) => isData && text !== "" && text !== (declared.get(id) ?? text),
    );
    // A field can also differ because another version has become active. Only a user's edit is a reason to probe the chart.
    const managersAt = (path: FieldPath): readonly string[] => (live === undefined ? [] : managersOf(live, path));
    const isByUser = ({ path }: { readonly path: FieldPath }): boolean =>
      (seen.applied ?? desired.digest) === desired.digest || managersAt(path).some((each) => each !== managerOf(ports));
    if (edited.some(isByUser) && this.#passwordsOf(name) === undefined) await this.#learn(context);
    const current = this.#passwordsOf(name) ?? {};
    const rotated = edited.flatMap(({ id, path, text }) => {
      // A hash that Keelson has written itself is replaced by the hash of a new render.
      if (current[id]?.isLookedUp !== true && managersAt(path).includes(managerOf(ports))) return [];
      const password = rotatedPassword(current[id], declared.get(id) ?? "", text);
      return password === undefined ? [] : [[id, password] as const];
    });
    if (rotated.length > 0) {
      const values = Object.fromEntries(rotated);
      await view.update((situation) => withRotated(situation, { name, values, view }));
      logEvent(context, "info", `keeps the new value of ${rotated.map(([id]) => describeField(id)).join(", ")}`);
    } else if (view.isDeclared) this.#checked.set(key, `${seen.resourceVersion} ${desired.digest}`);
    this.#failed.delete(key);
  }

  #passwordsOf(name: string): Passwords | undefined {
    const addon = this.#ports.view.state.addons.get(name);
    return addon && currentPasswords(addon);
  }

  /**
   * Finds the passwords of a render that was stored without a record of them. That changes no object, but needs the
   * render's files.
   */
  async #learn(context: StepContext): Promise<void> {
    const { name, ports, signal } = context;
    const addon = ports.view.state.addons.get(name);
    const found = this.#files.foundOf(name);
    const stored = activeRender(addon);
    const render = await loadRender(stored, ports.view.bodies, signal);
    if (addon === undefined || stored === undefined || render === undefined) return;
    if (found?.kind !== "valid" || found.input !== stored.input) {
      const message = `only the files of the running version tell which fields those are: restore those files, upgrade package ${name} to new ones, or undo the edit of the Secret`;
      throw new KeelsonError("Refused", message);
    }
    const generated = new Set([...(render.generated ?? []), ...render.hooks.filter(isSecret).map(identityOf)]);
    const renders = (await this.#programs()).rendersOf(found, { ...context, isPlan: false, previous: render.objects });
    const { shapes } = await renders.findings({ ...render, generated });
    const objects = await ports.view.bodies.load([...activeOf(addon).manifests.members.values()], signal);
    const passwords = passwordsIn({ ...render, objects }, shapes);
    const record = { passwords: passwordsIn(render, shapes), hasData: await hasData(render, addon, context) };
    await editAddon(context, (now) => ({
      ...withEditedRender(now, stored.id, ({ details }) => ({
        details: details && { ...details, ...record },
      })),
      history: now.history.map((entry) =>
        entry.version.manifests === activeOf(addon).manifests && entry.version.passwords !== undefined
          ? { ...entry, version: { ...entry.version, passwords } }
          : entry,
      ),
    }));
  }
}

type Password = Passwords[string];

function isOfCluster({ isLookedUp, parts }: Password): boolean {
  return isLookedUp === true || (parts.length === 1 && parts[0]?.isHashOfLookup === true);
}

/** The password in a live text. Undefined if the edit is drift, or if an override declares the field. */
function rotatedPassword(password: Password | undefined, declared: string, live: string): Password | undefined {
  const part = password?.parts[0];
  if (password === undefined || part === undefined || !isOfCluster(password)) return undefined;
  if (password.isLookedUp === true) return part.value === declared ? { parts: [{ ...part, value: live }] } : undefined;
  const [before = "", after] = declared.split(part.value);
  if (after === undefined || !live.startsWith(before) || !live.endsWith(after)) return undefined;
  const value = live.slice(before.length, live.length - after.length);
  return value === "" || value === part.value ? undefined : { parts: [{ ...part, value }] };
}

function guardedSecrets(addon: Addon): readonly string[] {
  const generated = [...activeOf(addon).manifests.members].flatMap(([key, { isGenerated }]) =>
    isGenerated ? key : [],
  );
  const passwords = currentPasswords(addon);
  // Without a record any Secret may be looked up, but a chart that calls `lookup` reads the cluster's APIs.
  if (passwords === undefined) return activeRender(addon)?.apis === undefined ? [] : generated.filter(isSecretKey);
  const places = new Set(
    Object.entries(passwords).flatMap(([id, each]) => (isOfCluster(each) ? placeOfField(id) : [])),
  );
  return generated.filter((key) => places.has(key) && /^(?:Secret|ConfigMap)\//.test(key));
}

/** Changes the active version in place, so that a rotation also works while the package is paused, pinned or has an error. */
function withRotated(
  situation: Situation,
  { name, values, view }: { readonly name: string; readonly values: Passwords; readonly view: SetView },
): State {
  const addon = situation.state.addons.get(name);
  const entry = addon?.history.at(-1);
  const from = addon && currentPasswords(addon);
  if (addon === undefined || entry === undefined || from === undefined) return situation.state;
  const to = exchanged([], { from, to: values, namespace: "" }).passwords;
  const version = withPasswords(entry.version, { bodies: view.bodies, addon, to });
  const draft = new Draft(situation);
  draft.putAddon(name, { ...addon, history: addon.history.with(-1, { ...entry, version }) });
  for (const [key, item] of draft.itemsOf(name)) {
    const [before, member] = [entry.version, version].map(({ manifests }) => manifests.members.get(key));
    if (member !== before && item.member?.digest === before?.digest) draft.putItem(key, { ...item, member });
  }
  return draft.state;
}
