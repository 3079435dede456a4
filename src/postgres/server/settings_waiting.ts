/**
 * Computes which settings wait for a restart of Postgres (`pending`), and which a restart would not bring either
 * (`held`). `settings_look.ts` reads what it needs.
 */
import { lookUp } from "../../core/look_up.js";
import { AS_HIGH_AS_THE_PRIMARY, type HeldSetting, type PendingSetting } from "../../core/messages/postgres_facts.js";
import { refuseSetting } from "../managed_settings.js";
import type { SettingWaitingRow } from "../sql/configuration.js";
import { SLOT_TIMEOUT } from "./settings.js";
import { LEADER_TIMEOUTS } from "./timeouts.js";

export interface Settings {
  /** The command line of the running Postgres. */
  readonly running: ReadonlyMap<string, string>;
  /** The command line, and our file, of the next start. */
  readonly wanted: ReadonlyMap<string, string>;
  readonly filed: Readonly<Record<string, string>>;
  readonly userSettings: Readonly<Record<string, string>>;
}

const NEEDS_SLOTS =
  "it would end the slots of nodes that are away and of the archive; rejoin.keep_wal limits what a slot holds back";
/** Shown for a setting that stands nowhere: Postgres' own default may be a number in another unit. */
export const THE_DEFAULT = "the default";

/** The settings in which the next start differs from the running Postgres. The caller asks Postgres about them. */
export function namesToAsk({ running, wanted, filed }: Settings): string[] {
  const names = new Set([...running.keys(), ...wanted.keys(), ...Object.keys(filed)]);
  // The path of our file is no setting of the operator.
  names.delete("config_file");
  // An older sidecar put these on the command line. They change with the role of this Postgres.
  for (const name of Object.keys(LEADER_TIMEOUTS)) if (lookUp(filed, name) === undefined) names.delete(name);
  // Postgres itself reports changes in our file. That fails if a setting stood on the command line at the last start,
  // or if an older sidecar started Postgres without the file.
  const taken = (name: string) => (running.has("config_file") && !wanted.has(name) ? lookUp(filed, name) : undefined);
  return [...names].filter((name) => (running.get(name) ?? taken(name)) !== (wanted.get(name) ?? lookUp(filed, name)));
}

export function pendingAndHeld(
  settings: Settings,
  rows: readonly SettingWaitingRow[],
): { readonly pending: readonly PendingSetting[]; readonly held: readonly HeldSetting[] } {
  const asked = new Set(namesToAsk(settings));
  const pending: PendingSetting[] = [];
  const held = heldUp(settings);
  for (const row of rows) {
    if (row.error !== null && row.filed !== null) {
      held.push({ name: row.name, wanted: row.filed, runs: row.shown, why: `Postgres refuses it: ${row.error}` });
      continue;
    }
    const to = asked.has(row.name)
      ? afterStart(settings, row)
      : row.on_command_line
        ? null
        : (row.filed ?? THE_DEFAULT);
    if (to !== null && to !== row.shown && to !== row.raw && (asked.has(row.name) || row.pending))
      pending.push({ name: row.name, from: row.shown, to });
    const altered = row.altered && settings.wanted.has(row.name) && !OF_A_RESTORE.test(row.name) ? row.filed : null;
    if (altered !== null && ![to, row.shown, row.raw].includes(altered))
      held.push({ name: row.name, wanted: altered, runs: row.shown, why: beaten(row.name, altered) });
  }
  return { pending: pending.sort(byName), held: held.sort(byName) };
}

/** A restore from an archive leaves them in postgresql.auto.conf. Nobody waits for them once it is done. */
const OF_A_RESTORE = /^(recovery_target|recovery_end_command$|restore_command$|archive_cleanup_command$)/;

/** Why a value of ALTER SYSTEM is not in force. An adopted Postgres may bring some that no configuration may have. */
function beaten(name: string, value: string): string {
  const refused = refuseSetting(name, value, 0)?.reason;
  return refused === undefined
    ? "ALTER SYSTEM set it, but the sidecar's command line beats that: set it in postgres.settings"
    : `ALTER SYSTEM set it, and Quorate does not take it: ${refused}; remove it from postgresql.auto.conf`;
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}

/** The value after the next start; null: as now. */
function afterStart({ wanted, filed }: Settings, row: SettingWaitingRow): string | null {
  const said = wanted.get(row.name) ?? lookUp(filed, row.name) ?? row.filed;
  return said ?? (row.raw === row.boot ? null : THE_DEFAULT);
}

/**
 * Settings that the operator set lower than the log needs: every start is that of a standby, so they stay higher. And the
 * one that would end our slots.
 */
function heldUp({ wanted, userSettings }: Settings): HeldSetting[] {
  return Object.entries(userSettings).flatMap(([name, value]) => {
    const used = wanted.get(name);
    if (name === SLOT_TIMEOUT && used !== undefined && Number.parseFloat(value) !== 0)
      return [{ name, wanted: value, runs: used, why: NEEDS_SLOTS }];
    if (used === undefined || !AS_HIGH_AS_THE_PRIMARY.has(name) || !(Number(used) > Number(value))) return [];
    const why = `the WAL was written with ${used}, and Postgres starts as a standby, which needs at least as much`;
    return [{ name, wanted: value, runs: used, why }];
  });
}
