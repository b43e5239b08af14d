/** A value that does not fit its type: the value's path (`.spec.ports`), and the message that kube-apiserver would give. */
export interface SchemaProblem {
  readonly path: string;
  readonly message: string;
}

/**
 * An error for values that do not fit their schema. The API server responds with HTTP 500 and a Status that has no `reason`
 * field.
 */
export class SchemaMismatch extends Error {
  readonly problems: readonly SchemaProblem[];

  constructor(problems: readonly SchemaProblem[]) {
    super(describeProblems(problems));
    this.name = "SchemaMismatch";
    this.problems = problems;
  }
}

function describeProblems(problems: readonly SchemaProblem[]): string {
  const lines = problems.map(({ path, message }) => (path === "" ? message : `${path}: ${message}`));
  return lines.length === 1 ? (lines[0] ?? "") : ["errors:", ...lines.map((line) => `  ${line}`)].join("\n");
}
