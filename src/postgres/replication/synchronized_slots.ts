/**
 * Keeps logical subscribers from receiving rows that a failover would lose. From PostgreSQL 17 on, failover slots can
 * wait for physical slots: design/replication.md#user-slots
 */
import { findSelfAckName } from "../../core/quorum/enforcement.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { synchronizesSlots } from "../server/settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { traitsOf } from "../versions.js";
import { observeLeader, type WalsenderRow } from "./observe.js";
import { usesOwnSlot } from "./slots.js";

const SETTING = "synchronized_standby_slots";
/** The form to which every policy's `synchronous_standby_names` is compiled. */
const ANY = /^ANY (\d+) \((.*)\)$/;

/**
 * PostgreSQL waits for all listed slots and has no `ANY`, so list as many streaming followers as a commit needs. Slots
 * that are already listed are preferred. Returns null if too few followers are streaming, in which case commits block
 * too.
 */
export function slotsToWaitFor(
  names: string,
  walsenders: readonly WalsenderRow[],
  listed: readonly string[],
): readonly string[] | null {
  // A single remaining member acknowledges its own commits without a slot
  // (design/promotion.md#single-remaining-member).
  if (findSelfAckName(names) !== null) return [];
  const [, need = "", followers = ""] = ANY.exec(names) ?? [];
  const streaming = walsenders
    .filter(({ state, applicationName }) => state === "streaming" && followers.includes(`"${applicationName}"`))
    .filter(({ applicationName, slot }) => usesOwnSlot(applicationName, slot))
    .map(({ slot, flushLsn }) => ({ slot: slot ?? "", flushLsn: flushLsn ?? 0n }))
    .sort(
      (a, b) => Number(listed.includes(b.slot)) - Number(listed.includes(a.slot)) || (a.flushLsn < b.flushLsn ? 1 : -1),
    );
  if (need === "" || streaming.length < Number(need)) return null;
  return streaming
    .slice(0, Number(need))
    .map(({ slot }) => slot)
    .sort();
}

/**
 * Writes a running-transactions record if a failover slot exists and a consumer or follower connected within the last
 * minute. A synchronized slot persists only after passing such a record, which PostgreSQL itself writes every 15
 * seconds.
 */
const RUNNING_TRANSACTIONS = `
  select pg_log_standby_snapshot()
   where exists (select from pg_replication_slots where failover)
     and exists (select from pg_stat_replication where backend_start > clock_timestamp() - interval '1 minute')`;

/** A list that is left over must still follow the members, or it would block the next failover slot. */
const IN_USE = `
  select where current_setting('${SETTING}') <> '' or exists (select from pg_get_replication_slots() where failover)`;

async function mayHaveFailoverSlots(
  session: SqlRunner,
  { binaries, userSettings }: SafeStartOptions,
): Promise<boolean> {
  if (synchronizesSlots(binaries.major, userSettings)) return true;
  return traitsOf(binaries.major).decodesOnDemand && (await session.query(IN_USE)).length > 0;
}

/** Called periodically on the leader, to shorten the window in which a failover would lose a new slot. */
export async function expediteSlotSync(session: SqlRunner, start: SafeStartOptions): Promise<void> {
  if (await mayHaveFailoverSlots(session, start)) await session.query(RUNNING_TRANSACTIONS);
}

/** Called on the leader before it accepts clients, and periodically afterwards. */
export async function updateSynchronizedStandbySlots(session: SqlRunner, start: SafeStartOptions): Promise<void> {
  const isUserConfigured = Object.keys(start.userSettings ?? {}).some((name) => name.toLowerCase() === SETTING);
  if (isUserConfigured || !(await mayHaveFailoverSlots(session, start))) return;
  const { shown } = await oneRow<{ shown: string }>(session, `select current_setting('${SETTING}') as shown`);
  const listed = shown.split(",").map((name) => name.trim());
  const { names, walsenders } = await observeLeader(session);
  const desired = slotsToWaitFor(names, walsenders, listed);
  if (desired === null || desired.join() === listed.join()) return;
  await writeAutoConf(start.dataDir, { [SETTING]: desired.join(", ") }, start.user);
  await session.query("SELECT pg_reload_conf()");
}
