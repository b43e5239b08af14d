import type { ComponentChildren, JSX } from "preact";

/** Lets a wide table scroll sideways, also by keyboard. */
export function Scroller({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls has to be reachable by keyboard
    <div class="scroll-x" tabIndex={0}>
      {children}
    </div>
  );
}
