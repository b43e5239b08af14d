import type { NumberConstant } from "./number-constant.ts";

/**
 * The syntax tree. Its nodes and positions match Go's package text/template/parse, because error messages print nodes and
 * their columns. A position is an index into the template's text.
 */

interface Positioned {
  readonly at: number;
}

export interface TextNode extends Positioned {
  readonly kind: "text";
  readonly text: string;
}

export interface ActionNode extends Positioned {
  readonly kind: "action";
  readonly pipe: PipeNode;
}

export interface BranchNode extends Positioned {
  readonly kind: "if" | "with" | "range";
  readonly pipe: PipeNode;
  readonly list: ListNode;
  readonly elseList: ListNode | undefined;
}

export interface TemplateNode extends Positioned {
  readonly kind: "template";
  readonly name: string;
  readonly pipe: PipeNode | undefined;
}

export interface BreakNode extends Positioned {
  readonly kind: "break" | "continue";
}

export interface ListNode extends Positioned {
  readonly kind: "list";
  readonly nodes: readonly StatementNode[];
}

/** `$x, $y := command | command`. */
export interface PipeNode extends Positioned {
  readonly kind: "pipe";
  readonly isAssign: boolean;
  readonly declared: readonly VariableNode[];
  readonly commands: readonly CommandNode[];
}

/** One command of a pipeline: an operand, followed by its arguments. */
export interface CommandNode extends Positioned {
  readonly kind: "command";
  readonly args: readonly [OperandNode, ...OperandNode[]];
}

export interface FieldNode extends Positioned {
  readonly kind: "field";
  readonly names: readonly string[];
}

/** `$x.Field`: the variable, then the fields. */
export interface VariableNode extends Positioned {
  readonly kind: "variable";
  readonly name: string;
  readonly fields: readonly string[];
}

/** `(pipeline).Field`. */
export interface ChainNode extends Positioned {
  readonly kind: "chain";
  readonly operand: OperandNode;
  readonly names: readonly string[];
}

export interface IdentifierNode extends Positioned {
  readonly kind: "identifier";
  readonly name: string;
}

export interface DotNode extends Positioned {
  readonly kind: "dot";
}

export interface NilNode extends Positioned {
  readonly kind: "nil";
}

export interface BoolNode extends Positioned {
  readonly kind: "bool";
  readonly value: boolean;
}

export interface NumberNode extends Positioned {
  readonly kind: "number";
  readonly text: string;
  readonly constant: NumberConstant;
}

export interface StringNode extends Positioned {
  readonly kind: "string";
  /** The literal's source text, including the quotes. */
  readonly quoted: string;
  readonly text: string;
}

export type OperandNode =
  | PipeNode
  | FieldNode
  | VariableNode
  | ChainNode
  | IdentifierNode
  | DotNode
  | NilNode
  | BoolNode
  | NumberNode
  | StringNode;

export type StatementNode = TextNode | ActionNode | BranchNode | TemplateNode | BreakNode;

export type Node = StatementNode | ListNode | CommandNode | OperandNode;

/** One named template and its body. */
export interface Tree {
  readonly name: string;
  readonly root: ListNode;
}

/** A source text and all the templates that it defines. */
export interface ParsedText {
  /** The name of the top-level template, used in error messages. */
  readonly name: string;
  readonly text: string;
  readonly trees: ReadonlyMap<string, Tree>;
}

/**
 * Whether a template body contains only white space. An empty definition never replaces an existing template of the same
 * name.
 */
export function isEmptyList(list: ListNode): boolean {
  return list.nodes.every((node) => node.kind === "text" && node.text.trim() === "");
}
