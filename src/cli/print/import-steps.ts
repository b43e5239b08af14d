import { shellQuote } from "../terminal/shell-quote.ts";

/** An instruction, and its commands. A step without commands is not printed. */
export type Step = readonly [text: string, commands: readonly string[]];

/** The steps that concern one other manager. Users paste every command, so each must be safe in its place. */
export interface ManagerSteps {
  /** Before Keelson applies. */
  readonly stop: readonly Step[];
  /** After Keelson has applied. */
  readonly cleanUp: readonly Step[];
}

/** The arguments of kubectl that name an object. */
export function named({ name, namespace }: { readonly name: string; readonly namespace: string }): string {
  return `${shellQuote(name)} -n ${shellQuote(namespace)}`;
}
