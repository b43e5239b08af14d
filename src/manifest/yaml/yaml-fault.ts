import { KeelsonError } from "../../errors/index.ts";

/** A document is not valid YAML or JSON for kubectl. `offset` is the position, in UTF-16 units of its text. */
export class YamlError extends KeelsonError {
  readonly offset: number;

  constructor(message: string, offset: number, code: "InvalidYaml" | "LimitExceeded" = "InvalidYaml") {
    super(code, message);
    this.name = "YamlError";
    this.offset = offset;
  }
}
