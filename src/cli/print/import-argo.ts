import type { ImportReport } from "../../operations/index.ts";
import type { ManagerSteps } from "./import-steps.ts";

/** The steps that hand Argo CD's Applications over. */
export function argoSteps(_report: ImportReport): ManagerSteps {
  return { stop: [], cleanUp: [] };
}
