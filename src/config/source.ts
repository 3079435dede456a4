import {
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
import { hideVariables, readText, showVariables } from "./text.js";

export type Path = readonly (string | number)[];

/** A name or value of any length would hide what is wrong with it. */
const SHOWN_MAX = { path: 200, message: 4000 };

const WHAT_TO_DO: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: "keep one of them",
  TAB_AS_INDENT: "indent with spaces",
  BAD_INDENT: "line the keys up with their neighbours",
  MULTIPLE_DOCS: "keep one document: remove everything from the second `---` on",
  MISSING_CHAR: "close the bracket or quote that was opened",
  BLOCK_AS_IMPLICIT_KEY: "put the nested keys on lines of their own",
  MULTILINE_IMPLICIT_KEY: "put a space after the colon, as in `key: value`",
  UNEXPECTED_TOKEN: "look for a bracket, quote or colon too many or too few, here or just before",
};

/** Replaces messages of the YAML library that are meant for programmers. */
const WHAT_IS_WRONG: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: "the same key twice",
  MULTIPLE_DOCS: "more than one YAML document in the file",
};

/** A configuration file as YAML, with the place of each key for messages. */
export class ConfigSource {
  readonly file: string;
  readonly #document: Document.Parsed;
  readonly #text: string;
  readonly #lines = new LineCounter();

  constructor(file: string, text: string) {
    this.file = file;
    this.#text = text;
    this.#document = parseDocument(hideVariables(this.#text), {
      lineCounter: this.#lines,
      prettyErrors: false,
      merge: true,
      // The library would write warnings of its own to stderr.
      logLevel: "error",
    });
  }

  /** Errors of the YAML syntax. If there are any, the values cannot be checked. */
  syntaxProblems(): readonly Problem[] {
    const errors = [...this.#document.errors, ...this.#document.warnings].sort((a, b) => a.pos[0] - b.pos[0]);
    // What follows a mistake is misread: the first place is the only one that is certain. A key may be there twice anywhere.
    const [first, ...behind] = errors.filter(({ code }) => code !== "DUPLICATE_KEY");
    const shown = first === undefined ? errors : [first];
    const problems = shown.map((error) => {
      const what = WHAT_IS_WRONG[error.code] ?? `YAML: ${error.message}`;
      const more = behind.length > 0 ? ` (and ${behind.length} more behind it)` : "";
      const todo = WHAT_TO_DO[error.code] ?? "correct the syntax at this place";
      return this.#at(error.pos[0], "", `${what}${more}; ${todo}`);
    });
    return first === undefined ? [...problems, ...this.#unknownAliases()] : problems;
  }

  /** Found here, because the library does not report the place of an unknown alias. */
  #unknownAliases(): readonly Problem[] {
    const anchors = new Set<string>();
    const problems: Problem[] = [];
    visit(this.#document, {
      Node: (_, node) => {
        if (isAlias(node)) {
          if (anchors.has(node.source)) return;
          const message = `YAML: the alias *${node.source} refers to nothing above it; write the value out, put it in quotes if it is a text, or define &${node.source} first`;
          problems.push(this.#at(node.range?.[0] ?? 0, "", message));
        } else if (node.anchor !== undefined) anchors.add(node.anchor);
      },
    });
    return problems;
  }

  /**
   * The plain value of the whole file.
   * @throws ReferenceError for aliases that refer to nothing, or that expand without limit.
   */
  value(): unknown {
    return this.#document.toJS({ maxAliasCount: 50 });
  }

  has(path: Path): boolean {
    return path.length === 0 || this.#find(path) !== undefined;
  }

  /** How many keys the map at `path` has by itself; 0 if it is none. */
  keysAt(path: Path): number {
    const node = this.#find(path)?.value;
    return isMap(node) ? node.items.length : 0;
  }

  /** The characters of a value that YAML may have turned into a number or a boolean: `1.10` is no 1.1 in a text. */
  writtenText(path: Path): string | undefined {
    const node = this.#find(path)?.value;
    return isScalar(node) && node.source !== undefined ? showVariables(node.source) : undefined;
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
    let used = false;
    visit(this.#document.contents, {
      Alias: (_, { source }) => {
        used ||= named.has(source);
      },
    });
    return used;
  }

  /** A problem with the key at `path`, placed at the key, or at its nearest ancestor that was written. */
  problem(path: Path, message: string): Problem {
    let offset = 0;
    for (let depth = path.length; depth > 0; depth--) {
      const found = this.#find(path.slice(0, depth));
      if (found === undefined) continue;
      offset = found.offset;
      break;
    }
    return this.#at(offset, path.join("."), message);
  }

  /** The text of a line, counted from 1. */
  line(number: number): string {
    return this.#text.split("\n")[number - 1] ?? "";
  }

  #at(offset: number, path: string, message: string): Problem {
    const { line, col } = this.#lines.linePos(offset);
    return {
      file: this.file,
      line: Math.max(line, 1),
      column: Math.max(col, 1),
      path: shortened(path, SHOWN_MAX.path),
      message: shortened(message, SHOWN_MAX.message),
    };
  }

  /** Where the key (in a list: the item) at `path` begins, and its value; undefined if it was not written. */
  #find(path: Path): Found | undefined {
    let node: unknown = this.#document.contents;
    let offset = 0;
    for (const step of path) {
      const target = this.#resolved(node);
      const found = isMap(target) ? this.#entry(target, String(step)) : undefined;
      if (found !== undefined) {
        offset = found.offset;
        node = found.value;
      } else {
        node = isSeq(target) ? target.items[Number(step)] : undefined;
        if (!isNode(node)) return undefined;
        offset = node.range?.[0] ?? offset;
      }
    }
    return { offset, value: this.#resolved(node) };
  }

  /** The entry of a map, else that of the maps which `<<` merges into it. */
  #entry(map: YAMLMap, key: string): Found | undefined {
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
      const found = isMap(target) ? this.#entry(target, key) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? node.resolve(this.#document) : node;
  }
}

/** Its beginning and its end, which says what to do. */
function shortened(text: string, max: number): string {
  return text.length <= max ? text : `${text.slice(0, max / 2)} ... ${text.slice(-max / 2)}`;
}

interface Found {
  readonly offset: number;
  readonly value: unknown;
}

/** Reads the file again, for problems that are found later with values of a node: each gets its place, if it still has one. */
export async function placesIn(file: string): Promise<(id: string, key: Path, message: string) => Problem> {
  const read = await readText(file);
  const source = read.kind === "refused" ? null : new ConfigSource(file, read.text);
  return (id, key, message) =>
    source === null
      ? { file, line: 1, column: 1, path: ["nodes", id, ...key].join("."), message }
      : source.problem(written(source, id, key), message);
}

/** Where a node's value was written: inside the node, or at the top. The place of a default is the node. */
export function written(source: ConfigSource, id: string, key: Path): Path {
  const inside = ["nodes", id, ...key];
  return source.has(inside) || !source.has(key) ? inside : key;
}
