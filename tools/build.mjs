// Bundles the program into dist/. Nothing there needs node_modules.
//   keelson.js        the entry: prints the version, or loads one of the next three (src/commands/cli/startup/bundle-for.ts)
//   program.cjs       every command
//   operator.cjs      only `run` and `sriov-webhook`
//   daemon.cjs        only `run`, without the SR-IOV controllers
//   other .cjs files  code that the three bundles above load on demand (see APART below)
//   library.js        the library that other programs import
//   ui/               the dashboard
//   third-party.json  the bundled npm packages and their licences
// The .cjs files are CommonJS because V8 can cache its compiled code between runs.
//   node tools/build.mjs [--metafile]
import { copyFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { buildPages } from "./build-pages.mjs";
import { thirdParty } from "./third-party.mjs";

// Limits that catch an unexpectedly large dependency. The daemon's bundle stays in memory, so its limit is the tightest.
const MAX_KIB = { "daemon.cjs": 2000, other: 3250 };

/**
 * Modules that are bundled into separate files if they are loaded with import(). Such a file gets its own copy of the code
 * that it imports, so these modules must share no classes or state with the main bundle.
 */
const APART = {
  "src/apiserver/index.ts": "apiserver.cjs",
  "src/base/metrics/index.ts": "metrics.cjs",
  "src/commands/http/self-signed.ts": "certificate.cjs",
  "src/kubernetes/schema/resource.ts": "schema.cjs",
  "src/kubernetes/client/socks.ts": "socks.cjs",
  "src/addons/source/git/git-remote.ts": "git.cjs",
};

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

// A plugin that puts only the APART modules into separate files. esbuild's own code splitting would create a file for every
// import(). That is unsafe: a running daemon could load such a file after an upgrade has replaced it.
const apart = {
  name: "apart",
  setup({ onResolve }) {
    onResolve({ filter: /^[.].*[.]ts$/ }, ({ kind, path, resolveDir }) => {
      const file = resolve(resolveDir, path);
      const bundle = kind === "dynamic-import" ? APART[relative(root, file)] : undefined;
      // Our modules have no side effects on import, so unused re-exports of an index.ts can be dropped.
      return bundle === undefined ? { path: file, sideEffects: false } : { path: `./${bundle}`, external: true };
    });
  },
};

/** The esbuild options for a CLI bundle. `replaced` maps a module's path to stub code that is bundled instead of it. */
function commandLine(replaced = {}) {
  const replace = {
    name: "replace",
    setup({ onLoad }) {
      for (const [path, contents] of Object.entries(replaced)) {
        statSync(join(root, path)); // Fails the build if the module has moved.
        onLoad({ filter: new RegExp(`/${path}$`) }, () => ({ contents, loader: "ts" }));
      }
    },
  };
  return { ...commonJs, entryPoints: [join(root, "src/commands/cli/start.ts")], plugins: [apart, replace] };
}

const common = {
  bundle: true,
  platform: "node",
  // The arm, ppc64le and s390x images contain Debian's Node.js 24.
  target: "node24",
  // Minify, because minified code parses faster at each start. Stack traces can still name the files and functions of src/:
  // with --enable-source-maps, Node reads the source map.
  minifyWhitespace: true,
  minifySyntax: true,
  minifyIdentifiers: true,
  legalComments: "none",
  metafile: true,
  sourcemap: true,
  sourcesContent: false,
  define: { KEELSON_VERSION: JSON.stringify(version) },
  logLevel: "warning",
};

const modules = {
  format: "esm",
  // CommonJS dependencies call require() for Node's own modules.
  banner: {
    js: 'import{createRequire as __createRequire}from"node:module";const require=__createRequire(import.meta.url);',
  },
};

const commonJs = {
  format: "cjs",
  supported: { "dynamic-import": false },
  define: { ...common.define, "import.meta.url": "__moduleUrl" },
  // The "use strict" directive must come first in the file.
  banner: { js: '"use strict";var __moduleUrl=require("node:url").pathToFileURL(__filename).href;' },
};

const outputs = {
  "keelson.js": { ...modules, entryPoints: [join(root, "src/commands/cli/main.ts")] },
  "program.cjs": commandLine(),
  "operator.cjs": commandLine({
    "src/commands/cli/command-list.ts": `import { runCommand } from "./commands/run.ts";
      import { sriovWebhookCommand } from "./commands/sriov-webhook.ts";
      export const COMMANDS = [runCommand, sriovWebhookCommand];`,
    "src/commands/cli/operations.ts": 'export { run, sriovWebhook } from "../daemon/index.ts";',
  }),
  "daemon.cjs": commandLine({
    "src/commands/cli/command-list.ts":
      'import { runCommand } from "./commands/run.ts"; export const COMMANDS = [runCommand];',
    "src/commands/cli/operations.ts": 'export { run } from "../daemon/run.ts";',
    "src/commands/daemon/sriov.ts": "module.exports = {};",
    "src/commands/dashboard/views/sriov-reader.ts": "module.exports = {};",
  }),
  ...Object.fromEntries(
    Object.entries(APART).map(([path, name]) => [name, { ...commonJs, entryPoints: [join(root, path)] }]),
  ),
  // Keeps identifiers, so that stack traces and error class names are readable in other programs.
  "library.js": { ...modules, entryPoints: [join(root, "src/commands/library/index.ts")], minifyIdentifiers: false },
};
const tooLarge = [];
const wide = [];
const inputs = [];
for (const [name, options] of Object.entries(outputs)) {
  const outfile = join(root, "dist", name);
  const { metafile } = await build({ ...common, ...options, outfile });
  if (process.argv.includes("--metafile")) writeFileSync(`${outfile}.meta.json`, JSON.stringify(metafile));
  inputs.push(...Object.keys(metafile.inputs));
  const bytes = statSync(outfile).size;
  process.stdout.write(`dist/${name}: ${Math.ceil(bytes / 1024)} KiB, version ${version}\n`);
  const limit = MAX_KIB[name] ?? MAX_KIB.other;
  if (bytes > limit * 1024) tooLarge.push(`${name} is larger than ${limit} KiB`);
  // Check for non-ASCII characters: a single wide character makes V8 store the whole source with two bytes per character.
  if (/[^\0-\x7f]/.test(readFileSync(outfile, "utf8"))) wide.push(name);
}
copyFileSync(join(root, "src/apiserver/data/builtin.json"), join(root, "dist/builtin.json"));
const pages = await buildPages(root, join(root, "dist/ui"));
process.stdout.write(`dist/ui: ${Math.ceil(pages.bytes / 1024)} KiB packed\n`);
inputs.push(...pages.inputs);
writeFileSync(join(root, "dist/third-party.json"), thirdParty(root, inputs));
if (tooLarge.length > 0) {
  process.stderr.write(`${tooLarge.join(", ")}: see what came in with --metafile\n`);
  process.exit(1);
}
if (wide.length > 0) {
  process.stderr.write(`${wide.join(", ")}: characters beyond ASCII: write them as \\u escapes\n`);
  process.exit(1);
}
