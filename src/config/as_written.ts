import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { nearestWord } from "../core/nearest_word.js";
import type { Problem } from "./problems.js";
import { resolvePath } from "./resolve.js";
import { KNOWN_KEYS } from "./schema.js";
import type { ConfigSource, Path } from "./source.js";
import { type Environment, expandVariables, showVariables } from "./text.js";

/** The values of a file with their variables, home folders and texts, ready to be checked. */
export interface Written {
  readonly value: unknown;
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
  /** Where `problems` are. The values there are undefined. */
  readonly refused: readonly Path[];
}

const PATHS: ReadonlySet<string> = new Set(["data_dir", "bin_dir", "password_file", "ca", "cert", "key"]);

type Kind =
  /** Read as a text, whatever YAML takes it for, and without variables: each node must have the same labels. */
  | "label"
  /** Goes to Postgres, and partly on to a shell, which has variables of its own. */
  | "postgres"
  | "path"
  | "name"
  | "other";

function kindOf(path: Path): Kind {
  // A policy selects nodes by the texts of their labels.
  if (path[0] === "policy" && path.includes("of")) return "label";
  const [block, key] = path[0] === "nodes" ? path.slice(2) : path;
  if (block === "labels") return "label";
  if (block === "postgres" && (key === "settings" || key === "hba")) return "postgres";
  if (path.length === 1 && block === "cluster") return "name";
  return PATHS.has(String(path.at(-1))) ? "path" : "other";
}

export function readWritten(source: ConfigSource, env: Environment): Written {
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  const refused: Path[] = [];
  const refuse = (path: Path, message: string) => {
    problems.push(source.problem(path, message));
    refused.push(path);
    return undefined;
  };

  const textOf = (text: string, path: Path): unknown => {
    const kind = kindOf(path);
    if (kind === "postgres") return text;
    if (kind === "label") {
      if (text.includes("${")) warnings.push(source.problem(path, LABEL_STAYS));
      return text;
    }
    if (kind === "path" && /^~|\$\{/.test(text) && existsSync(resolvePath(source.file, text))) {
      const folder = resolvePath(source.file, text);
      warnings.push(source.problem(path, `taken as ${folder}, which exists; write that path out, or move it away`));
      return folder;
    }
    const expanded = expandVariables(text, env);
    if ("problem" in expanded) return refuse(path, expanded.problem);
    if (kind !== "path" || !text.startsWith("~")) return expanded.text;
    if (!/^~(\/|$)/.test(text)) return refuse(path, `${text} names the home of another user; write the whole path`);
    return join(env.HOME || homedir(), expanded.text.slice(1));
  };

  const numberOf = (value: number | bigint | boolean, path: Path): unknown => {
    const kind = kindOf(path);
    const text = kind === "other" || kind === "path" ? undefined : source.writtenText(path);
    if (text === undefined || (kind === "postgres" && !/^[-+]?\d[\d.]*$/.test(text))) return value;
    return text;
  };

  const walk = (value: unknown, path: Path): unknown => {
    if (typeof value === "string") return textOf(showVariables(value), path);
    if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean")
      return numberOf(value, path);
    if (Array.isArray(value)) return value.map((item, i) => walk(item, [...path, i]));
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).map(([key, inner]) => [showVariables(key), inner] as const);
    const shown = path.length > 0 ? entries : entries.filter(([key]) => !isTemplate(source, key));
    return Object.fromEntries(shown.map(([key, inner]) => [key, walk(inner, [...path, key])]));
  };

  return { value: walk(source.value(), []), problems, warnings, refused };
}

/**
 * A block at the top that only holds what aliases refer to elsewhere, or is named `x-…` as in other tools' files. A key that
 * looks like a known one, which the file lacks, is that key misspelt.
 */
function isTemplate(source: ConfigSource, key: string): boolean {
  const known = KNOWN_KEYS[""] ?? [];
  if (known.includes(key)) return false;
  if (key.startsWith("x-")) return true;
  const meant = nearestWord(key, known);
  return (meant === undefined || source.has([meant])) && source.isTemplate([key]);
}

const LABEL_STAYS =
  "stays as it is written: labels have no variables, since all files must name the same ones; write the text";
