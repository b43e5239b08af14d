import type { StatusReport } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";

/** Formats an OCI artifact as `sha256:… (main@sha1:0123abc, https://…)`. */
export function describeArtifact({ digest, revision, source }: NonNullable<StatusReport["artifact"]>): string {
  const notes = [revision, source].filter((each) => each !== undefined);
  return notes.length === 0 ? digest : `${digest} (${notes.join(", ")})`;
}

/**
 * Parses `--digest`: a bare digest, or `REPOSITORY@DIGEST` as flux prints it. An empty value is an error, so that an unset
 * shell variable does not match every artifact.
 */
export function parseDigest(text: string | undefined): string | undefined {
  const digest = /(?:^|@)(sha256:[0-9a-f]{64})$/.exec(text?.trim() ?? "")?.[1];
  if (text === undefined || digest !== undefined) return digest;
  const message = `--digest="${text}": not a digest; expected sha256: and 64 hexadecimal digits`;
  throw new KeelsonError("InvalidFlag", message, { object: "--digest" });
}

/**
 * Explains why the OCI artifact with this digest is not applied. Returns undefined if the status shows that the artifact is
 * applied, or if `digest` is undefined.
 */
export function lackOfArtifact(report: StatusReport, digest: string | undefined): string | undefined {
  if (digest === undefined) return undefined;
  const { artifact, path, problems } = report;
  if (artifact?.digest === digest) return rejectionOf(report, digest);
  const error = problems.find(({ file }) => file === "")?.message;
  const active =
    artifact === undefined ? `no artifact of ${path} is active` : `the active artifact is ${artifact.digest}`;
  return error === undefined ? active : `${active}: ${error}`;
}

/**
 * Returns why Keelson rejected the OCI artifact with this digest, or undefined if it did not. If the reason is a rollback of
 * one add-on, the rejection ends when that add-on is no longer pinned to the earlier revision.
 */
export function rejectionOf(report: StatusReport | undefined, digest: string | undefined): string | undefined {
  const isCovered = (addon: string | undefined): boolean =>
    addon === undefined || report?.pins?.some((pin) => pin.addon === addon) === true;
  return report?.rejectedArtifacts?.find((each) => each.digest === digest && isCovered(each.addon))?.reason;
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
 * For `wait --digest`: treats the status as in sync if its only error is that the daemon could not check the OCI tag for a
 * newer artifact. The user waits for one specific artifact, and the failed check does not affect the artifact in use.
 */
export function despiteFailedCheck(report: StatusReport, digest: string | undefined): StatusReport {
  return digest !== undefined && report.onlyCheckFails === true ? { ...report, asDeclared: true } : report;
}
