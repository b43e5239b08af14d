/**
 * Caches the results of a pure function of a text. Callers share each result, and must not change it. The cache is emptied
 * when its texts exceed `maxCharacters`, which bounds its memory.
 */
export function memoizeByText<T>(compute: (text: string) => T, maxCharacters: number): (text: string) => T {
  const results = new Map<string, T>();
  let characters = 0;
  return (text) => {
    const known = results.get(text);
    if (known !== undefined || results.has(text)) return known as T;
    const result = compute(text);
    if (text.length > maxCharacters) return result;
    if (characters + text.length > maxCharacters) {
      results.clear();
      characters = 0;
    }
    results.set(text, result);
    characters += text.length;
    return result;
  };
}
