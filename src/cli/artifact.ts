import type { StatusReport } from "../addons/index.ts";
import { KeelsonError } from "../errors/index.ts";

type Artifact = NonNullable<StatusReport["artifact"]>;

/** Whether a path names a Git repository or an OCI artifact. The module `source` has the same check, but loads slowly. */
export function isRemote(path: string): boolean {
  return /^(?:oci|git\+\w+):\/\//i.test(path);
}

/** Whether the files came from a Git commit instead of an OCI artifact. */
export function isCommit({ digest }: Pick<Artifact, "digest">): boolean {
  return !digest.includes(":");
}

/** The label of {@link describeArtifact} in a table. */
export function artifactLabel(artifact: Artifact): string {
  return isCommit(artifact) ? "Commit:" : "Artifact:";
}

/** Formats an OCI artifact as `sha256:… (main@sha1:0123abc, https://…)`, and a commit as `0123abc… (main, https://…)`. */
export function describeArtifact({ digest, revision, source }: Artifact): string {
  const notes = [isCommit({ digest }) ? revision?.replace(/@?sha\d+:\w+$/, "") : revision, source].filter(Boolean);
  return notes.length === 0 ? digest : `${digest} (${notes.join(", ")})`;
}

/** Names an artifact or commit in a list. */
export function shortArtifact({ digest, revision = digest }: Artifact): string {
  return isCommit({ digest }) ? `commit ${digest.slice(0, 12)}` : revision;
}

/**
 * Parses `--digest` or `--commit`, and returns the digest or the start of the commit's ID. A digest may be
 * `REPOSITORY@DIGEST`, as flux prints it. An empty value is an error, so that an unset shell variable does not match everything.
 */
export function parseWanted(options: ReadonlyMap<string, string>): string | undefined {
  const parse = (name: string, pattern: RegExp, expected: string): string | undefined => {
    const text = options.get(name);
    const value = pattern.exec(text?.trim() ?? "")?.[1];
    if (text === undefined || value !== undefined) return value?.toLowerCase();
    const message = `--${name}="${text}": not a ${name}; expected ${expected} hexadecimal digits`;
    throw new KeelsonError("InvalidFlag", message, { object: `--${name}` });
  };
  const digest = parse("digest", /(?:^|@)(sha256:[0-9a-f]{64})$/, "sha256: and 64");
  const commit = parse("commit", /^([0-9a-f]{7,64})$/i, "7 to 64");
  if (digest === undefined || commit === undefined) return digest ?? commit;
  throw new KeelsonError("InvalidFlag", "--commit and --digest are both given: use one of them", {
    object: "--commit",
  });
}

/** Whether this is the result of {@link parseWanted}. An OCI artifact names its commit at the end of its revision. */
function isWanted({ digest, revision = "" }: Artifact, wanted: string): boolean {
  if (!isCommit({ digest: wanted })) return digest === wanted;
  return (isCommit({ digest }) ? digest : revision.replace(/.*[:/]/, "")).startsWith(wanted);
}

/** Explains why the wanted artifact or commit is not applied. Returns undefined if it is applied, or if none is wanted. */
export function lackOfArtifact(report: StatusReport, wanted: string | undefined): string | undefined {
  if (wanted === undefined) return undefined;
  const { artifact, path, problems } = report;
  if (artifact !== undefined && isWanted(artifact, wanted)) return rejectionOf(report, wanted);
  const error = problems.find(({ file }) => file === "")?.message;
  const noun = isCommit(artifact ?? { digest: wanted }) ? "commit" : "artifact";
  const active =
    artifact === undefined ? `no ${noun} of ${path} is active` : `the active ${noun} is ${artifact.digest}`;
  return error === undefined ? active : `${active}: ${error}`;
}

/**
 * Returns why Keelson rejected the wanted artifact or commit, or undefined if it did not. If the reason is a rollback of
 * one add-on, the rejection ends when that add-on is no longer pinned to the earlier revision.
 */
export function rejectionOf(report: StatusReport | undefined, wanted: string | undefined): string | undefined {
  if (report === undefined || wanted === undefined) return undefined;
  const { artifact, pins, rejectedArtifacts } = report;
  const isCovered = (addon: string | undefined): boolean =>
    addon === undefined || pins?.some((pin) => pin.addon === addon) === true;
  return rejectedArtifacts?.find(
    ({ digest, addon }) => isWanted(digest === artifact?.digest ? artifact : { digest }, wanted) && isCovered(addon),
  )?.reason;
}

/**
 * Returns why Keelson rejects the artifact that the OCI tag points to, for example because it is unsigned. Nothing from
 * that artifact is applied, so every add-on is out of date, even if the add-on's own status shows no error.
 */
export function rejectionOfSource({ problems, rejectedArtifacts = [] }: StatusReport): string | undefined {
  return rejectedArtifacts.find(({ reason }) =>
    problems.some(({ file, message }) => file === "" && message.includes(reason)),
  )?.reason;
}

/**
 * For `--digest` and `--commit`: treats the status as in sync if its only error is that the daemon could not check the OCI tag for a
 * newer artifact. The user waits for one specific artifact, and the failed check does not affect the artifact in use.
 */
export function despiteFailedCheck(report: StatusReport, digest: string | undefined): StatusReport {
  return digest !== undefined && report.onlyCheckFails === true ? { ...report, asDeclared: true } : report;
}
