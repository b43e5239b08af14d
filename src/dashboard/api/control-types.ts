// Pauses and pins, as the API reports them.

/** A pause: Keelson does not revert drift in `target` before the time `until`. */
export interface PauseView {
  readonly target: PauseTargetView;
  readonly until: string;
  readonly by?: string;
  readonly reason?: string;
}

/** One object by its key, or all objects of an add-on or a file. */
export type PauseTargetView =
  | { readonly kind: "addon"; readonly addon: string }
  | { readonly kind: "object"; readonly key: string }
  | { readonly kind: "file"; readonly file: string };

/** A pin: the set or add-on stays at a revision, and changes in the source are not applied. */
export interface PinView {
  /** Absent if the whole set is pinned. */
  readonly addon?: string;
  readonly revision: number;
  readonly since?: string;
  readonly by?: string;
  readonly reason?: string;
  /** The number of objects that differ between the source and the revision; absent if unknown. */
  readonly waiting?: number;
  /** Set if Keelson created this pin by rolling back an unhealthy upgrade. */
  readonly automatic?: true;
}
