import type { JSX } from "preact";
import { Fragment } from "preact";
import { oneLine } from "../format.ts";

/** A field path. A long one wraps between its segments instead of inside them. */
export function Path({ path }: { readonly path: string }): JSX.Element {
  const steps = oneLine(path, 300).split(/(?=[.[])/);
  return (
    <code class="path">
      {steps.map((step, index) => (
        <Fragment key={index}>
          {index > 0 && <wbr />}
          {step}
        </Fragment>
      ))}
    </code>
  );
}
