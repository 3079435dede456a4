/**
 * Manages the followers' physical slots. A slot allows one connection, so no follower counts twice. It also retains WAL
 * for a follower that is down: docs/development/replication.md#replication-slots
 */

import { followerOf } from "../../core/quorum/sync_standby_names.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { nameInPostgres } from "../../core/ruleset/node_names.js";
import type { KeptSlot } from "../../core/status/kept_slots.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import type { SqlRunner } from "../session/runner.js";
import { NOTHING_HIDDEN, TERMINATE_BACKENDS } from "../sql/replication.js";
import { CONFLICT_SLOT, SIDECAR_SLOTS, SLOT_CREATE, SLOT_DROP, SLOTS_ADVANCE, type SlotRow } from "../sql/slots.js";

const SLOT_PREFIX = "quorate_";
/**
 * Retains unarchived WAL on every node, since a standby would otherwise remove it. An older sidecar mistakes it for the
 * slot of a former member and drops it.
 */
export const ARCHIVE_SLOT = "quorate_archive";
/** Together with the prefix and the longest node ID, this reaches PostgreSQL's limit of 63 characters. */
const INCARNATION_CHARS = 14;
const POLL_MS = 5;
const SQLSTATE_OBJECT_IN_USE = "55006";
const SQLSTATE_UNDEFINED_OBJECT = "42704";
const SQLSTATE_DUPLICATE_OBJECT = "42710";

/**
 * Returns a follower's slot name, such as `quorate_n2_8f3a09c2b71d4e`. Names are unique, because `nameInPostgres` is
 * unique and an incarnation contains no `_`. A wiped node keeps its ID, so the incarnation is included to leave
 * leftover processes of its predecessor without a slot (docs/development/invariants.md#h8).
 */
export function slotName({ id, incarnation }: NodeIdentity): string {
  const short = incarnation
    .toLowerCase()
    .replace(/[^a-z0-9]/g, "0")
    .slice(0, INCARNATION_CHARS);
  return `${SLOT_PREFIX}${nameInPostgres(id)}_${short}`;
}

const FOLLOWER_SLOT = new RegExp(`^${SLOT_PREFIX}(\\w+)_(?:[0-9a-f]{${INCARNATION_CHARS}}|via\\d+)$`);

/** The follower's `nameInPostgres`, also for a relay slot. Null for any other slot. */
export function followerOfSlot(slot: string): string | null {
  return FOLLOWER_SLOT.exec(slot)?.[1] ?? null;
}

/** Whether a connection with this application name uses a slot of the follower that it claims to be. */
export function usesOwnSlot(applicationName: string, slot: string | null): boolean {
  return slot?.replace(/[a-z0-9]+$/, "") === `${SLOT_PREFIX}${nameInPostgres(followerOf(applicationName))}_`;
}

/** Whether `relay_slots.ts` manages the slot. An incarnation is hexadecimal, so no follower's slot matches. */
export function isRelaySlot(name: string): boolean {
  return /_via\d+$/.test(name);
}

/**
 * Creates missing slots, reserving WAL immediately, and recreates lost ones. Returns the names of the created slots.
 */
export async function ensureSlots(
  session: SqlRunner,
  liveIncarnations: readonly NodeIdentity[],
): Promise<readonly string[]> {
  const rows = await listMemberSlots(session);
  for (const row of rows) if (row.lost && row.active_pid === null) await tryDropSlot(session, row.slot_name);
  const present = new Set(rows.filter((row) => !row.lost || row.active_pid !== null).map((row) => row.slot_name));
  const missing = liveIncarnations.map(slotName).filter((name) => !present.has(name));
  for (const name of missing) await createSlot(session, name);
  return missing;
}

/**
 * Walsenders that hold a sidecar slot that is not in $1, or have no slot and the name (`n2@7`) of a follower in $2. A
 * running clone has a different name (`n2-clone@7`) and is not affected.
 */
const UNEXPECTED_WALSENDERS = `
  select r.pid
    from pg_stat_replication r
    left join pg_replication_slots s on s.active_pid = r.pid
   where ${NOTHING_HIDDEN}
     and (s.slot_name like 'quorate\\_%' and s.slot_name <> all ($1::text[])
          or s.slot_name is null and r.state <> 'backup' and r.application_name ~ '@[0-9]+r?$'
             and lower(split_part(r.application_name, '@', 1)) = any ($2::text[]))`;

/**
 * Ensures a slot for each given follower, and terminates every other connection that uses a sidecar slot or a
 * follower's name. The other slots are dropped, which prevents reconnection.
 * @throws if a connection outlasts the deadline.
 */
export async function restrictToFollowers(
  session: SqlRunner,
  liveIncarnations: readonly NodeIdentity[],
  deadlineMs: number,
): Promise<void> {
  const expected = liveIncarnations.map(slotName);
  const ids = liveIncarnations.map(({ id }) => id.toLowerCase());
  const ended = await poll(deadlineAfter(deadlineMs), POLL_MS, async () => {
    const clients = await session.query<{ pid: number }>(UNEXPECTED_WALSENDERS, [expected, ids]);
    if (clients.length > 0) await session.query(TERMINATE_BACKENDS, [clients.map(({ pid }) => pid)]);
    const others = (await listMemberSlots(session)).filter(({ slot_name }) => !expected.includes(slot_name));
    // A slot that is still active is dropped in the next round.
    let activeCount = 0;
    for (const { slot_name, active_pid } of others)
      if (active_pid !== null || !(await tryDropSlot(session, slot_name))) activeCount += 1;
    return clients.length === 0 && activeCount === 0 ? true : undefined;
  });
  if (ended === undefined)
    throw new Error(
      `could not disconnect a former follower within ${deadlineMs} ms. Hint: find its walsender in ` +
        "pg_stat_replication and kill that process.",
    );
  await ensureSlots(session, liveIncarnations);
}

/** An operation and the periodic maintenance may create the same slot concurrently. */
async function createSlot(session: SqlRunner, slot: string): Promise<void> {
  await session.query(SLOT_CREATE, [slot, true]).catch((error: unknown) => {
    if (!hasCode(error, SQLSTATE_DUPLICATE_OBJECT)) throw error;
  });
}

/** @returns false if the former follower has reconnected to the slot, which takes only a few milliseconds. */
export async function tryDropSlot(session: SqlRunner, slot: string): Promise<boolean> {
  try {
    await session.query(SLOT_DROP, [slot]);
    return true;
  } catch (error) {
    if (hasCode(error, SQLSTATE_UNDEFINED_OBJECT)) return true;
    if (!hasCode(error, SQLSTATE_OBJECT_IN_USE)) throw error;
    return false;
  }
}

/**
 * Maintains slots for the other members on a standby, which needs them after a promotion because PostgreSQL does not
 * replicate physical slots. Creates missing slots, advances existing ones and drops those of former members. A lost
 * slot is recreated once its node reports a position.
 */
export async function maintainStandbySlots(session: SqlRunner, kept: readonly KeptSlot[]): Promise<void> {
  const expected = new Map(kept.map(({ node, has }) => [slotName(node), has]));
  const remaining = new Set<string>();
  for (const { slot_name, active_pid, lost, pins_rows } of await listMemberSlots(session)) {
    if (isRelaySlot(slot_name)) continue;
    const has = expected.get(slot_name);
    // A slot used while this node was the leader may still have an xmin, which standby feedback would pass to the new
    // leader.
    const drop = has === undefined || (lost && has !== null) || pins_rows;
    if (drop && active_pid === null) await session.query(SLOT_DROP, [slot_name]);
    else remaining.add(slot_name);
  }
  for (const name of expected.keys()) if (!remaining.has(name)) await createSlot(session, name);
  const known = [...expected].flatMap(([name, has]) => (has === null ? [] : [{ name, has: formatLsn(has) }]));
  await session.query(SLOTS_ADVANCE, [known.map(({ name }) => name), known.map(({ has }) => has)]);
}

/** Called periodically. A leader recreates lost slots, and a follower maintains slots for the other members. */
export async function maintainSlots(
  session: SqlRunner,
  role: "leader" | "follower",
  liveIncarnations: readonly NodeIdentity[],
  kept: readonly KeptSlot[] | null,
): Promise<void> {
  if (role === "leader") await ensureSlots(session, liveIncarnations);
  else if (kept !== null) await maintainStandbySlots(session, kept);
}

/** Maintains the archive slot on the leader. @param lsn start of the unarchived WAL, or null if archiving is off. */
export async function maintainArchiveSlot(session: SqlRunner, lsn: Lsn | null): Promise<void> {
  const rows = await session.query<SlotRow>(SIDECAR_SLOTS, [ARCHIVE_SLOT]);
  const obsolete = rows.filter(({ active_pid, lost }) => active_pid === null && (lost || lsn === null));
  for (const { slot_name } of obsolete) await session.query(SLOT_DROP, [slot_name]);
  if (lsn === null) return;
  if (rows.length === obsolete.length) await session.query(SLOT_CREATE, [ARCHIVE_SLOT, true]);
  await session.query(SLOTS_ADVANCE, [[ARCHIVE_SLOT], [formatLsn(lsn)]]);
}

/** Drops the member, relay and archive slots, which only a sidecar advances. Returns the names of all remaining slots. */
export async function dropSidecarSlots(session: SqlRunner): Promise<readonly string[]> {
  for (const { slot_name } of await session.query<SlotRow>(SIDECAR_SLOTS, [`${SLOT_PREFIX}%`]))
    await tryDropSlot(session, slot_name);
  const remaining = await session.query<{ slot_name: string }>(
    "select slot_name from pg_replication_slots where slot_name <> $1 order by slot_name",
    [CONFLICT_SLOT],
  );
  return remaining.map(({ slot_name }) => slot_name);
}

export async function listMemberSlots(session: SqlRunner): Promise<SlotRow[]> {
  const rows = await session.query<SlotRow>(SIDECAR_SLOTS, [`${SLOT_PREFIX}%`]);
  return rows.filter(({ slot_name }) => slot_name !== ARCHIVE_SLOT);
}
