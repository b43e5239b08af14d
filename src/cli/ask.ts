import type { CommandOption, Invocation } from "./command.ts";

/** `--yes`, of every command that asks on a terminal. */
export const YES_OPTION: CommandOption = { name: "yes", short: "y", help: "do not ask for confirmation" };

/** Whether somebody sits there who can be asked: a script has said what it wants by calling. */
export function isInteractive({ host, options }: Pick<Invocation, "host" | "options">): boolean {
  return host.ask !== undefined && !options.has("yes") && (options.get("output") ?? "table") === "table";
}

/** Asks for a yes; anything else is a no. Where nobody can be asked, the answer is yes. */
export async function isAgreed(question: string, invocation: Pick<Invocation, "host" | "options">): Promise<boolean> {
  const { host } = invocation;
  if (host.ask === undefined || !isInteractive(invocation)) return true;
  host.progress.clear();
  if (/^y(es)?$/i.test((await host.ask(`\n${question} [y/N] `)).trim())) return true;
  host.stderr.write("Nothing was changed.\n");
  return false;
}
