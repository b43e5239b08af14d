// Substitutes Flux's variables in one text. Pure.
import { KeelsonError } from "../../../base/errors/index.ts";
import { applyOperator, boundedTexts } from "./operators.ts";
import { expressionAt, isDefault, type Part, parseVariables } from "./syntax.ts";

const OUTER_BREAKS = /^[\r\n]+|(?<![\r\n])[\r\n]+$/g;

/** The values of variables, by name. */
export type Variables = Readonly<Record<string, string>>;

/** How a substitution treats what it cannot resolve. */
export interface SubstituteOptions {
  /** Is called for each variable that has neither a value nor a default. Unless it throws, the expression stays as it is. */
  readonly onUndefined?: (name: string) => void;
  /** Take a `${` that starts no valid expression as text. */
  readonly isLenient?: boolean;
  /** A value keeps its inner line breaks. */
  readonly keepsLines?: boolean;
  /** Only these variables are replaced or escaped. All other text stays as it is, also `$$` and `${NAME:=text}`. */
  readonly only?: readonly string[];
}

/**
 * Replaces the variables in a text as Flux does: `${NAME}` with all its operators, and `$$` by `$`. As in Flux, a value loses
 * its line breaks, and is not searched for variables.
 *
 * @throws KeelsonError `InvalidTemplate` for a syntax error, and by default for a variable that is not defined;
 * `LimitExceeded` if the result is too long
 */
export function substituteText(
  text: string,
  variables: Variables,
  { onUndefined = reject, isLenient, keepsLines = false, only }: SubstituteOptions = {},
): string {
  const evaluate = (part: Part): string | undefined => {
    if (typeof part === "string") return part;
    const { name, operator } = part;
    const operands = boundedTexts(part.operands, evaluate);
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
    if (value === undefined && !isDefault(operator)) return void onUndefined(name);
    if (!operands.every((each) => each !== undefined)) return undefined;
    return applyOperator(operator, (value ?? "").replace(keepsLines ? OUTER_BREAKS : /\r?\n/g, ""), operands);
  };
  if (!text.includes("$")) return text;
  const parts = only === undefined ? parseVariables(text, isLenient) : partsWithOnly(text, only);
  return boundedTexts(parts, (part) => (typeof part === "string" ? part : (evaluate(part) ?? part.text))).join("");
}

function partsWithOnly(text: string, names: readonly string[]): readonly Part[] {
  const parts: Part[] = [];
  let end = 0;
  for (const { 0: start, index } of text.matchAll(/\$?\$\{/g)) {
    const isEscaped = start.length === 3;
    const expression = index < end ? undefined : expressionAt(text, index + Number(isEscaped));
    if (expression === undefined || !names.includes(expression.name)) continue;
    parts.push(text.slice(end, index), isEscaped ? expression.text : expression);
    end = index + Number(isEscaped) + expression.text.length;
  }
  return [...parts, text.slice(end)];
}

function reject(name: string): never {
  throw new KeelsonError("InvalidTemplate", `the variable ${name} is not defined`);
}
