/** The texts of the files by which a Postgres is started without Quorate. No I/O here. */

const BEGINS = "# What was in force under Quorate, written by quorate leave. It is yours from now on.";
const ENDS = "# End of what quorate leave wrote.";

/** Adds the settings at the end, where they beat all other lines. Replaces what an earlier call added. */
export function withSettings(text: string, settings: Readonly<Record<string, string>>): string {
  const from = text.indexOf(BEGINS);
  const to = text.indexOf(ENDS, from);
  const before = from < 0 || to < 0 ? text : text.slice(0, from) + text.slice(to + ENDS.length);
  const lines = Object.entries(settings).map(([name, value]) => `${name} = ${quoted(value)}`);
  return [...(before.trim() === "" ? [] : [before.trimEnd(), ""]), BEGINS, ...lines, ENDS, ""].join("\n");
}

function quoted(value: string): string {
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

/**
 * The clients that Quorate let in, and no others: a line that was taken out of `postgres.hba` must not come back with the old
 * file. Of that file the lines for local sockets stay, which Quorate had no use for.
 */
export function hbaText(before: string, lines: readonly string[]): string {
  const local = before.split("\n").filter((line) => /^\s*local\s/.test(line));
  return [
    "# Written by quorate leave: the local lines of this file, then those that were in force under Quorate.",
    ...(local.length > 0 ? local : ["local all all peer", "local replication all peer"]),
    ...lines,
    "",
  ].join("\n");
}

/** Whether any of these lines lets standbys in. */
export function letsStandbysIn(lines: readonly string[]): boolean {
  return lines.some((line) => /^\s*host\w*\s+("?[\w,]*\b)?replication\b/.test(line));
}

/** Settings that stop or promote a standby at a point of an old restore: docs/development/postgres.md#managed-parameters */
const OF_A_RESTORE =
  /^(recovery_target(_lsn|_name|_time|_timeline|_xid)?|recovery_min_apply_delay|promote_trigger_file)$/;
/** They would hang commits, or fetch a log that is not this one's. */
const OF_THE_OLD_CLUSTER: ReadonlySet<string> = new Set(["primary_conninfo", "primary_slot_name", "restore_command"]);

/** What has no empty value. */
const NEUTRAL: ReadonlyMap<string, string> = new Map([
  ["recovery_min_apply_delay", "0"],
  ["recovery_target_timeline", "latest"],
]);

/** Of the names in an old configuration, those that a plain start must not find in force, with a value that does nothing. */
export function leftOver(names: readonly string[]): Readonly<Record<string, string>> {
  const found = names.filter((name) => OF_A_RESTORE.test(name) || OF_THE_OLD_CLUSTER.has(name));
  return Object.fromEntries(found.map((name) => [name, NEUTRAL.get(name) ?? ""]));
}
