/**
 * Finds messages that advise SQL without src/core/sql_hint.ts, which quotes names and states where to run it.
 * @module-tag wording
 */
import * as ts from "typescript/ast";
import { hintLine } from "../../src/core/failure.js";
import { isHelp, textOf } from "./host_advice.js";
import type { Source } from "./sources.js";
import { lineOf, parse } from "./syntax_tree.js";

const OBJECT =
  "(database|role|user|schema|table|index|function|extension|publication|subscription|tablespace|event trigger)";

/** In the text of a string, X stands for an expression. "could not create database X" is no statement. */
const STATEMENT = new RegExp(
  [
    `(?<!not |to )\\b(alter|drop|create) ${OBJECT} \\S`,
    "\\balter system (set|reset)\\b",
    "\\b(commit|rollback) prepared\\b",
    "\\bselect (X|pg_\\w+[.(])",
    "(?<!not |to )\\b(grant|revoke) (X|all|select|insert|update|delete|connect|usage|execute on)\\b",
    "(?<!not |to )\\brefresh materialized view\\b",
    "\\b(run|execute|Hint):? (vacuum|reindex|analyze|checkpoint|truncate|select)\\b",
    "^(vacuum|reindex)\\b",
    "\\bquorate psql\\b.* -- -\\w*c ",
  ].join("|"),
  "i",
);

/** What the sidecar or a command executes itself, or a pattern for it, begins like this. */
const EXECUTED =
  /^[\s(^]*(X;? )*(select|with|insert|update|delete|create|alter|drop|grant|revoke|refresh|vacuum|reindex|begin|set|reset|do|execute|declare|if|format|pg_catalog\.format|\(\?:)/i;

const HINT_NAME = /^(next|nextStep|next_step|\w*[hH]int|\w*HINT)$/;
/** Functions that take a message and its hint. */
const TAKES_HINT = /^(MigrationRefused|withHint|hintLine|newRefusal|makeRefusal|addBlocker|note|stop)$/;

/** A query that computes a hint for a migration's source, and does not name that server. */
const COMPUTED_HINT = /[\s(]'(alter|grant|revoke) [^']*'[^\n]* as next\b/;

/** Texts that contain a statement without advising one that could be pasted. */
const NO_ADVICE: readonly (readonly [path: string, text: RegExp])[] = [
  // They name a kind of statement as the alternative to a line in a file, whose value may be secret.
  ["src/config/cross_checks.ts", /ALTER DATABASE \.\.\. SET/],
  ["src/features/adoption/command/leave/standalone_config.ts", /^# /],
  // It explains the syntax of the command.
  ["src/commands/psql.ts", /-c '\.\.\.'/],
  ["src/features/restore/service/copy/inspect_copy.ts", /DROP DATABASE began/],
  // It names the statements that lock a database.
  ["src/postgres/server/instance.ts", /CREATE DATABASE or/],
  // The sidecar executes it.
  ["src/features/restore/masking.ts", /^rollback prepared/],
  // PL/pgSQL, and a pattern for the statements of a dump.
  ["src/features/migration/service/schema/ddl_apply.ts", /execute format/],
  ["src/features/migration/service/schema/dump_entries.ts", /ALTER TABLE X/],
];

export function findSqlAdvice(sources: readonly Source[]): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    const violations: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isTaggedTemplateExpression(node) && node.tag.getText() === "sql") return;
      const words = textOf(node) ?? "";
      const isExecuted = EXECUTED.test(words) && !isHint(node);
      const statement = (isExecuted ? COMPUTED_HINT : STATEMENT).exec(isHint(node) ? hintLine(words) : words)?.[0];
      if (statement === undefined) return isExecuted ? undefined : node.forEachChild(visit);
      if (isHelp(node) || NO_ADVICE.some(([where, pattern]) => where === path && pattern.test(words))) return;
      violations.push(`${path}:${lineOf(node)}: ${statement.trim()}`);
    };
    visit(parse({ path, text }));
    return violations;
  });
}

function isHint(node: ts.Node): boolean {
  if (ts.isSourceFile(node)) return false;
  const { parent } = node;
  if (ts.isConditionalExpression(parent) || ts.isParenthesizedExpression(parent)) return isHint(parent);
  if (ts.isPropertyAssignment(parent) || ts.isVariableDeclaration(parent)) return HINT_NAME.test(parent.name.getText());
  return (ts.isCallExpression(parent) || ts.isNewExpression(parent)) && TAKES_HINT.test(parent.expression.getText());
}
