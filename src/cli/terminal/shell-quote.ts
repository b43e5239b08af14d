export { shellQuote } from "../../log/index.ts";
