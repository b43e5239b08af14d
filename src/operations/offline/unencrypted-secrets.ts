import { posix } from "node:path";
import { KeelsonError } from "../../errors/index.ts";
import { documentsOf } from "../../manifest/index.ts";
import { fieldOf } from "../../object/index.ts";
import { type DirectoryFile, pathsAt } from "../../source/index.ts";
import { describeClearSecret, isClearInput } from "../add/clear-secrets.ts";

/**
 * Rejects files that are bound for ConfigMaps and have a Secret in clear text. Leaving such a file out would get its objects pruned.
 *
 * @throws KeelsonError `Refused`, naming each file
 */
export function rejectUnencryptedSecrets(files: readonly DirectoryFile[]): void {
  const found = files.flatMap((file) => {
    const secret = describeClearSecret(file.bytes);
    return [...(secret === undefined ? [] : [`${file.path} has ${secret}`]), ...clearInputsOf(file, files)];
  });
  if (found.length === 0) return;
  const message = `unencrypted Secrets do not belong in ConfigMaps, which the role view can read: ${found.join("; ")}. Encrypt the files with SOPS (docs/reference/delivery.md). Do not just remove them: their Secrets would be pruned`;
  throw new KeelsonError("Refused", message);
}

/** Describes the unencrypted files from which a kustomization generates Secrets. */
function clearInputsOf({ path, bytes }: DirectoryFile, files: readonly DirectoryFile[]): readonly string[] {
  if (!/secretGenerator/i.test(new TextDecoder().decode(bytes))) return [];
  const generators = documentsOf(bytes).flatMap((document) =>
    fieldOf(document, "kind") === "SecretGenerator" ? document : (fieldOf(document, "secretGenerator") ?? []),
  );
  return ["files", "envs", "env"].flatMap((field) =>
    pathsAt(generators, field).flatMap((entry) => {
      const name = posix.join(posix.dirname(path), field === "files" ? entry.slice(entry.indexOf("=") + 1) : entry);
      const input = files.find((file) => file.path === name);
      return input && isClearInput(input.bytes, field !== "files") ? `${name} is read by a secretGenerator` : [];
    }),
  );
}
