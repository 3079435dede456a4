/**
 * Logical subscribers must not be ahead of what a failover keeps: a row that a subscriber has, and the next leader has
 * not, comes back to it as another one. From version 17 on Postgres lets slots that are marked for failover wait for
 * physical ones: docs/development/postgres.md#user-slots
 */
import { ownCopyIn } from "../../core/quorum/enforcement.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { synchronizesSlots } from "../server/settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { observeLeader, type WalsenderRow } from "./observe.js";

const SETTING = "synchronized_standby_slots";
/** The form in which `synchronous_standby_names` is compiled. */
const ANY = /^ANY (\d+) \((.*)\)$/;

/**
 * Postgres waits for all slots of its list, and has no `ANY`. So the list names as many followers that stream as a commit
 * waits for. Those that were named stay, as long as they stream. Null: too few stream, so no commit returns either.
 */
export function slotsToWaitFor(
  names: string,
  walsenders: readonly WalsenderRow[],
  named: readonly string[],
): readonly string[] | null {
  // The last member waits for its own copy, which no slot serves (docs/development/postgres.md#single-remaining-member).
  if (ownCopyIn(names) !== null) return [];
  const [, need = "", followers = ""] = ANY.exec(names) ?? [];
  const streaming = walsenders
    .filter(({ state, applicationName }) => state === "streaming" && followers.includes(`"${applicationName}"`))
    .flatMap(({ slot, flushLsn }) => (slot === null ? [] : [{ slot, flushLsn: flushLsn ?? 0n }]))
    .sort(
      (a, b) => Number(named.includes(b.slot)) - Number(named.includes(a.slot)) || (a.flushLsn < b.flushLsn ? 1 : -1),
    );
  if (need === "" || streaming.length < Number(need)) return null;
  return streaming
    .slice(0, Number(need))
    .map(({ slot }) => slot)
    .sort();
}

/**
 * Logs which transactions run, if a consumer or a follower has connected within the last minute while a slot is marked for
 * failover. A follower keeps its copy of such a slot only once the slot has passed such a record, and Postgres itself writes
 * one every 15 seconds.
 */
const RUNNING_TRANSACTIONS = `
  select pg_log_standby_snapshot()
   where exists (select from pg_replication_slots where failover)
     and exists (select from pg_stat_replication where backend_start > clock_timestamp() - interval '1 minute')`;

/** Runs on a leader now and then: the less time passes until a follower has a copy of each slot, the fewer failovers lose one. */
export async function hurryCopies(session: SqlRunner, { binaries, userSettings }: SafeStartOptions): Promise<void> {
  if (synchronizesSlots(binaries.major, userSettings)) await session.query(RUNNING_TRANSACTIONS);
}

/** Runs on a leader: before clients come in, and then now and then. */
export async function holdSubscribersBack(session: SqlRunner, start: SafeStartOptions): Promise<void> {
  const chosen = Object.keys(start.userSettings ?? {}).some((name) => name.toLowerCase() === SETTING);
  if (chosen || !synchronizesSlots(start.binaries.major, start.userSettings)) return;
  const { shown } = await oneRow<{ shown: string }>(session, `select current_setting('${SETTING}') as shown`);
  const named = shown.split(",").map((name) => name.trim());
  const { names, walsenders } = await observeLeader(session);
  const wanted = slotsToWaitFor(names, walsenders, named);
  if (wanted === null || wanted.join() === named.join()) return;
  await writeAutoConf(start.dataDir, { [SETTING]: wanted.join(", ") }, start.user);
  await session.query("SELECT pg_reload_conf()");
}
