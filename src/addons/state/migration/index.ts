/**
 * # migration: the stores of earlier releases
 *
 * `importState` reads them as a state, and writes nothing. `convert` stores that state, and
 * `finishConversion` deletes their stores. Both can be killed at any point. Nothing else reads their formats, and the readers
 * are loaded on demand. `records` converts the record of a render in the current store, and `earlier-renders.ts` compares it with
 * the present files.
 */
export { type ConversionPorts, convert, finishConversion } from "./convert.ts";
export {
  formerReadingsOf,
  hasFormerValues,
  hasUnknownSecrets,
  isMadeFrom,
  type KnownInput,
  lacksDigests,
  recordsField,
} from "./earlier-renders.ts";
export { forEarlierLeaders } from "./earlier-watches.ts";
export { type FormerState, importFormer, readFormer } from "./former-home.ts";
export { importState } from "./import-state.ts";
export type { Imported, ImportOptions } from "./import-terms.ts";
export { savedStateOf, sourceNameIn } from "./older-saved-state.ts";
