// The notices of certificates that expire soon. Such a notice is no problem of its add-on, which may fail and recover meanwhile. Pure.
import { commandLine } from "../explain/index.ts";
import type { StatusReport } from "../status/status-reports.ts";
import type { Notice } from "./notices.ts";

/** Ends the name under which the sent notices of an add-on's certificates are recorded. */
const SUFFIX = " (certificates)";

/** One notice for each add-on with a certificate that expires soon. */
export function expiriesIn({ addons = [], set }: StatusReport): readonly Notice[] {
  return addons.flatMap(({ name, expiring }): Notice | [] => {
    if (expiring === undefined) return [];
    return {
      id: `expiring ${expiring.day}`,
      event: "expiring",
      addon: name,
      cause: `the certificate in ${expiring.object} is valid until ${expiring.day}`,
      command: commandLine({ purpose: "", args: ["refresh", name] }, { set }),
    };
  });
}

/** The name under which a sent notice is recorded. */
export function threadOf({ addon = "", event }: Notice): string {
  return event === "expiring" ? addon + SUFFIX : addon;
}

/** Whether the notices of this name are followed by one that ends them. */
export function hasEnd(thread: string): boolean {
  return !thread.endsWith(SUFFIX);
}
