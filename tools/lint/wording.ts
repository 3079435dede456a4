import { posix } from "node:path";
import * as ts from "typescript/ast";
import { type Literal, literalsOf, TAG } from "./literal_uses.js";
import type { Source } from "./sources.js";
import { lineOf, parse, pathOf } from "./syntax_tree.js";

/** An assertion that matches the English text of one of our messages. */
export interface WordingAssertion {
  readonly path: string;
  readonly line: number;
  readonly phrase: string;
}

/** Two or more words. Identifiers, options and paths end a phrase. */
const PHRASE = /(?<![\w\\./-])[A-Za-z][a-z']*(?:,? [a-z][a-z']*(?![\w/-]|\.\w))+/g;
/** A message is put together from parts and values, so this many consecutive words of a longer phrase count too. */
const RUN_WORDS = 3;
/** SQL and pg_hba.conf rules are PostgreSQL's syntax, not our wording. */
const SQL =
  /^\/?\^?\s*(?:select|insert|alter|create|drop|grant|revoke|comment on)\s|\b(?:SELECT|WHERE|CREATE|ALTER)\b|\b(?:from|join) pg_/;
const HBA = /^(?:host|hostssl|local) +(?:all\b|replication\b|.* (?:trust|reject|peer|md5|scram-sha-256)$)/;
/** Text that a test may assert, because it is an interface or because another program wrote it. */
const NOT_WORDING = [
  /\\[bdnsSw]/g,
  /\b(?:quorate|systemctl|docker|npm|patronictl|echo)(?: [a-z][\w-]*){1,2}|\bsudo(?: [\w-]+)+/g,
  /<\w+ \w+/g,
  /\bexit code\b|no space left on device|no space left|no such file or directory|permission denied|connection refused/gi,
  /password authentication failed|\berror code:|" is active\b/g,
  /shut down in recovery|shut down|in archive recovery|waiting for WAL to become available|is not in this server's history/g,
];

/**
 * Finds the phrases that `tests` match outside of tests tagged `wording`, and that a string in `sources` contains. A test may
 * expect to get back a text that it, or one of the `tests` that it imports, has supplied.
 */
export function wordingAssertions(sources: readonly Source[], tests: readonly Source[]): readonly WordingAssertion[] {
  const messages = wordsOf(sources.flatMap((source) => literalsOf(parse(source)).supplied.filter(isProse).map(textOf)));
  const files = tests.filter(({ text }) => !text.includes(`@module-tag ${TAG}`)).map(parse);
  const literals = new Map(files.map((file) => [pathOf(file), literalsOf(file)]));
  return files.flatMap((file) => {
    const path = pathOf(file);
    const supplied = wordsOf(
      [path, ...importsOf(file)].flatMap((each) => literals.get(each)?.supplied ?? []).map(textOf),
    );
    return (literals.get(path)?.matched ?? []).filter(isProse).flatMap((literal) => {
      const phrase = phrasesOf(literal.text)
        .filter((words) => !supplied.includes(wordsOf([words])))
        .flatMap((words) => [words, ...runsOf(words)])
        .find((words) => messages.includes(wordsOf([words])) && !supplied.includes(wordsOf([words])));
      if (phrase === undefined) return [];
      return [{ path, line: lineOf(literal), phrase }];
    });
  });
}

function importsOf(file: ts.SourceFile): readonly string[] {
  return file.statements
    .filter(ts.isImportDeclaration)
    .map(({ moduleSpecifier }) => moduleSpecifier.getText().slice(1, -1).replace(/\.js$/, ".ts"))
    .map((specifier) => posix.join(posix.dirname(pathOf(file)), specifier));
}

/** Surrounds each word with spaces, so that `includes` finds whole words only. */
function wordsOf(texts: readonly string[]): string {
  return texts.map((text) => ` ${text.split(/([^\w' -])/).join(" ")} `).join("\n");
}

function textOf({ text }: Literal): string {
  return text;
}

/** A part of a template is classified by the whole template. */
function isProse(literal: Literal): boolean {
  const whole = ts.isTemplateSpan(literal.parent) ? literal.parent.parent : literal.parent;
  const text = ts.isTemplateExpression(whole) ? whole.getText().slice(1, -1) : literal.text;
  return !SQL.test(text) && !HBA.test(text);
}

function phrasesOf(text: string): readonly string[] {
  return NOT_WORDING.reduce((rest, pattern) => rest.replaceAll(pattern, "|"), text).match(PHRASE) ?? [];
}

function runsOf(phrase: string): readonly string[] {
  const words = phrase.split(" ");
  return words.slice(RUN_WORDS - 1).map((_, i) =>
    words
      .slice(i, i + RUN_WORDS)
      .join(" ")
      .replace(/,$/, ""),
  );
}
