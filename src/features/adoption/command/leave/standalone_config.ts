/** Generates the contents of the configuration files for running PostgreSQL without Quorate. Performs no I/O. */
import { hasSeveralDots } from "../../../../postgres/managed_settings.js";

// Existing files contain these markers, so their text cannot change.
const BEGIN_MARKER = "# What was in force under Quorate, written by quorate leave. It is yours from now on.";
const END_MARKER = "# End of what quorate leave wrote.";

/** Appends the parameters, so that they override all other lines. Replaces the block added by an earlier call. */
export function withSettings(text: string, settings: Readonly<Record<string, string>>): string {
  const from = text.indexOf(BEGIN_MARKER);
  const to = text.indexOf(END_MARKER, from);
  const before = from < 0 || to < 0 ? text : text.slice(0, from) + text.slice(to + END_MARKER.length);
  const lines = Object.entries(settings).map(
    ([name, value]) =>
      `${hasSeveralDots(name) ? "# Not valid in this file; use ALTER ROLE ALL SET " : ""}${name} = ${quoted(value)}`,
  );
  return [...(before.trim() === "" ? [] : [before.trimEnd(), ""]), BEGIN_MARKER, ...lines, END_MARKER, ""].join("\n");
}

function quoted(value: string): string {
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

/**
 * Admits exactly the clients that Quorate admitted: a line that was removed from `postgres.hba` must not return with
 * the old file. Only that file's `local` lines are kept, which Quorate did not use, unless `localLines`
 * replaces them.
 */
export function hbaText(before: string, lines: readonly string[], localLines: readonly string[] | null = null): string {
  if (localLines !== null) return linesInEffect([...localLines, ...lines]);
  const local = before.split("\n").filter((line) => /^\s*local\s/.test(line));
  return [
    "# Written by quorate uninstall: this file's previous local lines, followed by the lines in effect under Quorate.",
    ...(local.length > 0 ? local : ["local all all peer", "local replication all peer"]),
    ...lines,
    "",
  ].join("\n");
}

export function linesInEffect(lines: readonly string[]): string {
  return ["# Written by quorate uninstall: the lines in effect under Quorate.", ...lines, ""].join("\n");
}

/** Whether any of these lines allows replication connections. */
export function allowsReplication(lines: readonly string[]): boolean {
  return lines.some((line) => /^\s*host\w*\s+("?[\w,]*\b)?replication\b/.test(line));
}

/**
 * Parameters left over from a restore that would pause, delay or promote a standby:
 * design/server.md#managed-parameters
 */
const RESTORE_PARAMETER =
  /^(recovery_target(_lsn|_name|_time|_timeline|_xid)?|recovery_min_apply_delay|promote_trigger_file)$/;
/** Parameters that would block commits or fetch another cluster's WAL. */
const UPSTREAM_PARAMETERS: ReadonlySet<string> = new Set(["primary_conninfo", "primary_slot_name", "restore_command"]);

/** Neutral values for parameters that cannot be empty. */
const NEUTRAL_VALUES: ReadonlyMap<string, string> = new Map([
  ["recovery_min_apply_delay", "0"],
  ["recovery_target_timeline", "latest"],
]);

/**
 * Returns neutral values for those parameters of an old configuration that must not take effect in a standalone server.
 */
export function neutralizeStaleSettings(names: readonly string[]): Readonly<Record<string, string>> {
  const stale = names.filter((name) => RESTORE_PARAMETER.test(name) || UPSTREAM_PARAMETERS.has(name));
  return Object.fromEntries(stale.map((name) => [name, NEUTRAL_VALUES.get(name) ?? ""]));
}
