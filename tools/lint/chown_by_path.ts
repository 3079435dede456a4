import * as ts from "typescript/ast";
import type { Source } from "./sources.js";
import { lineOf, nodesOf, parse } from "./syntax_tree.js";

/** The Node.js functions and the command that change an owner by path. */
const BY_PATH: ReadonlySet<string> = new Set(["chown", "chownSync", "lchown", "lchownSync"]);
/** `FileHandle.chown` takes only a user and a group. */
const FILE_HANDLE_ARGUMENT_COUNT = 2;

/** Finds the calls that change an owner by path. Another user could have replaced the path with a symlink. */
export function findChownByPath(sources: readonly Source[]): readonly string[] {
  const candidates = sources.filter(({ text }) => [...BY_PATH].some((name) => text.includes(name)));
  return candidates.flatMap((source) =>
    nodesOf(parse(source))
      .filter(isByPath)
      .map((node) => `${source.path}:${lineOf(node)}: ${node.getText()}`),
  );
}

function isByPath(node: ts.Node): boolean {
  if (ts.isImportSpecifier(node)) return BY_PATH.has((node.propertyName ?? node.name).text);
  if (!ts.isCallExpression(node)) return false;
  const { expression, arguments: args } = node;
  if (ts.isPropertyAccessExpression(expression) && BY_PATH.has(expression.name.text))
    return args.length !== FILE_HANDLE_ARGUMENT_COUNT;
  const [program] = args;
  return program !== undefined && ts.isStringLiteralLikeNode(program) && BY_PATH.has(program.text);
}
