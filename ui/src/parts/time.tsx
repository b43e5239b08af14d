import type { JSX } from "preact";
import { ago, fullTime } from "../format.ts";
import { useStore } from "../store.ts";

/** A relative time, with the full time as a tooltip. */
export function Ago({ at }: { readonly at: string }): JSX.Element {
  const { now } = useStore();
  return (
    <time dateTime={at} title={fullTime(at)}>
      {ago(at, now.value)}
    </time>
  );
}
