import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
  type YAMLMap,
} from "yaml";
import type { Problem } from "./problems.js";
import { maskVariables, readText, unmaskVariables } from "./text.js";
import { type ExceededLimit, exceededYamlLimit } from "./yaml_limits.js";

export type Path = readonly (string | number)[];

/** Length limits, so that a very long key or value does not bury the error. */
const DISPLAY_MAX = { path: 200, message: 4000 };

const QUOTE_HINT = "put the whole value in single quotes";
const SPACE_HINT = "put a space after the colon, as in `key: value`";

/** Typing mistakes that the library reports as something else, by the line of the error. */
const LINE_HINTS: readonly (readonly [RegExp, string])[] = [
  [/^ *[\w.-]+:[^\s:][^:]*$/, SPACE_HINT],
  [/^ *[\w.-]+: +"[^"]*" *[^\s#]/, QUOTE_HINT],
];

const SYNTAX_HINTS: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: "remove one of them",
  TAB_AS_INDENT: "indent with spaces",
  BAD_INDENT: "align the key with the other keys of its block",
  MULTIPLE_DOCS: "remove everything from the second `---` on",
  MISSING_CHAR: "close the open bracket or quote",
  BAD_SCALAR_START: QUOTE_HINT,
  BLOCK_AS_IMPLICIT_KEY: "put each nested key on its own line",
  MULTILINE_IMPLICIT_KEY: SPACE_HINT,
  UNEXPECTED_TOKEN: "check for an extra or missing bracket, quote or colon at or just before this position",
};

/** Replaces YAML library messages that are written for programmers. */
const SYNTAX_MESSAGES: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: "duplicate key",
  MULTIPLE_DOCS: "more than one YAML document in the file",
};

/** A parsed YAML configuration file, with the location of each key for error messages. */
export class ConfigSource {
  readonly file: string;
  readonly #document: Document.Parsed;
  readonly #textLines: readonly string[];
  readonly #exceeded: ExceededLimit | null;
  /** Each alias with its target. The library would search the whole document for every one. */
  readonly #aliases = new Map<Alias, unknown>();
  readonly #lines = new LineCounter();

  constructor(file: string, text: string) {
    this.file = file;
    this.#textLines = text.split("\n");
    const masked = maskVariables(text);
    this.#exceeded = exceededYamlLimit(masked);
    this.#document = parseDocument(this.#exceeded === null ? masked : "", {
      lineCounter: this.#lines,
      prettyErrors: false,
      merge: true,
      // Otherwise the library prints its own warnings to stderr.
      logLevel: "error",
    });
    const anchors = new Map<string, unknown>();
    visit(this.#document, {
      Node: (_, node) => {
        if (isAlias(node)) this.#aliases.set(node, anchors.get(node.source));
        else if (node.anchor !== undefined) anchors.set(node.anchor, node);
      },
    });
  }

  /** The YAML syntax errors. If there are any, the values cannot be validated. */
  syntaxProblems(): readonly Problem[] {
    if (this.#exceeded !== null) return [{ file: this.file, column: 1, path: "", ...this.#exceeded }];
    const errors = [...this.#document.errors, ...this.#document.warnings].sort((a, b) => a.pos[0] - b.pos[0]);
    // Only the first syntax error is reliable, because the parser misreads what follows. Duplicate keys are reliable
    // anywhere.
    const [first, ...later] = errors.filter(({ code }) => code !== "DUPLICATE_KEY");
    const reported = first === undefined ? errors : [first];
    const problems = reported.map((error) => {
      const what = SYNTAX_MESSAGES[error.code] ?? `YAML: ${error.message}`;
      const more = later.length > 0 ? ` (and ${later.length} more after it)` : "";
      const line = error === first ? this.line(this.#lines.linePos(error.pos[0]).line) : "";
      const mistake = LINE_HINTS.find(([pattern]) => pattern.test(line))?.[1];
      const hint = mistake ?? SYNTAX_HINTS[error.code] ?? "correct the syntax at this position";
      return this.#at(error.pos[0], "", `${what}${more}; ${hint}`);
    });
    return first === undefined ? [...problems, ...this.#unknownAliases()] : problems;
  }

  /** Detected here because the library does not report the location of an unknown alias. */
  #unknownAliases(): readonly Problem[] {
    return [...this.#aliases].flatMap(([{ source, range }, target]) => {
      const message =
        `YAML: alias *${source} has no preceding anchor; write the value itself, quote it if it is a ` +
        `string, or define &${source} first`;
      return target === undefined ? this.#at(range?.[0] ?? 0, "", message) : [];
    });
  }

  /**
   * The whole file as a JavaScript value.
   * @throws ReferenceError for aliases that are undefined or expand too many times.
   */
  value(): unknown {
    return this.#document.toJS({ maxAliasCount: 50 });
  }

  has(path: Path): boolean {
    return path.length === 0 || this.#find(path) !== undefined;
  }

  /** The keys in the map at `path`, excluding merged ones. Empty if it is not a map. */
  keysAt(path: Path): readonly string[] {
    const node = this.#find(path)?.value;
    return isMap(node) ? node.items.map(({ key }) => (isScalar(key) ? String(key.value) : "")) : [];
  }

  /**
   * The source text of a scalar that YAML may have parsed as a number or boolean. As a string, `1.10` must not become
   * 1.1.
   */
  sourceText(path: Path): string | undefined {
    const node = this.#find(path)?.value;
    return isScalar(node) && node.source !== undefined ? unmaskVariables(node.source) : undefined;
  }

  /** Whether an alias somewhere in the file refers to the value at `path`, or to a part of it. */
  isTemplate(path: Path): boolean {
    const value = this.#find(path)?.value;
    if (!isNode(value)) return false;
    const named = new Set<string>();
    visit(value, {
      Node: (_, node) => {
        if (!isAlias(node) && node.anchor !== undefined) named.add(node.anchor);
      },
    });
    return this.#aliases.keys().some(({ source }) => named.has(source));
  }

  /** Creates a problem located at the key `path`, or at its nearest ancestor that is present in the file. */
  problem(path: Path, message: string): Problem {
    let offset = 0;
    for (let depth = path.length; depth > 0; depth--) {
      const located = this.#find(path.slice(0, depth));
      if (located === undefined) continue;
      offset = located.offset;
      break;
    }
    return this.#at(offset, path.join("."), message);
  }

  /** The text of a line, counted from 1. */
  line(number: number): string {
    return this.#textLines[number - 1] ?? "";
  }

  #at(offset: number, path: string, message: string): Problem {
    const { line, col } = this.#lines.linePos(offset);
    return {
      file: this.file,
      line: Math.max(line, 1),
      column: Math.max(col, 1),
      path: truncateMiddle(path, DISPLAY_MAX.path),
      message: truncateMiddle(message, DISPLAY_MAX.message),
    };
  }

  /** The offset and value of the key or list item at `path`. Undefined if it is not in the file. */
  #find(path: Path): LocatedValue | undefined {
    let node: unknown = this.#document.contents;
    let offset = 0;
    for (const step of path) {
      const target = this.#resolved(node);
      const located = isMap(target) ? this.#entry(target, String(step)) : undefined;
      if (located !== undefined) {
        offset = located.offset;
        node = located.value;
      } else {
        node = isSeq(target) ? target.items[Number(step)] : undefined;
        if (!isNode(node)) return undefined;
        offset = node.range?.[0] ?? offset;
      }
    }
    return { offset, value: this.#resolved(node) };
  }

  /** Looks up a key in a map, and then in the maps merged into it with `<<`. */
  #entry(map: YAMLMap, key: string): LocatedValue | undefined {
    const merged: unknown[] = [];
    for (const pair of map.items) {
      if (!isScalar(pair.key)) continue;
      if (typeof pair.key.value === "symbol") merged.push(pair.value);
      else if (String(pair.key.value) === key) return { offset: pair.key.range?.[0] ?? 0, value: pair.value };
    }
    const maps = merged
      .map((value) => this.#resolved(value))
      .flatMap((value) => (isSeq(value) ? value.items : [value]));
    for (const each of maps) {
      const target = this.#resolved(each);
      const located = isMap(target) ? this.#entry(target, key) : undefined;
      if (located !== undefined) return located;
    }
    return undefined;
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? this.#aliases.get(node) : node;
  }
}

/** Removes the middle of a long text, keeping the hint at its end. */
function truncateMiddle(text: string, max: number): string {
  return text.length <= max ? text : `${text.slice(0, max / 2)} ... ${text.slice(-max / 2)}`;
}

interface LocatedValue {
  readonly offset: number;
  readonly value: unknown;
}

/**
 * Rereads the file and returns a function that locates problems found later in a node's values, if the file is still
 * readable.
 */
export async function loadProblemLocator(file: string): Promise<(id: string, key: Path, message: string) => Problem> {
  const read = await readText(file);
  const source = read.kind === "refused" ? null : new ConfigSource(file, read.text);
  return (id, key, message) =>
    source === null
      ? { file, line: 1, column: 1, path: ["nodes", id, ...key].join("."), message }
      : source.problem(nodeKeyPath(source, id, key), message);
}

/**
 * The path at which a node's value is set: inside the node or at the top level. A default is attributed to the node.
 */
export function nodeKeyPath(source: ConfigSource, id: string, key: Path): Path {
  const inside = ["nodes", id, ...key];
  return source.has(inside) || !source.has(key) ? inside : key;
}
