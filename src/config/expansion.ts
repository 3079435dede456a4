import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { nearestWord } from "../core/nearest_word.js";
import type { Problem } from "./problems.js";
import { resolvePath } from "./resolve.js";
import { KNOWN_KEYS } from "./schema.js";
import type { ConfigSource, Path } from "./source.js";
import { type Environment, expandVariables, unmaskVariables } from "./text.js";

/**
 * The values of a file, ready for validation: variables and `~` are expanded, and string values keep their original
 * spelling.
 */
export interface ExpandedValues {
  readonly value: unknown;
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
  /** The paths of `problems`. The values at these paths are undefined. */
  readonly refused: readonly Path[];
}

const PATHS: ReadonlySet<string> = new Set([
  "data_dir",
  "bin_dir",
  "upgrade_bin_dir",
  "password_file",
  "ca",
  "cert",
  "key",
]);
const BACKUP_PATH = /^(backup|restore_from)\.(repository\.path|(repository\.s3\.)?\w+_file)$/;

type Kind =
  /**
   * Always read as a string, whatever its YAML type. Variables are not expanded, because all nodes must have the same
   * labels.
   */
  | "label"
  /** Passed to PostgreSQL and sometimes on to a shell, which expands its own variables. */
  | "postgres"
  | "path"
  | "name"
  | "other";

function kindOf(path: Path): Kind {
  // A policy selects nodes by their label strings.
  if (path[0] === "policy" && path.includes("of")) return "label";
  const [block, key] = path[0] === "nodes" ? path.slice(2) : path;
  if (block === "labels") return "label";
  if (block === "postgres" && (key === "settings" || key === "hba" || key === "ident")) return "postgres";
  if (path.length === 3 && key === "commands" && path[2] !== "not_found_code") return "postgres";
  if (path.length === 3 && block === "masking") return "path";
  if (path.length === 1 && block === "cluster") return "name";
  if (path.length === 2 && key === "stanza") return "name";
  return PATHS.has(String(path.at(-1))) || BACKUP_PATH.test(path.join(".")) ? "path" : "other";
}

export function expandValues(source: ConfigSource, env: Environment): ExpandedValues {
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  const refused: Path[] = [];
  const refuse = (path: Path, message: string) => {
    problems.push(source.problem(path, message));
    refused.push(path);
    return undefined;
  };

  const expandString = (text: string, path: Path): unknown => {
    const kind = kindOf(path);
    if (kind === "postgres") return text;
    if (kind === "label") {
      if (text.includes("${")) warnings.push(source.problem(path, LABEL_NOT_EXPANDED));
      return text;
    }
    if (kind === "path" && /^~|\$\{/.test(text) && existsSync(resolvePath(source.file, text))) {
      const directory = resolvePath(source.file, text);
      warnings.push(
        source.problem(
          path,
          `not expanded, because the literal path ${directory} exists; write that path in full, or rename it`,
        ),
      );
      return directory;
    }
    const expanded = expandVariables(text, env);
    if ("problem" in expanded) return refuse(path, expanded.problem);
    if (kind !== "path" || !text.startsWith("~")) return expanded.text;
    if (!/^~(\/|$)/.test(text))
      return refuse(path, `${text} refers to another user's home directory; write the absolute path`);
    return join(env.HOME || homedir(), expanded.text.slice(1));
  };

  const preserveSpelling = (value: number | bigint | boolean, path: Path): unknown => {
    const kind = kindOf(path);
    const text = kind === "other" || kind === "path" ? undefined : source.sourceText(path);
    if (text === undefined || (kind === "postgres" && !/^[-+]?\d[\d.]*$/.test(text))) return value;
    return text;
  };

  const walk = (value: unknown, path: Path): unknown => {
    if (typeof value === "string") return expandString(unmaskVariables(value), path);
    if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean")
      return preserveSpelling(value, path);
    if (Array.isArray(value)) return value.map((item, i) => walk(item, [...path, i]));
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).map(([key, inner]) => [unmaskVariables(key), inner] as const);
    const retained = path.length > 0 ? entries : entries.filter(([key]) => !isTemplate(source, key));
    return Object.fromEntries(retained.map(([key, inner]) => [key, walk(inner, [...path, key])]));
  };

  return { value: walk(source.value(), []), problems, warnings, refused };
}

/**
 * Whether a top-level key only holds YAML anchors for use elsewhere, or is named `x-…` as in other tools. A key that
 * resembles a known key missing from the file is treated as a misspelling instead.
 */
function isTemplate(source: ConfigSource, key: string): boolean {
  const known = KNOWN_KEYS[""] ?? [];
  if (known.includes(key)) return false;
  if (key.startsWith("x-")) return true;
  const intended = nearestWord(key, known);
  return (intended === undefined || source.has([intended])) && source.isTemplate([key]);
}

const LABEL_NOT_EXPANDED =
  "variables are not expanded in labels, which must be identical in all files; write the literal value";
