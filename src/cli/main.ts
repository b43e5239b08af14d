import { fileURLToPath } from "node:url";
import { launch } from "./launch.ts";

await launch((bundle) => fileURLToPath(new URL(bundle, import.meta.url)));
