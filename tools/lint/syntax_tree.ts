/** Parses TypeScript for the static checks. */
import { relative } from "node:path";
import type { Node, SourceFile } from "typescript/ast";
import { API } from "typescript/sync";
import { ROOT, type Source } from "./sources.js";

/** The compiler is a child process. It exits with this process, and does not keep it alive. */
const compiler = new API({ cwd: ROOT });

export function parse({ path, text }: Source): SourceFile {
  // The tree is a copy, which remains valid after the compiler has released the file.
  using retained = compiler.createSourceFile(path, text);
  return retained.sourceFile;
}

/** The `path` of the source that contains the node. */
export function pathOf(node: Node): string {
  return relative(ROOT, node.getSourceFile().fileName);
}

/** The line on which the node starts, counted from 1. */
export function lineOf(node: Node): number {
  return node.getSourceFile().getLineAndCharacterOfPosition(node.getStart()).line + 1;
}

/** The node and all its descendants, in source order. */
export function nodesOf(root: Node): readonly Node[] {
  const nodes: Node[] = [];
  const visit = (node: Node): void => {
    nodes.push(node);
    node.forEachChild(visit);
  };
  visit(root);
  return nodes;
}
