/** Finds code that searches a text for its hint, and errors that have their hint in the text instead of the field. */
import * as ts from "typescript/ast";
import type { Source } from "./sources.js";
import { lineOf, parse } from "./syntax_tree.js";

const SEARCHES =
  /(\.(split|includes|indexOf|lastIndexOf|startsWith|endsWith|search|match|matchAll|replace|replaceAll)|^RegExp)$/;
const HAS_HINT_FIELD = /^(Failure|CodedError|NoBinaries|wrapError)$/;
const LABEL = /\bHint\b/;

const DECODER = "src/core/hints.ts";
/** They read a released format that has no field for the hint. */
const MAY_DECODE = [
  "src/core/detector/detector.ts",
  "src/features/backup/decide/problems.ts",
  "src/features/backup/service/test_schedule.ts",
  "src/features/quorum_loss/decide/unread_sources.ts",
  "src/features/upgrade/command/backups.ts",
];

function violationOf(node: ts.Node, path: string): string | null {
  if (ts.isRegularExpressionLiteral(node)) return LABEL.test(node.text) ? "parses a hint" : null;
  if (!ts.isCallExpression(node) && !ts.isNewExpression(node)) return null;
  const callee = node.expression.getText();
  const hasLabel = node.arguments?.map((argument) => LABEL.test(argument.getText())) ?? [];
  if (SEARCHES.test(callee) && hasLabel[0]) return "parses a hint";
  if (callee === "decodeMessage" && !MAY_DECODE.includes(path)) return "parses a hint";
  return HAS_HINT_FIELD.test(callee) && hasLabel.includes(true) ? "has a hint in its reason" : null;
}

export function findHintsInText(sources: readonly Source[]): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    if (path === DECODER || !(LABEL.test(text) || text.includes("decodeMessage"))) return [];
    const found = new Set<string>();
    const visit = (node: ts.Node): void => {
      const violation = violationOf(node, path);
      if (violation !== null) found.add(`${path}:${lineOf(node)}: ${violation}`);
      node.forEachChild(visit);
    };
    visit(parse({ path, text }));
    return [...found];
  });
}
