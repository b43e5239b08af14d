import { render } from "preact";
import { Api } from "./api/client.ts";
import { App } from "./app.tsx";
import { Store, StoreContext } from "./store.ts";
import { applyTheme, storedTheme } from "./theme.ts";

applyTheme(storedTheme());
takeToken();
const root = document.getElementById("app");
if (root !== null) {
  const store = new Store(new Api());
  store.start();
  render(
    <StoreContext.Provider value={store}>
      <App />
    </StoreContext.Provider>,
    root,
  );
}

/**
 * Stores the token that `keelson dashboard` passes in the URL fragment, and removes it from the URL before rendering.
 * Browsers never send the fragment to a server.
 */
function takeToken(): void {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token === null) return;
  new Api().setToken(token);
  history.replaceState(null, "", `${location.pathname}${location.search}#/`);
}
