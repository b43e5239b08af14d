/**
 * Checks an upgrade with dry runs before any of it is applied, and judges the dry runs of a plan by the same rules.
 *
 * `decide/check.ts` says which versions are checked, and `cures.ts` which rejections another change may end.
 */
export { Checks, type StepJudge } from "./checks.ts";
