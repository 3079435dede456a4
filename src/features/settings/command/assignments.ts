/** Parses the arguments of `quorate config set`. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { KNOWN_KEYS } from "../../../config/schema.js";
import { lookUp } from "../../../core/lookup.js";

/** Returns the values by lower-case name. Null removes a parameter. */
export function parseAssignments(assignments: readonly string[], unset: readonly string[]): Map<string, string | null> {
  const values = new Map<string, string | null>();
  for (const [typed, value] of [...assignments.map(parseAssignment), ...unset.map((name) => [name, null] as const)]) {
    const name = typed.trim().toLowerCase();
    if (!/^[^\s=]+$/.test(name)) throw invalid(`invalid parameter name "${typed}"`, "use a name such as work_mem");
    if (values.has(name)) throw invalid(`parameter ${name} is specified twice`, "specify it once");
    if (value !== null) refuseConfigurationKey(name);
    values.set(name, value);
  }
  if (values.size === 0) throw invalid("no parameter specified", "specify NAME=VALUE or --unset NAME");
  return values;
}

function parseAssignment(text: string): readonly [string, string] {
  const at = text.indexOf("=");
  if (at === -1) throw invalid(`invalid argument "${text}"`, "use NAME=VALUE without spaces, such as work_mem=64MB");
  const [name, value] = [text.slice(0, at), text.slice(at + 1).trim()];
  // patronictl removes a parameter this way.
  if (value === "null")
    throw invalid(`ambiguous value null for ${name}`, `use --unset ${name}, or "${name}='null'" for the word itself`);
  // Accept the quoting of postgresql.conf.
  const quoted = /^'((?:[^']|'')*)'$/.exec(value)?.[1];
  // The trailing space of a prefix separates it from the message.
  const plain = name.trim().toLowerCase() === "log_line_prefix" ? text.slice(at + 1).trimStart() : value;
  return [name, quoted?.replaceAll("''", "'") ?? plain];
}

/** PostgreSQL accepts any name with a dot as the parameter of an extension, so the mistake would go unnoticed. */
function refuseConfigurationKey(name: string): void {
  const parameter = /^(?:postgresql\.parameters|(?:postgres\.)?settings)\.(.+)/.exec(name)?.[1];
  if (parameter !== undefined) throw invalid(`${name} is not a PostgreSQL parameter`, `use the name ${parameter}`);
  if (/^(postgres(ql)?\.)?(pg_)?(hba|ident)$/.test(name))
    throw invalid(`${name} is not a PostgreSQL parameter`, "change these lines with quorate config edit");
  const [block = "", key = ""] = name.split(".");
  if (/^(postgres|postgresql|nodes)\./.test(name) || lookUp(KNOWN_KEYS, block)?.includes(key) === true)
    throw invalid(`${name} is not a PostgreSQL parameter`, "change other keys in the configuration file");
}

function invalid(what: string, hint: string): CommandFailed {
  return new CommandFailed(EXIT.usage, "invalid_argument", what, { hint });
}
