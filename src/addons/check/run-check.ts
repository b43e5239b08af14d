// Dry-runs what a version changes and adds. Writes nothing.
import { Limiter, linkedController } from "../../async/index.ts";
import { type DesiredObject, failureOrigin, type PreviewPorts, resolveDesired, tryWrite } from "../../engine/index.ts";
import { isAborted, isKeelsonError } from "../../errors/index.ts";
import { type ManifestObject, secretMaskOf } from "../../manifest/index.ts";
import { groupKindKey, type KubeObject, SecretMask } from "../../object/index.ts";
import type { Term } from "../../runtime/index.ts";
import { declare } from "../cycle/desired.ts";
import type { Check, Rejection, Situation } from "../decide/index.ts";
import { failureText } from "../health/failure-text.ts";
import { secretObjects } from "../store/index.ts";
import { type CheckPorts, type Surroundings, surroundingsOf } from "./surroundings.ts";
import { type Tried, type Verdict, verdictOn } from "./verdict.ts";

const PARALLEL = 16;
/** Unreachable webhooks must not delay an upgrade for long: it may be the one that repairs them. */
const WITHIN_MS = 30_000;

type Ports = Term & PreviewPorts;

/** The objects of a version that would be rejected. Those that get no answer in time are not among them. */
export async function runCheck(
  ports: CheckPorts,
  { check, situation }: { readonly check: Check; readonly situation: Situation },
  term: Term,
): Promise<readonly Rejection[]> {
  const { view, clock, identity } = ports;
  const around = surroundingsOf(ports, situation, check);
  const { controller, unlink } = linkedController(term.signal);
  const cancel = clock.after(WITHIN_MS, () => controller.abort());
  const within = { client: term.client, identity, signal: controller.signal };
  const [limiter, rejections] = [new Limiter(PARALLEL), [] as Rejection[]];
  const masks = [secretMaskOf(around.siblings), new SecretMask(() => secretObjects(view, check.addon))];
  const judge = async (desired: DesiredObject, isHook: boolean): Promise<void> => {
    const verdict = await limiter.run(() => verdictOf(desired, { around, isHook }, within));
    if (verdict.kind !== "rejected") return;
    const { file, line } = failureOrigin(desired.manifest, verdict.error);
    const message = masks.reduce((text, mask) => mask.text(text), failureText(desired.ref, verdict.error));
    const fields = verdict.error.causes.flatMap(({ field }) => field ?? []);
    rejections.push({ key: desired.key, file, line, message, fields });
  };
  try {
    const changed = [...check.changed.values()].flatMap((member) => view.manifestOf(member) ?? []);
    const [objects, hooks] = await Promise.all([resolved(changed, within), resolved(around.changedHooks, within)]);
    await Promise.all([...objects.map((each) => judge(each, false)), ...hooks.map((each) => judge(each, true))]);
  } catch (error) {
    if (term.signal.aborted || !isKeelsonError(error)) throw error;
  } finally {
    cancel();
    unlink();
    controller.abort();
  }
  return rejections.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

async function resolved(manifests: readonly ManifestObject[], { client, signal }: Term): Promise<DesiredObject[]> {
  const input = { declared: manifests.map((each) => declare(each)), mentioned: [], broken: [], isMissing: false };
  const context = { discovery: client.discovery, defaultNamespace: client.defaultNamespace, signal };
  const resolve = async (): Promise<DesiredObject[]> => [
    ...(await resolveDesired({ ...input, reduced: new Map() }, context)).objects.values(),
  ];
  const objects = await resolve();
  if (objects.every(({ resource }) => resource !== undefined)) return objects;
  client.discovery.invalidate("groups");
  return resolve();
}

async function verdictOf(
  desired: DesiredObject,
  { around, isHook }: { readonly around: Surroundings; readonly isHook: boolean },
  ports: Ports,
): Promise<Verdict> {
  const subject = around.subjectOf(desired);
  const excuse = isHook ? "it is a hook" : subject.excuse;
  // A running Job is recreated once it has finished.
  const isJob = groupKindKey(desired.ref) === "Job.batch";
  const tried = await trialOf({ ...desired, mayRecreate: desired.mayRecreate || isJob }, ports);
  return verdictOn({ ...subject, ...tried, excuse }, ports);
}

/** An accepted object costs one request. Only a rejected one is read, because Keelson may repair that. */
async function trialOf(desired: DesiredObject, ports: Ports): Promise<Pick<Tried, "trial" | "readLive">> {
  const [{ resource, ref }, { client, signal }] = [desired, ports];
  let read: Promise<KubeObject | undefined> | undefined;
  const readLive = async (): Promise<KubeObject | undefined> => {
    const served = resource ?? (await client.discovery.preferred(ref, signal));
    read ??= served && client.get(served, ref, { signal });
    return read?.catch((error: unknown) => {
      if (!isKeelsonError(error) || isAborted(error)) throw error;
      return undefined;
    });
  };
  if (resource === undefined) return { trial: undefined, readLive };
  const trial = await tryWrite(ports, { desired, resource, live: undefined }, signal);
  const live = trial.kind === "failed" ? await readLive() : undefined;
  return { trial: live === undefined ? trial : await tryWrite(ports, { desired, resource, live }, signal), readLive };
}
