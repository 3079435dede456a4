/** Follows each literal of a file through constants, tables and local functions to where it is used. */
import * as ts from "typescript/ast";
import { nodesOf } from "./syntax_tree.js";

/** The vitest tag of a test whose subject is the text of a message. Such a test may assert that text. */
export const TAG = "wording";
const MATCHER =
  /\.(to[A-Z]\w*|(string|object|array)Containing|stringMatching|includes|startsWith|endsWith|indexOf|split)$|^RegExp$/;
/** Functions whose string arguments are titles or failure messages. */
const TITLED = /^(it|test|describe)\b|^expect$|(^|\.)(waitFor\w*|until)$/;

type Use = "matched" | "supplied" | "title";
export type Literal = ts.RegularExpressionLiteral | ts.StringLiteral | ts.TemplateLiteralToken;

export interface Literals {
  /** Regular expressions, and strings that are only compared with something. */
  readonly matched: readonly Literal[];
  /** Strings that are passed on. Titles, and whatever only tagged tests use, are in neither list. */
  readonly supplied: readonly Literal[];
}

export function literalsOf(file: ts.SourceFile): Literals {
  const nodes = nodesOf(file);
  const flow = new Flow(nodes);
  const matched: Literal[] = [];
  const supplied: Literal[] = [];
  for (const node of nodes) {
    const isPattern = ts.isRegularExpressionLiteral(node);
    if (!isPattern && !ts.isStringLiteral(node) && !ts.isTemplateLiteralToken(node)) continue;
    const uses = node.text.includes(" ") ? flow.usesOf(node) : [];
    if (!isPattern && uses.includes("supplied")) supplied.push(node);
    else if (isPattern ? uses.length > 0 : uses.includes("matched")) matched.push(node);
  }
  return { matched, supplied };
}

class Flow {
  readonly #identifiers: readonly ts.Identifier[];
  readonly #functions: readonly (ts.FunctionDeclaration | ts.ArrowFunction)[];
  /** The names that are being followed, which ends the search in recursive code. */
  readonly #following = new Set<ts.Node>();

  constructor(nodes: readonly ts.Node[]) {
    this.#identifiers = nodes.filter(ts.isIdentifier).filter(isReference);
    this.#functions = nodes.filter((node) => ts.isFunctionDeclaration(node) || ts.isArrowFunction(node));
  }

  /** @param indexes the position of the literal in the nested arrays of `node`: row, then column. */
  usesOf(node: ts.Node, indexes: readonly number[] = []): readonly Use[] {
    if (ts.findAncestor(node, isTagged)) return [];
    const { parent } = node;
    if (ts.isArrayLiteralExpression(parent))
      return this.usesOf(parent, [parent.elements.indexOf(node as ts.Expression), ...indexes]);
    if (ts.isAsExpression(parent) || ts.isParenthesizedExpression(parent)) return this.usesOf(parent, indexes);
    if (isComposite(parent)) return this.usesOf(parent);
    if (ts.isBinaryExpression(parent))
      return /^[!=]==$/.test(parent.operatorToken.getText()) ? ["matched"] : this.usesOf(parent);
    if (ts.isVariableDeclaration(parent) && !(ts.getCombinedModifierFlags(parent) & ts.ModifierFlags.Export))
      return this.#usesOfName(parent.name, indexes);
    if (ts.isForOfStatement(parent) && ts.isVariableDeclarationList(parent.initializer))
      return this.#usesOfName(parent.initializer.declarations[0]?.name, indexes.slice(1));
    if (ts.isCallExpression(parent) || ts.isNewExpression(parent)) return this.#usesOfArgument(parent, node, indexes);
    return ["supplied"];
  }

  #usesOfArgument(
    call: ts.CallExpression | ts.NewExpression,
    node: ts.Node,
    indexes: readonly number[],
  ): readonly Use[] {
    const callee = call.expression.getText();
    if (MATCHER.test(callee)) return ["matched"];
    if (callee.endsWith(".each") && ts.isCallExpression(call.parent)) {
      const [, column = 0, ...inner] = indexes;
      return this.#usesOfName(call.parent.arguments.find(ts.isArrowFunction)?.parameters[column]?.name, inner);
    }
    const position = call.arguments?.indexOf(node as ts.Expression) ?? -1;
    // The first argument of `expect` is the value under test.
    if (TITLED.test(callee) && !(callee === "expect" && position === 0)) return ["title"];
    const parameter = this.#functionNamed(callee)?.parameters[position];
    return parameter === undefined ? ["supplied"] : this.#usesOfName(parameter.name, indexes);
  }

  #functionNamed(name: string): ts.SignatureDeclaration | undefined {
    return this.#functions.find((node) => ts.getNameOfDeclaration(node)?.getText() === name);
  }

  #usesOfName(name: ts.BindingName | undefined, indexes: readonly number[]): readonly Use[] {
    if (name === undefined || this.#following.has(name)) return [];
    if (ts.isObjectBindingPattern(name)) return ["supplied"];
    if (ts.isArrayBindingPattern(name)) {
      const element = name.elements[indexes[0] ?? 0];
      return element !== undefined && ts.isBindingElement(element)
        ? this.#usesOfName(element.name, indexes.slice(1))
        : [];
    }
    const scope = ts.findAncestor(name, isScope) ?? name.getSourceFile();
    this.#following.add(name);
    const uses = this.#identifiers
      .filter((node) => node.text === name.text && node.pos >= scope.pos && node.end <= scope.end)
      .flatMap((reference) => this.usesOf(reference, indexes));
    this.#following.delete(name);
    return [...new Set(uses)];
  }
}

function isScope(node: ts.Node): boolean {
  return ts.isBlock(node) || ts.isFunctionLike(node) || ts.isForOfStatement(node);
}

/** False for the name of a declaration or of a property. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node;
  return ts.isShorthandPropertyAssignment(parent) || !("name" in parent) || parent.name !== node;
}

/** An expression whose value contains those of its parts. */
function isComposite(node: ts.Node): boolean {
  return (
    ts.isObjectLiteralExpression(node) ||
    ts.isObjectLiteralElementLike(node) ||
    ts.isTemplateExpression(node) ||
    ts.isTemplateSpan(node) ||
    ts.isConditionalExpression(node) ||
    ts.isSpreadElement(node)
  );
}

/** Whether this is a call of `it` or `describe` with the tag in its options. */
function isTagged(node: ts.Node): boolean {
  if (!ts.isCallExpression(node)) return false;
  return node.arguments
    .filter(ts.isObjectLiteralExpression)
    .flatMap(({ properties }) => properties)
    .some(
      (option) =>
        ts.isPropertyAssignment(option) && option.name.getText() === "tags" && option.getText().includes(`"${TAG}"`),
    );
}
