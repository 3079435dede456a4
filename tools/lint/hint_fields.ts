/** Finds hints that are written into a text or parsed out of one, and error classes beside `Failure`. */
import * as ts from "typescript/ast";
import { textOf } from "./host_advice.js";
import type { Source } from "./sources.js";
import { lineOf, nodesOf, parse } from "./syntax_tree.js";

const LABEL = /\bHint\b/;
/** The formatter, and the decoder of released formats. */
const MAY_NAME_LABEL = ["src/core/failure.ts", "src/core/hints.ts"];
/** They read a released format that has no field for the hint. */
const MAY_DECODE = [
  "src/core/detector/detector.ts",
  "src/features/backup/decide/problems.ts",
  "src/features/backup/service/test_schedule.ts",
  "src/features/quorum_loss/decide/unread_sources.ts",
  "src/features/upgrade/command/backups.ts",
];

/** Each error class, and why a `Failure` with a code does not suffice. */
const ERROR_CLASSES: Readonly<Record<string, string>> = {
  Failure: "the common type",
  FeedError: "public in quorate/feed",
  InvariantBroken: "a bug, not an expected failure",
  CommandFailed: "the exit code",
  MigrationRefused: "states that nothing is half done, under many codes",
  SettingsRefused: "the refusal for JSON output",
  InvalidEncoding: "the line",
  Malformed: "the path of the field",
  PolicySyntaxError: "the path in the policy",
  NoBinaries: "whether the version is unsupported",
  InvalidBinDir: "the problem without the key",
  LockedOut: "PostgreSQL's error for the sidecar's role",
  RepairRefused: "the statement that renames the role",
  PreparedLock: "the transaction identifier",
  ReplicatedFault: "a hint that is sent in a field of its own",
  DamagedWal: "the kind of damage",
  CloneFailed: "whether the source is corrupt",
  ApiError: "the HTTP status and the retry delay",
  ProblemError: "a problem code, and a hint that is reported in a field of its own",
};

const isErrorClass = (name: string) => name.endsWith("Error") || Object.hasOwn(ERROR_CLASSES, name);

function violationOf(node: ts.Node, path: string): string | null {
  if (ts.isClassLikeDeclaration(node)) {
    const base = node.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)?.types[0];
    const isListed = Object.hasOwn(ERROR_CLASSES, node.name?.text ?? "");
    return isErrorClass(base?.getText() ?? "") && !isListed ? "defines an error class" : null;
  }
  if (MAY_NAME_LABEL.includes(path)) return null;
  if (ts.isRegularExpressionLiteral(node)) return LABEL.test(node.text) ? "parses a hint" : null;
  if (ts.isCallExpression(node))
    return node.expression.getText() === "decodeMessage" && !MAY_DECODE.includes(path) ? "parses a hint" : null;
  if (ts.isNewExpression(node) && isErrorClass(node.expression.getText())) {
    const isFormatted = (argument: ts.Node) => /^(withHint|hintLine)\(/.test(argument.getText());
    return node.arguments?.some(isFormatted) === true ? "has a hint in its reason" : null;
  }
  return LABEL.test(textOf(node) ?? "") ? "has a hint in a string" : null;
}

export function findHintsInText(sources: readonly Source[]): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    if (!/Hint|hintLine|decodeMessage|\bextends\b/.test(text)) return [];
    const found = nodesOf(parse({ path, text })).flatMap((node) => {
      const violation = violationOf(node, path);
      return violation === null ? [] : `${path}:${lineOf(node)}: ${violation}`;
    });
    return [...new Set(found)];
  });
}
