import type { Source } from "../source.ts";
import type { ArtifactSourceOptions } from "./artifact-source.ts";

/**
 * Creates a source for an OCI artifact. Imports the code for registries, signatures and archives dynamically, so that it is
 * loaded only if needed.
 */
export function openArtifact(options: ArtifactSourceOptions): Source {
  const opened = import("./artifact-source.ts").then(({ ArtifactSource }) => new ArtifactSource(options));
  return {
    load: async (signal) => (await opened).load(signal),
    scanNow: async (signal) => (await opened).scanNow(signal),
    watch: async (listener, signal) => (await opened).watch(listener, signal),
    rescan: () => void opened.then((source) => source.rescan()),
    select: (environments) => void opened.then((source) => source.select(environments)),
  };
}
