/**
 * # manifest: text to desired objects
 *
 * Reads manifests as kubectl reads them, and brings each object into the form that is applied.
 *
 * Invariants: a broken document breaks only itself; every object and every problem names its file and line; no file text
 * or tree is kept.
 *
 * It does not know what labels mean, which objects are duplicates (that needs the namespace of the context and the
 * scope of kinds), or what happens to objects that left.
 */

export { flatten } from "./flatten.ts";
export { withLiveIgnoredFields } from "./ignored-fields.ts";
export { imagesOf, versionOfObjects } from "./images.ts";
export { Interner } from "./interner.ts";
export { describeLfsPointer } from "./lfs-pointer.ts";
export { type LoadedText, loadDocument, loadText, MAX_FILE_BYTES } from "./load-text.ts";
export { DocumentLines, lineOf } from "./locate.ts";
export { createPatch, manualPatch, type PatchedField, patchedFields, strategicMerge } from "./merge/index.ts";
export type { Finding, Normalised } from "./normalise.ts";
export { addonOf, addonOfFile, inPackage, namespaceOf, treeOf, withPackage } from "./package-object.ts";
export { buildProblem, contentDigest } from "./problem.ts";
export { readValues } from "./read-values.ts";
export type {
  Artifact,
  ContentChange,
  DocumentName,
  FileWarning,
  IgnoredFile,
  ManifestIdentity,
  ManifestObject,
  ManifestSnapshot,
  ObjectWarning,
  Origin,
  OverriddenField,
  PackageRef,
  Problem,
  SnapshotState,
  SourceFile,
} from "./snapshot.ts";
export type { Document } from "./yaml/document.ts";
export { lineAt } from "./yaml/document.ts";
export { readDocuments } from "./yaml/documents.ts";
