import { fileURLToPath } from "node:url";
import { defineConfig, type UserConfig } from "vite";
import { mockApi } from "./mock/plugin.ts";

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

// Inline nothing, because the daemon's content security policy forbids inline scripts, inline styles and data URLs.
const config: UserConfig = defineConfig({
  root: here("."),
  publicDir: here("./public"),
  plugins: [mockApi()],
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: here("../dist/ui"),
    emptyOutDir: true,
    assetsInlineLimit: 0,
    modulePreload: false,
    target: "es2022",
    reportCompressedSize: false,
  },
});

export default config;
