import { relative } from "node:path";
import * as ts from "typescript/ast";
import { type Program, TypeFlags } from "typescript/sync";
import { lineOf } from "./syntax_tree.js";

/** The rows of a CDC stream are created without a prototype, so they inherit no properties. */
const PROTOTYPE_FREE_DIR = "src/features/feed/";

/**
 * Finds reads of an object by a dynamic string key that bypass `lookUp`, and could therefore return an inherited
 * property. Arrays and statically known keys are exempt.
 */
export function findDynamicKeyReads(program: Program, root: string): readonly string[] {
  const { checker } = program.getProject();
  const violations: string[] = [];
  const isString = (node: ts.Node) => {
    const type = checker.getTypeAtLocation(node);
    return (type.isUnionType() ? type.getTypes() : [type]).some(
      ({ flags }) => (flags & (TypeFlags.String | TypeFlags.Any)) !== 0,
    );
  };
  const isList = (node: ts.Node) => {
    const type = checker.getNonNullableType(checker.getTypeAtLocation(node));
    return (type.isUnionType() ? type.getTypes() : [type]).every(
      (member) => checker.isArrayType(member) || checker.isTupleType(member),
    );
  };
  for (const fileName of program.getSourceFileNames()) {
    const path = relative(root, fileName).replaceAll("\\", "/");
    if (!path.startsWith("src/") || path.startsWith(PROTOTYPE_FREE_DIR) || path === "src/core/lookup.ts") continue;
    const file = program.getSourceFile(fileName);
    if (file === undefined) throw new Error(`could not read ${path}`);
    const visit = (node: ts.Node): void => {
      const reads =
        ts.isElementAccessExpression(node) &&
        !isWritten(node) &&
        isString(node.argumentExpression) &&
        !isList(node.expression);
      const usesIn =
        ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.InKeyword && isString(node.left);
      if (reads || usesIn) violations.push(`${path}:${lineOf(node)}: ${node.getText()}`);
      node.forEachChild(visit);
    };
    visit(file);
  }
  return violations;
}

function isWritten(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isDeleteExpression(parent)) return true;
  return (
    ts.isBinaryExpression(parent) && parent.left === node && parent.operatorToken.kind === ts.SyntaxKind.EqualsToken
  );
}
