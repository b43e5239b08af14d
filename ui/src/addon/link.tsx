import type { JSX } from "preact";
import { Fragment } from "preact";
import { oneLine } from "../format.ts";
import { hrefOf } from "../router.ts";

/** A link to an add-on's page. */
export function AddonLink(props: { readonly name: string; readonly class?: string }): JSX.Element {
  return (
    <a class={props.class} href={hrefOf("addon", { name: props.name })}>
      {oneLine(props.name, 160)}
    </a>
  );
}

/** A comma-separated list of add-on links. */
export function AddonLinks({ names }: { readonly names: readonly string[] }): JSX.Element {
  return (
    <>
      {names.map((name, at) => (
        <Fragment key={name}>
          {at > 0 && ", "}
          <AddonLink name={name} />
        </Fragment>
      ))}
    </>
  );
}
