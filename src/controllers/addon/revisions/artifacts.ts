import type { Artifact } from "../../../manifest/index.ts";
import type { Decided } from "../versions/desired.ts";
import { digestsOf } from "../versions/digests.ts";
import type { AddonRecords } from "../versions/records.ts";

/** An OCI artifact that the configured tag points to, but that will not be fully applied without a user's action. */
export interface RejectedArtifact {
  readonly digest: string;
  readonly reason: string;
  /** The add-on that was rolled back. Absent if the whole artifact is rejected. */
  readonly addon?: string;
}

/** The artifact that the desired objects came from: the active revision's artifact if there is one, otherwise the source's. */
export function activeArtifact(decided: Decided | undefined): Artifact | undefined {
  const version = decided?.decisions.of().version;
  if (version?.kind === "unknown") return undefined;
  return version?.kind === "revision" ? version.revision.artifact : decided?.directory.snapshot.artifact;
}

/** Builds the status fields that report the active and the rejected OCI artifacts. Pure. */
export function artifactReport(
  decided: Decided | undefined,
  pins: AddonRecords["pins"],
): { readonly artifact?: Artifact; readonly rejectedArtifacts?: readonly RejectedArtifact[] } {
  const artifact = activeArtifact(decided);
  const rejectedArtifacts = decided === undefined ? [] : rejections(decided, pins);
  return { ...(artifact && { artifact }), ...(rejectedArtifacts.length > 0 && { rejectedArtifacts }) };
}

function rejections({ directory, moves }: Decided, pins: AddonRecords["pins"]): readonly RejectedArtifact[] {
  const { artifact, failure } = directory.snapshot;
  const invalid = failure?.rejected === undefined ? [] : [{ digest: failure.rejected, reason: failure.message }];
  if (artifact === undefined) return invalid;
  // Report an automatic rollback only if the current artifact caused it. An earlier artifact's rollback can still be active,
  // because a rollback lasts until the add-on's next version is ready.
  const isOfThisArtifact = (addon: string, rejected: readonly string[]): boolean => {
    const { input, rendered, waitsFor } = directory.packages.find(({ name }) => name === addon) ?? {};
    return input === rendered
      ? rejected.includes(digestsOf(addon, directory, moves)?.input ?? "")
      : waitsFor === "rejected";
  };
  const rolledBack = [...pins]
    .filter(([addon, { pin }]) => pin.rejected === undefined || isOfThisArtifact(addon, pin.rejected))
    .map(([addon, { pin }]) => ({
      digest: artifact.digest,
      reason: `${addon || "the set"} was rolled back to revision ${pin.revision}${pin.reason ? `: ${pin.reason}` : ""}`,
      ...(addon !== "" && { addon }),
    }));
  return [...invalid, ...rolledBack];
}
