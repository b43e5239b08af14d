import { join } from "node:path";
import ts from "typescript";

const root = join(import.meta.dirname, "../..");
const LIBRARY = join(root, "src/library/index.ts");
const OPERATIONS = join(root, "src/cli/operations.ts");

/** One line for each export, member and string value of the library, and for each JSON key of the commands' reports. */
export function typeLines(): readonly string[] {
  const { config } = ts.readConfigFile(join(root, "tsconfig.json"), ts.sys.readFile);
  const program = ts.createProgram(
    [LIBRARY, OPERATIONS],
    ts.convertCompilerOptionsFromJson(config.compilerOptions, root).options,
  );
  const checker = program.getTypeChecker();
  const exportsOf = (path: string): readonly ts.Symbol[] => {
    const file = program.getSourceFile(path);
    const module = file && checker.getSymbolAtLocation(file);
    return module === undefined ? [] : checker.getExportsOfModule(module);
  };
  const library = new Walk(checker, "library");
  for (const symbol of exportsOf(LIBRARY)) {
    library.member(checker.getTypeOfSymbol(symbol), symbol.name);
    library.member(checker.getDeclaredTypeOfSymbol(symbol), symbol.name);
  }
  const json = new Walk(checker, "json");
  for (const symbol of exportsOf(OPERATIONS)) {
    for (const signature of checker.getTypeOfSymbol(symbol).getCallSignatures()) {
      const result = checker.getAwaitedType(signature.getReturnType());
      if (result !== undefined && (result.flags & ts.TypeFlags.StructuredType) !== 0) json.member(result, symbol.name);
    }
  }
  return [...library.lines, ...json.lines];
}

function isOurs(symbol: ts.Symbol): boolean {
  return symbol.declarations?.some((each) => !each.getSourceFile().fileName.includes("/node_modules/")) ?? false;
}

/**
 * Lists the members of a type, recursively. A library type is listed once under its name; JSON keys are listed by their
 * full path.
 */
class Walk {
  readonly lines: Set<string> = new Set();
  readonly #checker: ts.TypeChecker;
  readonly #section: "library" | "json";
  readonly #open: Set<ts.Type> = new Set();
  readonly #named: Set<ts.Symbol> = new Set();

  constructor(checker: ts.TypeChecker, section: "library" | "json") {
    this.#checker = checker;
    this.#section = section;
  }

  member(type: ts.Type, path: string): void {
    this.lines.add(`${this.#section} ${path}`);
    this.#visit(type, path);
  }

  #visit(type: ts.Type, path: string): void {
    const symbol = type.aliasSymbol ?? type.getSymbol();
    const isNamed =
      symbol !== undefined &&
      isOurs(symbol) &&
      (symbol.flags & ts.SymbolFlags.Type) !== 0 &&
      !symbol.name.startsWith("__");
    if (this.#section === "library" && isNamed && type.getConstructSignatures().length === 0) {
      if (this.#named.has(symbol)) return;
      this.#named.add(symbol);
      this.#expand(this.#checker.getDeclaredTypeOfSymbol(symbol), symbol.name);
    } else if (!this.#open.has(type)) {
      // Only JSON types need this cycle detection. Every cycle of library types includes a named type, and the branch above
      // expands each named type only once.
      if (this.#section === "json") this.#open.add(type);
      this.#expand(type, path);
      this.#open.delete(type);
    }
  }

  #expand(type: ts.Type, path: string): void {
    if (type.isStringLiteral() && this.#section === "library") this.lines.add(`library ${path} = "${type.value}"`);
    else if (type.isUnionOrIntersection()) for (const part of type.types) this.#visit(part, path);
    else if (type.flags & ts.TypeFlags.Object) this.#expandObject(type as ts.ObjectType, path);
  }

  #expandObject(type: ts.ObjectType, path: string): void {
    const checker = this.#checker;
    if (type.objectFlags & ts.ObjectFlags.Reference) {
      for (const item of checker.getTypeArguments(type as ts.TypeReference)) this.#visit(item, path);
    }
    for (const property of type.getProperties()) {
      if (isOurs(property) && !/^(#|__)/.test(property.name))
        this.member(checker.getTypeOfSymbol(property), `${path}.${property.name}`);
    }
    const symbol = type.getSymbol();
    if (symbol === undefined || !isOurs(symbol)) return;
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      for (const [at, parameter] of signature.parameters.entries())
        this.#visit(checker.getTypeOfSymbol(parameter), `${path}(${at})`);
      this.#visit(signature.getReturnType(), `${path}()`);
    }
  }
}
