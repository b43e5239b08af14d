import { fieldOf, type KubeObject } from "../../../object/index.ts";
import { parseMaxUnavailable } from "../api/index.ts";
import { type AdmissionVerdict, ALLOWED } from "./review.ts";

/** Validates a SriovNetworkPoolConfig. Pure. */
export function reviewPool({ spec }: KubeObject): AdmissionVerdict {
  const maxUnavailable = fieldOf(spec, "maxUnavailable");
  const offload = fieldOf(fieldOf(spec, "ovsHardwareOffloadConfig"), "name");
  const isPool = maxUnavailable !== undefined || fieldOf(spec, "nodeSelector") !== undefined;
  if (isPool && offload !== undefined && offload !== "") {
    return {
      kind: "denied",
      reason: "ovsHardwareOffloadConfig cannot be combined with maxUnavailable or nodeSelector: make two pools",
    };
  }
  const limit = parseMaxUnavailable(maxUnavailable);
  return limit.kind === "malformed" ? { kind: "denied", reason: limit.reason } : ALLOWED;
}
