import { addonOf, type ManifestObject } from "../../../kubernetes/manifest/index.ts";

/** The warnings of a manifest that are no problems, each with its place. Pure. */
export function manifestAdvice(manifest: ManifestObject): readonly { addon: string; advice: string }[] {
  const { kind, name, origin, warnings } = manifest;
  return warnings.flatMap(({ message, line, isAdvice }) =>
    isAdvice ? { addon: addonOf(manifest), advice: `${kind} ${name} (${origin.file}:${line}): ${message}` } : [],
  );
}
