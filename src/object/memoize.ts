/**
 * Caches the results of a pure function that takes a string. Callers share each result, and must not change it. To bound
 * memory use, the cache is emptied when the total length of its keys exceeds `maxCharacters`.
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
