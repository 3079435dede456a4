/** The YAML library recurses for each level, and compares all keys of a map pairwise. */
import { CST, Lexer, Parser } from "yaml";

export const YAML_LIMITS = Object.freeze({ depth: 50, keys: 1000, aliases: 1000, tokens: 40_000 });

/** The lexer inserts these. */
const MARKERS = new Set<string>([CST.DOCUMENT, CST.SCALAR]);

export interface ExceededLimit {
  readonly line: number;
  /** The error and the hint, separated by "; ". */
  readonly message: string;
}

/** Takes linear time, and stops at the first limit that the text exceeds. */
export function exceededYamlLimit(text: string): ExceededLimit | null {
  const { depth, keys, aliases, tokens } = YAML_LIMITS;
  const parser = new Parser();
  const counts = { tokens: 0, aliases: 0 };
  const exceeded = (what: string, hint: string) => ({
    line: text.slice(0, parser.offset).trimEnd().split("\n").length,
    message: `the file has more than ${what}; ${hint}`,
  });
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme));
    if (MARKERS.has(lexeme) || /^[ \t]*$/.test(lexeme)) continue;
    // Each line of a block scalar may be a rule that is checked.
    counts.tokens += lexeme.trimEnd().split("\n").length;
    if (counts.tokens > tokens) return exceeded(`${tokens} YAML tokens (keys, values, punctuation and lines)`, SHORTEN);
    if (lexeme.startsWith("*") && ++counts.aliases > aliases) return exceeded(`${aliases} aliases`, SHORTEN);
    if (parser.stack.length > depth)
      return exceeded(`${depth} levels of nesting`, "check the brackets and the indentation");
    const hasTooMany = parser.stack.some(
      (token) =>
        (token.type === "block-map" || (token.type === "flow-collection" && token.start.source === "{")) &&
        token.items.at(keys)?.sep !== undefined,
    );
    if (hasTooMany) return exceeded(`${keys} keys in one map`, SHORTEN);
  }
  return null;
}

const SHORTEN = "check that it is the correct file, or shorten it";
