/** The colour theme. `system` follows the operating system's setting. */
export type Theme = "system" | "light" | "dark";

const KEY = "keelson-theme";

/** The theme that the user last chose. */
export function storedTheme(): Theme {
  const text = localStorage.getItem(KEY);
  return text === "light" || text === "dark" ? text : "system";
}

/** Applies a theme and stores the choice in the browser. */
export function applyTheme(theme: Theme): void {
  if (theme === "system") {
    delete document.documentElement.dataset.theme;
    localStorage.removeItem(KEY);
  } else {
    document.documentElement.dataset.theme = theme;
    localStorage.setItem(KEY, theme);
  }
}
