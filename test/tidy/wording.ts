import ts from "typescript";
import type { Source } from "./sources.js";

/** An assertion that matches the English text of one of our messages. */
export interface WordingAssertion {
  readonly path: string;
  readonly line: number;
  readonly phrase: string;
}

/** The vitest tag of a test whose subject is the text of a message. Such a test may assert that text. */
const TAG = "wording";
const MATCHER = /^(to[A-Z]\w*|stringContaining|stringMatching|includes|startsWith|endsWith|indexOf|split)$/;
const TITLED = /^(it|test|describe|expect|waitFor\w*|until)\b/;
/** Two or more words. Identifiers, options and paths end a phrase. */
const PHRASE = /(?<![\w\\./-])[A-Za-z][a-z']*(?:,? [a-z][a-z']*(?![\w/-]|\.\w))+/g;
/** SQL and pg_hba.conf rules are PostgreSQL's syntax, not our wording. */
const SQL =
  /^\/?\^?\s*(?:(?:select|insert|alter|create|drop|grant|revoke) |(?:host|hostssl|local) +(?:all|replication))|\b(?:SELECT|WHERE|CREATE|ALTER)\b/;
/** A command line is an interface, so a test may assert it. */
const COMMAND = /^(?:quorate|systemctl|sudo|docker|npm) /;

/** Finds the phrases that `tests` match outside of tests tagged `wording`, and that a string in `sources` contains. */
export function wordingAssertions(sources: readonly Source[], tests: readonly Source[]): readonly WordingAssertion[] {
  const messages = sources.flatMap(proseOf).join("\n");
  return tests.flatMap((test) => {
    if (test.text.includes(`@module-tag ${TAG}`)) return [];
    const file = parse(test);
    const { matched, inputs } = literalsOf(file);
    const isOurs = (words: string) => !COMMAND.test(words) && messages.includes(words) && !inputs.includes(words);
    return matched.flatMap((literal) => {
      const phrase = literal.text.match(PHRASE)?.find(isOurs);
      if (phrase === undefined || SQL.test(literal.text)) return [];
      return [{ path: test.path, line: file.getLineAndCharacterOfPosition(literal.getStart()).line + 1, phrase }];
    });
  });
}

function parse({ path, text }: Source): ts.SourceFile {
  return ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
}

function isText(node: ts.Node): node is ts.LiteralLikeNode {
  return ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node);
}

function proseOf(source: Source): readonly string[] {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (isText(node) && node.text.includes(" ") && !SQL.test(node.text)) found.push(node.text);
    ts.forEachChild(node, visit);
  };
  visit(parse(source));
  return found;
}

/**
 * `matched`: regular expressions, and strings that are passed to a matcher or compared. `inputs`: the text of the other strings,
 * without titles. A test may expect to get back the text that it supplied.
 */
function literalsOf(file: ts.SourceFile): { readonly matched: readonly ts.LiteralLikeNode[]; readonly inputs: string } {
  const matched: ts.LiteralLikeNode[] = [];
  const inputs: string[] = [];
  const visit = (node: ts.Node, isMatched: boolean): void => {
    if (ts.isRegularExpressionLiteral(node) || (isMatched && isText(node))) matched.push(node);
    else if (isText(node)) inputs.push(node.text);
    if (!ts.isCallExpression(node)) {
      const compares = ts.isBinaryExpression(node) && /^[!=]==$/.test(node.operatorToken.getText());
      ts.forEachChild(node, (child) => visit(child, isMatched || compares));
    } else if (!node.arguments.some(hasTag)) {
      const { expression } = node;
      const matches = ts.isPropertyAccessExpression(expression) && MATCHER.test(expression.name.text);
      const isTitled = TITLED.test(expression.getText());
      visit(expression, false);
      for (const argument of node.arguments) if (!(isTitled && isText(argument))) visit(argument, matches);
    }
  };
  visit(file, false);
  return { matched, inputs: inputs.join("\n") };
}

/** Whether this argument of `it` or `describe` is an options object with the tag. */
function hasTag(argument: ts.Expression): boolean {
  if (!ts.isObjectLiteralExpression(argument)) return false;
  return argument.properties.some(
    (option) => option.name?.getText() === "tags" && option.getText().includes(`"${TAG}"`),
  );
}
