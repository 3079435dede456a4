/** The YAML form of cluster-wide settings, as `config show` prints it and `config apply` reads it. */

import { stringify } from "yaml";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { explainPasteArtifacts } from "../../../config/load.js";
import { firstProblems, formatProblem, type Problem } from "../../../config/problems.js";
import { settingText } from "../../../config/resolve.js";
import { ConfigSource, type Path } from "../../../config/source.js";
import { unmaskVariables } from "../../../config/text.js";
import type { SettingsDocument } from "../../../core/messages/cluster_settings.js";
import { nearestWord } from "../../../core/nearest_word.js";
import { LINE_KEYS } from "../decide.js";

export function formatDocument(document: SettingsDocument): string {
  const entries = Object.entries(document.settings).sort(([a], [b]) => (a < b ? -1 : 1));
  const lists = LINE_KEYS.flatMap((key) => {
    const lines = document[key];
    if (lines === null) return [`${key}: null # each node uses postgres.${key} of its configuration file`];
    return lines.length === 0 ? [`${key}: []`] : [`${key}:`, ...lines.map((line) => `  - ${formatScalar(line)}`)];
  });
  const settings = entries.map(([name, value]) => `  ${formatScalar(name)}: ${formatValue(value)}`);
  return `${[entries.length === 0 ? "settings: {}" : "settings:", ...settings, ...lists].join("\n")}\n`;
}

function formatScalar(text: string): string {
  return /\p{Cc}/u.test(text) ? JSON.stringify(text) : stringify(text, { lineWidth: 0, blockQuote: false }).trimEnd();
}

/** A number needs no quotes, because it is read back in its original spelling. */
export function formatValue(value: string): string {
  return /^-?\d+(\.\d+)?$/.test(value) ? value : formatScalar(value);
}

export function invalidFile(problems: readonly Problem[]): CommandFailed {
  return new CommandFailed(EXIT.configuration, "invalid_config", firstProblems(problems).map(formatProblem).join("\n"));
}

export type ParsedText =
  | { readonly kind: "document"; readonly document: SettingsDocument }
  /** A whole quorate.yaml. */
  | { readonly kind: "configuration" }
  /** Nothing but comments and white space. */
  | { readonly kind: "empty" };

/**
 * Checks only the structure. The nodes validate the names, values and lines.
 * @throws CommandFailed with the location of each error.
 */
export function parseDocumentText(file: string, text: string): ParsedText {
  const source = new ConfigSource(file, text);
  const syntax = source.syntaxProblems();
  if (syntax.length > 0) throw invalidFile(explainPasteArtifacts(source, syntax));
  const root = rootOf(source);
  if (root === null) return { kind: "empty" };
  if (!isMap(root)) throw invalidFile([source.problem([], "the file is not a map; begin it with `settings:`")]);
  if ("cluster" in root || "nodes" in root) return { kind: "configuration" };
  const problems: Problem[] = [];
  const refuse: Refuse = (path, message) => {
    problems.push(source.problem(path, message));
    return [];
  };
  const unknown = Object.keys(root).filter((key) => !KEYS.includes(key));
  for (const key of unknown) refuse([key], `unknown key; ${unknownKeyHint(key)}`);
  if (unknown.length === 0 && !("settings" in root))
    refuse([], "the key settings is missing, which would remove all parameters; to do that, write `settings: {}`");
  const document = {
    settings: readSettings(source, root.settings ?? {}, refuse),
    hba: readLines("hba", root.hba, refuse),
    ident: readLines("ident", root.ident, refuse),
  };
  if (problems.length > 0) throw invalidFile(explainPasteArtifacts(source, problems));
  return { kind: "document", document };
}

type Refuse = (path: Path, message: string) => [];

const KEYS: readonly string[] = ["settings", ...LINE_KEYS];

function unknownKeyHint(key: string): string {
  if (["postgresql", "bootstrap", "scope", "ttl", "loop_wait", "retry_timeout"].includes(key))
    return "quorate config import translates a Patroni configuration";
  const intended = key === "parameters" ? "settings" : nearestWord(key.replace(/^pg_/, ""), KEYS);
  return intended === undefined
    ? "use settings, hba or ident, with parameters indented below settings"
    : `did you mean ${intended}?`;
}

function rootOf(source: ConfigSource): unknown {
  try {
    return source.value();
  } catch {
    const message = "YAML: an alias is recursive or expands too many times; write the values without aliases";
    throw invalidFile([source.problem([], message)]);
  }
}

function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function readSettings(source: ConfigSource, settings: unknown, refuse: Refuse): Record<string, string> {
  const seen = new Set<string>();
  const entries = isMap(settings)
    ? Object.entries(settings)
    : refuse(["settings"], "not a map of parameters; write one `NAME: VALUE` per line, with a space after the colon");
  return Object.fromEntries(
    entries.flatMap(([written, value]) => {
      const [path, name] = [["settings", written], written.toLowerCase()];
      if (seen.has(name)) return refuse(path, "duplicate parameter, since names ignore case; remove one of them");
      seen.add(name);
      if (typeof value === "string") return [[name, unmaskVariables(value)]];
      if (typeof value === "boolean") return [[name, settingText(value)]];
      // 0640 is an octal number for PostgreSQL, and 1.10 may be a version.
      if (typeof value === "number") return [[name, source.sourceText(path) ?? String(value)]];
      if (value === null) return refuse(path, `no value; remove the line, or write "" for an empty string`);
      return refuse(path, "not a valid PostgreSQL parameter value; use a string, number or boolean");
    }),
  );
}

function readLines(key: string, lines: unknown, refuse: Refuse): readonly string[] | null {
  if (lines === undefined || lines === null) return null;
  // Lines pasted from PostgreSQL's file as one string, as in quorate.yaml.
  if (typeof lines === "string")
    return unmaskVariables(lines)
      .split(/\r?\n/)
      .filter((line) => !/^\s*(#|$)/.test(line));
  if (!Array.isArray(lines)) return refuse([key], "not a list of lines; begin each line with `- `");
  return lines.flatMap((line: unknown, index) =>
    typeof line === "string" ? [unmaskVariables(line)] : refuse([key, index], "not a line of text; put it in quotes"),
  );
}
