/**
 * Builds the name under which a source is saved in the state. The name includes the default namespace, so changing that
 * namespace counts as switching to another source.
 */
export function sourceNameOf(source: string, defaultNamespace: string): string {
  return `${source} (${defaultNamespace})`;
}

/** The inverse of {@link sourceNameOf}. Returns an empty object if the saved state has no source name. */
export function parseSourceName(name = ""): { readonly source?: string; readonly namespace?: string } {
  const [, source, namespace] = /^(.*) \(([^()]*)\)$/s.exec(name) ?? [];
  return source === undefined || namespace === undefined ? {} : { source, namespace };
}
