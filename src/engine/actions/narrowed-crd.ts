import { fieldOf, formatPath, isJsonObject, type KubeObject } from "../../object/index.ts";
import { versionsOf } from "./migrate-storage.ts";
import { removedFields, rootSchema } from "./schema-loss.ts";

/** Describes each version and field that the live CRD serves but the desired CRD (`wanted`) does not. Pure. */
export function removedFromCrd(live: KubeObject, wanted: KubeObject): readonly string[] {
  const schemaOf = (version: unknown) => rootSchema(fieldOf(fieldOf(version, "schema"), "openAPIV3Schema"));
  return versionsOf(live)
    .filter(({ served }) => served === true)
    .flatMap((version) => {
      const next = versionsOf(wanted).find(({ name, served }) => name === version.name && served === true);
      if (!isJsonObject(next)) return [`version ${version.name}`];
      const fields = removedFields({ from: schemaOf(version), to: schemaOf(next) });
      return fields.map((path) => `${formatPath(path)} of ${version.name}`);
    });
}
