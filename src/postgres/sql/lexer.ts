/**
 * Separates the keywords of SQL from the names and values that users chose. A regular expression is applied
 * only to masked text, so nothing inside quotes can match it. Requires `standard_conforming_strings = on`.
 */

const LETTER = String.raw`A-Za-z_\u0080-\uffff`;
const TOKEN = new RegExp(
  [
    String.raw`(?<comment>--[^\n\r]*|\\(?:un)?restrict \w+|/\*)`,
    '(?<identifier>(?:[Uu]&)?(?:"[^"]*")+)',
    String.raw`(?<string>[Ee](?:'[^'\\]*(?:\\.[^'\\]*)*')+|(?:'[^']*')+|(?<tag>\$(?:[${LETTER}][${LETTER}\d]*)?\$).*?\k<tag>)`,
    // A word is consumed whole: neither its last E nor a $ inside it begins a string.
    String.raw`(?![Ee]')[${LETTER}][${LETTER}\d$]*`,
    String.raw`(?<invalid>[Ee]'|['"\\]|\$(?!\d))`,
  ].join("|"),
  "gs",
);

/** A possibly qualified name in masked text. */
export const NAME = String.raw`[\w$."\u0080-\uffff]+`;

export interface MaskedSql {
  /** Without comments. Each quoted identifier is `"N"` and each string is `'N'`, where N is a number. */
  readonly text: string;
  /** Restores the identifiers and strings in any part of `text`. */
  readonly unmask: (part: string) => string;
}

/** @throws Error if a quote or comment does not end. */
export function mask(sql: string, replaceComment = (_comment: string) => " "): MaskedSql {
  const quoted = new Map<string, number>();
  let text = "";
  let position = 0;
  TOKEN.lastIndex = 0;
  for (let match = TOKEN.exec(sql); match !== null; match = TOKEN.exec(sql)) {
    const [token] = match;
    const { comment, identifier, string, invalid } = match.groups ?? {};
    if (invalid !== undefined)
      throw new SyntaxError(`could not parse SQL: unexpected ${token} at offset ${match.index}`);
    if ((comment ?? identifier ?? string) === undefined) continue;
    text += sql.slice(position, match.index);
    if (comment === "/*") TOKEN.lastIndex = endOfBlockComment(sql, match.index);
    position = TOKEN.lastIndex;
    if (comment !== undefined) {
      text += replaceComment(sql.slice(match.index, position));
      continue;
    }
    if (!quoted.has(token)) quoted.set(token, quoted.size);
    text += identifier === undefined ? `'${quoted.get(token)}'` : `"${quoted.get(token)}"`;
  }
  const tokens = [...quoted.keys()];
  return {
    text: text + sql.slice(position),
    unmask: (part) => part.replaceAll(/["'](\d+)["']/g, (_, index: string) => tokens[Number(index)] ?? ""),
  };
}

/** Block comments nest. */
function endOfBlockComment(sql: string, start: number): number {
  let depth = 0;
  for (const match of sql.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += match[0] === "/*" ? 1 : -1;
    if (depth === 0) return start + match.index + 2;
  }
  throw new SyntaxError(`could not parse SQL: unterminated comment at offset ${start}`);
}

/**
 * For roles, grants and settings. Rules and `BEGIN ATOMIC` bodies contain unquoted semicolons, and must not be split.
 */
export function statementsOf(script: string): readonly string[] {
  const { text, unmask } = mask(script);
  return [...text.matchAll(/[^\s;][^;]*;?/g)].map(([statement]) => unmask(statement));
}

/** The line on which each statement begins, counted from 1. Empty if the script cannot be parsed. */
export function statementLines(script: string): readonly number[] {
  let masked: MaskedSql;
  try {
    masked = mask(script, (comment) => comment.replaceAll(/[^\n]+/g, " "));
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
  const lines: number[] = [];
  let [line, parentheses, blocks, isInside] = [1, 0, 0, false];
  for (const [token] of masked.text.toLowerCase().matchAll(/begin\s+atomic\b|["']\d+["']|[\w$\u0080-\uffff]+|\S|\n/g)) {
    if (token === ";" && parentheses + blocks === 0) isInside = false;
    else if (!isInside && token !== "\n") {
      lines.push(line);
      isInside = true;
    }
    if (token === "(" || token === ")") parentheses += token === "(" ? 1 : -1;
    else if (/^begin\s/.test(token) || (blocks > 0 && token === "case")) blocks += 1;
    else if (blocks > 0 && token === "end") blocks -= 1;
    line += masked.unmask(token).split("\n").length - 1;
  }
  return lines;
}

/** `String.replace` outside quotes. Comments are removed. */
export function rewrite(sql: string, pattern: RegExp, replacement: string): string {
  const { text, unmask } = mask(sql);
  return unmask(text.replace(pattern, replacement));
}

/** `RegExp.exec` outside quotes. @returns the match and its groups with their quoted parts restored. */
export function matchSql(sql: string, pattern: RegExp): readonly string[] | null {
  const { text, unmask } = mask(sql);
  return pattern.exec(text)?.map((group) => unmask(group ?? "")) ?? null;
}
