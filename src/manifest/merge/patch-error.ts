import { KeelsonError } from "../../errors/index.ts";
import { type FieldPath, formatPath } from "../../object/index.ts";

/** An invalid patch. `causes[0].field` is the place in the patch, in the form that `lineOf` takes. */
export function patchError(at: FieldPath, message: string): KeelsonError {
  const field = formatPath(at);
  return new KeelsonError("InvalidManifest", field === "" ? message : `${field}: ${message}`, {
    causes: [{ field, message }],
  });
}
