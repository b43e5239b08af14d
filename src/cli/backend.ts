import { durationMs, KUBECTL_FLAGS, loadSettings, SETTINGS } from "../config/index.ts";
import type { Backend } from "./host.ts";
import * as operations from "./operations.ts";

/** Settings and operations. Imported on demand, because loading them takes longer than running `--help` or `version`. */
export const BACKEND: Backend = {
  operations,
  settings: SETTINGS,
  kubectlFlags: KUBECTL_FLAGS,
  loadSettings,
  durationMs,
};
