import type { ManifestSnapshot } from "../../manifest/index.ts";
import { DESCRIPTOR_FILE } from "../directory/file-rules.ts";
import { type Descriptor, type DescriptorError, parseDescriptor, releaseNameOf } from "./descriptor.ts";

interface Found {
  readonly folder: string;
  /** Absent if the package is invalid. */
  readonly descriptor?: Descriptor;
}

/** The error of a chart package whose release another package names too. Both would take that release over. */
export function releaseConflict(
  found: Found,
  all: readonly Found[],
  { nested }: ManifestSnapshot,
): DescriptorError | undefined {
  const release = keyOf(found);
  const twin = release && all.find((other) => other !== found && keyOf(other) === release);
  if (!twin) return undefined;
  const written = parseDescriptor(nested?.get(`${found.folder}/${DESCRIPTOR_FILE}`)?.bytes ?? "");
  const field = found.descriptor?.spec.releaseName === undefined ? ["metadata", "name"] : ["spec", "releaseName"];
  return {
    line: written.kind === "valid" ? written.lineOf(field) : 1,
    message: `the package in ${twin.folder}/ also has the release ${release}: change the release name or the namespace of one of them`,
  };
}

function keyOf({ descriptor }: Found): string | undefined {
  if (descriptor?.spec.chart === undefined || descriptor.spec.mode === "Unmanaged") return undefined;
  return `${descriptor.metadata.namespace}/${releaseNameOf(descriptor)}`;
}
