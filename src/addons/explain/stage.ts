/** Why a version is active, as the single word that the status shows. */
export type Stage =
  | "control-error"
  | "pinned"
  | "lagging"
  | "failed"
  | "rolled-back"
  | "taking-over"
  | "waiting"
  | "paused"
  | "rendering"
  | "hooks"
  | "orphaning"
  | "unmanaged"
  | "current";
