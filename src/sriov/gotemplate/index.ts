/**
 * # gotemplate: Go's text/template
 *
 * Lexer, parser and evaluator of Go's template language, with the functions that Kubernetes manifests use: Go's own,
 * sprig's, `toYaml`, `include`, `getOr` and `isSet`. Templates render to the same text as in Go, and fail with the same
 * error text and position. A differential test checks this against Go (tools/gotemplate-oracle).
 *
 * Invariants: it is pure (no files, clock, environment or randomness). A parsed template is immutable, and even `set`
 * and `merge` never change the caller's data. Strings are treated as bytes wherever that makes a difference in Go.
 *
 * Differences from Go: `keys` and `values` return their results in key order instead of random order. Recursion fails
 * with Go's error, but at one or two thousand levels instead of 100,000. An address (`%p`) is a constant. A slice that
 * grew by `append` cannot be re-sliced beyond its length. There is no partial output on error.
 *
 * These functions fail when called, because the same files must render to the same objects everywhere: `env`
 * `expandenv` (environment); `getHostByName` (network); `now` `ago` `date` `dateInZone` `dateModify` `htmlDate`
 * `htmlDateInZone` `toDate` `mustToDate` `mustDateModify` `unixEpoch` and their spellings with underscores (clock and
 * time zone); `randAlpha` `randAlphaNum` `randAscii` `randBytes` `randInt` `randNumeric` `shuffle` `uuidv4`
 * (randomness); `bcrypt` `htpasswd` `derivePassword` `encryptAES` `decryptAES` `buildCustomCert` and all of `gen…`
 * (secrets); `urlParse` and `urlJoin` (not implemented).
 *
 * This module is frozen except for bug fixes: Helm itself renders charts (docs/adr/0007-go-templates.md).
 *
 * It does not read files, know Kubernetes, or parse YAML. A caller can add `fromYaml` with the dialect that it needs.
 */

export type { TemplateData } from "./data.ts";
export type { MissingKey } from "./exec/state.ts";
export type { GoType } from "./go/values.ts";
export { type ExtraFunction, type ParseOptions, parseTemplate, type Template } from "./template.ts";
