import { MAX_FILE_BYTES } from "../../manifest/index.ts";
import { FileError, type FileSystem } from "../directory/file-system.ts";
import { encryptedSpec } from "../sops/ciphertext.ts";
import { needsPrograms, parseDescriptor } from "./descriptor.ts";

/** Whether the descriptor's package needs Helm or kustomize. Undefined if the file is not a valid descriptor. */
export function packageNeedsPrograms(fileSystem: FileSystem, descriptor: string): boolean | undefined {
  try {
    const { bytes } = fileSystem.read(descriptor, MAX_FILE_BYTES);
    // For an encrypted descriptor, decide by the field names, which SOPS leaves readable.
    const fields = encryptedSpec(bytes);
    if (fields !== undefined)
      return ["chart", "kustomize", "patches", "images", "substitute", "substituteFrom"].some((name) => name in fields);
    const parsed = parseDescriptor(bytes);
    return parsed.kind === "valid" ? needsPrograms(parsed.descriptor) : undefined;
  } catch (error) {
    // Ignore the error here. It is reported when the descriptor is loaded.
    if (error instanceof FileError) return undefined;
    throw error;
  }
}
