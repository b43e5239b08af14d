import type { JSX } from "preact";
import { oneLine } from "../format.ts";

/** A source location such as `dns/coredns.yaml:12`. The line number is omitted if it is 0. */
export function Place({ file, line = 0 }: { readonly file: string; readonly line?: number | undefined }): JSX.Element {
  return (
    <code class="place">
      {oneLine(file, 200)}
      {line > 0 && `:${line}`}
    </code>
  );
}
