import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { Icon } from "../parts/icon.tsx";
import { useStore } from "../store.ts";

/** A modal dialog. The browser traps and restores the focus, and closes it on Escape. */
export function Dialog({
  title,
  children,
}: {
  readonly title: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  const { dialog, cluster } = useStore();
  const element = useRef<HTMLDialogElement>(null);
  const isGone = useRef(false);
  useEffect(() => {
    const open = element.current;
    if (open !== null && !open.open) open.showModal();
    return () => {
      // Ignore this dialog's close event from now on, so that it does not close a dialog that has replaced this one.
      isGone.current = true;
      open?.close();
    };
  }, []);
  const close = (): void => {
    if (!isGone.current) dialog.value = undefined;
  };
  return (
    <dialog ref={element} class="dialog" aria-labelledby="dialog-title" onClose={close}>
      <header class="dialog-head">
        <div>
          <h2 id="dialog-title">{title}</h2>
          {cluster.value !== undefined && <p class="muted">{cluster.value.title}</p>}
        </div>
        <button type="button" class="icon-button" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </dialog>
  );
}
