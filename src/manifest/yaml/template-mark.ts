/** A leftover template placeholder. */
export interface TemplateMark {
  readonly text: string;
  readonly index: number;
}

const NAME = /__[A-Z][A-Z0-9_]*__/;

/** Finds the first unrendered placeholder: `{{ … }}` on one line, or a name between double underscores. */
export function findTemplateMark(text: string): TemplateMark | undefined {
  const name = NAME.exec(text);
  const braces = findBraces(text, name?.index ?? text.length);
  return braces ?? (name === null ? undefined : { text: name[0], index: name.index });
}

/**
 * Finds the first `{{ … }}` that starts before `end`. Does not use a regular expression, which would rescan the line for
 * every unclosed `{{`.
 */
function findBraces(text: string, end: number): TemplateMark | undefined {
  for (let open = text.indexOf("{{"); open >= 0 && open < end; ) {
    const lineEnd = text.indexOf("\n", open);
    const line = text.slice(open, lineEnd < 0 ? text.length : lineEnd);
    const close = line.indexOf("}}", 2);
    if (close >= 0) return { text: line.slice(0, close + 2), index: open };
    if (lineEnd < 0) return undefined;
    open = text.indexOf("{{", lineEnd);
  }
  return undefined;
}
