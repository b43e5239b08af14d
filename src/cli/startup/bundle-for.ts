/**
 * The bundle that runs a command line. V8 keeps a bundle's whole text in memory, so long-running commands have smaller ones
 * (tools/build.mjs): `operator.cjs` lacks the other commands, and `daemon.cjs` also lacks the SR-IOV controllers.
 */
export function bundleFor(args: readonly string[], environment: Readonly<Record<string, string | undefined>>): string {
  if (args[0] === "sriov-webhook") return "operator.cjs";
  if (args[0] !== "run") return "program.cjs";
  // A false match is harmless: the larger bundle only uses more memory.
  return /sriov/i.test([...args, environment.KEELSON_CONTROLLERS].join(" ")) ? "operator.cjs" : "daemon.cjs";
}
