/** Reads what a restore would discard on this node, for the confirmation. */
import type { RestoreRecord } from "../../../../core/status/leaderships.js";
import { type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import type { Position, Term } from "../../../../core/wal/position.js";
import { forkPoint } from "../../../../postgres/data_directory/diverged_wal.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { readRestores } from "../../../../postgres/rulesets/restore_table.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { oneRow } from "../../../../postgres/session/runner.js";

export interface InspectedDatabase {
  readonly lsn: Lsn;
  readonly physicalSlots: string[];
  readonly logicalSlots: string[];
  /** The enabled ones. */
  readonly subscriptions: string[];
  readonly lastRestore: RestoreRecord | null;
}

const userSlots = (type: string) => `
  array(select slot_name::text from pg_replication_slots
         where slot_type = '${type}' and not temporary and not starts_with(slot_name, 'quorate_') order by 1)`;

const INSPECT = `
  select (case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end)::text as lsn,
         ${userSlots("physical")} as physical, ${userSlots("logical")} as logical,
         array(select subname::text from pg_subscription where subenabled order by 1) as subscriptions`;

type InspectRow = { lsn: string; physical: string[]; logical: string[]; subscriptions: string[] };

/** Returns null if PostgreSQL is not running, or stops meanwhile. */
export async function inspectDatabase(instance: Instance | null): Promise<InspectedDatabase | null> {
  if (instance === null) return null;
  try {
    return await instance.withSession(async (session) => {
      const { lsn, physical, logical, subscriptions } = await oneRow<InspectRow>(session, INSPECT);
      const lastRestore = (await readRestores(session)).at(-1) ?? null;
      return { lsn: parseLsn(lsn), physicalSlots: physical, logicalSlots: logical, subscriptions, lastRestore };
    });
  } catch (error) {
    if (instance.lost !== null) return null;
    throw error;
  }
}

/** Returns the end of the WAL that a copy shares with this timeline of the node's data, or null if it is unknown. */
export async function sharedEnd(
  { dir, position }: { readonly dir: string; readonly position: Position },
  dataDir: string,
  timeline: Term,
): Promise<Lsn | null> {
  const [copy, own] = await Promise.all([readHistory(dir, position.timeline), readHistory(dataDir, timeline)]);
  if (copy.kind !== "history" || own.kind !== "history") return null;
  const fork = forkPoint(copy.history, own.history)?.lsn ?? position.lsn;
  return fork < position.lsn ? fork : position.lsn;
}
