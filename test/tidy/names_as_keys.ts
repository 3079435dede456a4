import { relative } from "node:path";
import ts from "typescript";

/** The rows of a CDC stream are created without a prototype, so they inherit no properties. */
const INHERIT_NOTHING = "src/feed/";

/**
 * Finds reads of an object by a dynamic string key that bypass `lookUp`, and could therefore return an inherited
 * property. Arrays and statically known keys are exempt.
 */
export function readsByName(program: ts.Program, root: string): readonly string[] {
  const checker = program.getTypeChecker();
  const found: string[] = [];
  const isText = (node: ts.Node) => {
    const type = checker.getTypeAtLocation(node);
    return (type.isUnion() ? type.types : [type]).some(
      ({ flags }) => (flags & (ts.TypeFlags.String | ts.TypeFlags.Any)) !== 0,
    );
  };
  const isList = (node: ts.Node) => {
    const type = checker.getNonNullableType(checker.getTypeAtLocation(node));
    return (type.isUnion() ? type.types : [type]).every((one) => checker.isArrayType(one) || checker.isTupleType(one));
  };
  for (const file of program.getSourceFiles()) {
    const path = relative(root, file.fileName).replaceAll("\\", "/");
    if (!path.startsWith("src/") || path.startsWith(INHERIT_NOTHING) || path === "src/core/look_up.ts") continue;
    const look = (node: ts.Node): void => {
      const reads =
        ts.isElementAccessExpression(node) &&
        !isWritten(node) &&
        isText(node.argumentExpression) &&
        !isList(node.expression);
      const asks =
        ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.InKeyword && isText(node.left);
      if (reads || asks)
        found.push(
          `${path}:${file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1}: ${node.getText(file)}`,
        );
      ts.forEachChild(node, look);
    };
    look(file);
  }
  return found;
}

function isWritten(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isDeleteExpression(parent)) return true;
  return (
    ts.isBinaryExpression(parent) && parent.left === node && parent.operatorToken.kind === ts.SyntaxKind.EqualsToken
  );
}
