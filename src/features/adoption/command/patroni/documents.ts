/** Reads Patroni's YAML and JSON files as Patroni does. No error quotes a file, since a line may hold a password. */

import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { isScalar, LineCounter, parseDocument, type Scalar, visit } from "yaml";
import { readText } from "../../../../config/text.js";
import { exceededYamlLimit } from "../../../../config/yaml_limits.js";
import { Failure } from "../../../../core/failure.js";
import { lookUp } from "../../../../core/lookup.js";

/** Numbers are strings, so that `0640` and `1.10` keep their spelling. */
export type Value = string | boolean | null | readonly Value[] | Tree;
export interface Tree {
  readonly [key: string]: Value;
}

export interface PatroniDocument {
  /** The file or directory, for messages. */
  readonly origin: string;
  readonly tree: Tree;
}

export function invalidInput(origin: string, detail: string, hint: string): Failure {
  return new Failure("invalid_patroni_config", `could not import ${origin}: ${detail}`, { hint });
}

export function isTree(value: Value | undefined): value is Tree {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function valueAt(tree: Tree, ...path: readonly string[]): Value | undefined {
  return path.reduce<Value | undefined>((value, key) => (isTree(value) ? lookUp(value, key) : undefined), tree);
}

export async function readFileText(file: string): Promise<string> {
  const read = await readText(file);
  if (read.kind === "read") return read.text;
  const [detail = "", hint = ""] = read.message.replace(" with --config", "").split("; ");
  throw invalidInput(file, detail, hint);
}

/** Reads the configuration of one node: a file, or a directory whose YAML files are merged in alphabetical order. */
export async function readLocalConfig(path: string): Promise<PatroniDocument> {
  // Reading the path as a file reports why it is inaccessible.
  const names = await readdir(path).catch(() => null);
  if (names === null) return parsePatroniText(path, await readFileText(path));
  let tree: Tree | null = null;
  for (const file of names.sort().map((name) => join(path, name))) {
    if (!/\.ya?ml$/.test(file) || (await stat(file).catch(() => null))?.isFile() !== true) continue;
    const next = parsePatroniText(file, await readFileText(file)).tree;
    if (tree?.name !== undefined && next.name !== undefined && tree.name !== next.name)
      throw invalidInput(path, "its files describe different nodes", "specify the file of each node instead");
    tree = merged(tree ?? {}, next);
  }
  if (tree === null) throw invalidInput(path, "the directory has no .yml or .yaml file", "specify patroni.yml");
  return { origin: path, tree };
}

/** A null removes the key. */
function merged(base: Tree, patch: Tree): Tree {
  const result = new Map(Object.entries(base));
  for (const [key, value] of Object.entries(patch)) {
    const before = result.get(key);
    if (value === null) result.delete(key);
    else result.set(key, isTree(before) && isTree(value) ? merged(before, value) : value);
  }
  return Object.fromEntries(result);
}

/** Patroni reads YAML 1.1, in which `on` is a boolean, and uses the last of two equal keys. JSON is a subset. */
export function parsePatroniText(origin: string, text: string): PatroniDocument {
  const exceeded = exceededYamlLimit(text);
  if (exceeded !== null) {
    const [detail = "", hint = ""] = exceeded.message.split("; ");
    throw invalidInput(origin, `line ${exceeded.line}: ${detail}`, hint);
  }
  const lineCounter = new LineCounter();
  const options = { version: "1.1", uniqueKeys: false, prettyErrors: false, logLevel: "error", lineCounter } as const;
  const document = parseDocument(text, options);
  const at = (offset = 0) => `line ${lineCounter.linePos(offset).line}`;
  // Such a space would silently move a key out of its section.
  const pasted = /^[ \t]*(?:[\w.-]+:|-)?[\u00a0\u2000-\u200b\u202f\u3000]|^```/m.exec(text);
  if (pasted !== null)
    throw invalidInput(
      origin,
      `${at(pasted.index)} has a non-ASCII space or a Markdown code fence`,
      "use the original file",
    );
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) {
    const kind = error.code.toLowerCase().replaceAll("_", " ");
    throw invalidInput(
      origin,
      `invalid YAML on ${at(error.pos[0])} (${kind})`,
      /\{[{%]/.test(text) ? TEMPLATE_HINT : "correct the syntax; indent with spaces",
    );
  }
  visit(document, {
    Map: (_, { items, range }) => {
      if (items.some(({ key }) => !isScalar(key)))
        throw invalidInput(origin, `${at(range?.[0])} has a key that is not a name`, TEMPLATE_HINT);
    },
    Scalar: (position, scalar) => {
      if (typeof scalar.value !== "symbol") scalar.value = scalarValue(scalar, position === "key");
    },
  });
  let tree: Value;
  try {
    tree = document.toJS({ maxAliasCount: 1000 });
    // Fails if an alias contains itself.
    JSON.stringify(tree);
  } catch {
    throw invalidInput(origin, "a YAML alias is undefined or recursive", "put values that begin with * in quotes");
  }
  if (!isTree(tree))
    throw invalidInput(origin, "the file does not contain `key: value` lines", "specify a Patroni configuration");
  return { origin, tree };
}

const TEMPLATE_HINT = "if the file is a template, specify the file that was generated from it";

function scalarValue({ value, source = "" }: Scalar, isKey: boolean): Value {
  if (typeof value === "string") return value;
  if (isKey) return source;
  // Unlike the YAML 1.1 specification, Patroni's parser reads `y` and `n` as strings.
  if (value === null || (typeof value === "boolean" && source.length > 1)) return value;
  return typeof value === "number" && !/^[-+]?[\d.]+$/.test(source) ? String(value) : source;
}
