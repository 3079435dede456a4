/**
 * Manages the followers' physical slots. A slot allows one connection, so no follower counts twice. It also retains WAL
 * for a follower that is down: design/replication.md#replication-slots
 */

import { createHash } from "node:crypto";
import { Failure } from "../../core/failure.js";
import { followerOf } from "../../core/quorum/sync_standby_names.js";
import { nameInPostgres } from "../../core/ruleset/node_names.js";
import type { Incarnation, NodeId } from "../../core/ruleset/ruleset.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { KeptSlot } from "../../core/status/kept_slots.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import type { SqlRunner } from "../session/runner.js";
import { NOTHING_HIDDEN, TERMINATE_BACKENDS } from "../sql/replication.js";
import {
  CONFLICT_SLOT,
  SIDECAR_SLOTS,
  SLOT_COPY,
  SLOT_CREATE,
  SLOT_DROP,
  SLOTS_ADVANCE,
  type SlotRow,
} from "../sql/slots.js";

const SLOT_PREFIX = "quorate_";
/**
 * Retains unarchived WAL on every node, since a standby would otherwise remove it. An older sidecar mistakes it for the
 * slot of a former member and drops it.
 */
export const ARCHIVE_SLOT = "quorate_archive";
/** Together with the prefix and the longest node ID, this reaches PostgreSQL's limit of 63 characters. */
const INCARNATION_CHARS = 14;
const RELOCATION_CHARS = 8;
/** Retains a follower's WAL while its slot is replaced. No standby connects to it, and it lacks the prefix. */
const INTERIM_PREFIX = "quorateinterim";
const POLL_MS = 5;
const SQLSTATE_OBJECT_IN_USE = "55006";
const SQLSTATE_UNDEFINED_OBJECT = "42704";
const SQLSTATE_DUPLICATE_OBJECT = "42710";
/** Also `configuration_limit_exceeded`, `object_not_in_prerequisite_state`, and what PostgreSQL 15 uses for the latter. */
const SQLSTATES_NOT_COPIED = [SQLSTATE_UNDEFINED_OBJECT, SQLSTATE_DUPLICATE_OBJECT, "53400", "55000", "0A000"];

/**
 * Returns a follower's slot name, such as `quorate_n2_8f3a09c2b71d4e`. Names are unique, because `nameInPostgres` is
 * unique and an incarnation contains no `_`. A wiped node keeps its ID, so the incarnation is included to leave
 * leftover processes of its predecessor without a slot (design/invariants.md#h8). A relocation
 * replaces the end of the incarnation for the same reason.
 */
export function slotName({ id, incarnation, relocation }: SlotOwner): string {
  const short = incarnation
    .toLowerCase()
    .replace(/[^a-z0-9]/g, "0")
    .slice(0, INCARNATION_CHARS);
  const name = `${SLOT_PREFIX}${nameInPostgres(id)}_${short}`;
  if (relocation === undefined) return name;
  return stemOf(name) + shortHash(relocation);
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, RELOCATION_CHARS);
}

function interimSlotOf(slot: string): string {
  return INTERIM_PREFIX + shortHash(slot);
}

/** The owner of the slot that this node uses on its leader. */
export function ownSlot(node: {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  readonly slotRelocation?: () => string | undefined;
}): SlotOwner {
  return { id: node.self, incarnation: node.incarnation, relocation: node.slotRelocation?.() };
}

/** The part of the name that all slots of an incarnation have. */
function stemOf(slot: string): string {
  return slot.slice(0, Math.max(slot.lastIndexOf("_") + 1, slot.length - RELOCATION_CHARS));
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
 * Only `restrictToFollowers` replaces the slot of a relocated node, because both of its servers would count otherwise.
 * @param isCurrent whether `followers` still applies, so that a slot that has just been dropped is not created again.
 */
export async function ensureSlots(
  session: SqlRunner,
  followers: readonly SlotOwner[],
  isCurrent = () => true,
): Promise<readonly string[]> {
  // One query, so that it finds the previous, the interim or the new slot while another session replaces one.
  const all = await session.query<SlotRow>(SIDECAR_SLOTS, ["quorate%"]);
  const rows = all.filter(isMemberSlot);
  const isBeingReplaced = (name: string) => all.some(({ slot_name }) => slot_name === interimSlotOf(name));
  if (!isCurrent()) return [];
  for (const row of rows) if (row.lost && row.active_pid === null) await tryDropSlot(session, row.slot_name);
  const present = new Set(rows.filter((row) => !row.lost || row.active_pid !== null).map((row) => row.slot_name));
  const missing = followers
    .map(slotName)
    .filter((name) => !present.has(name) && predecessorOf(name, rows) === undefined && !isBeingReplaced(name));
  for (const name of missing) await createSlot(session, name);
  return missing;
}

/** The slot that the same incarnation had before a relocation, if it still retains WAL. */
function predecessorOf(slot: string, rows: readonly SlotRow[]): string | undefined {
  const isOther = (name: string) => name !== slot && !isRelaySlot(name) && stemOf(name) === stemOf(slot);
  return rows.find((row) => isOther(row.slot_name) && (!row.lost || row.active_pid !== null))?.slot_name;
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
 * follower's name. The other slots are dropped, which prevents reconnection. The new slot of a relocated node retains
 * the WAL of its previous one, and the two never exist together.
 * @throws if a connection outlasts the deadline.
 */
export async function restrictToFollowers(
  session: SqlRunner,
  followers: readonly SlotOwner[],
  deadlineMs: number,
): Promise<void> {
  const expected = followers.map(slotName);
  const rows = await listMemberSlots(session);
  const copies: { readonly interim: string; readonly slot: string }[] = [];
  try {
    for (const slot of expected.filter((name) => rows.every(({ slot_name }) => slot_name !== name))) {
      const [source, interim] = [predecessorOf(slot, rows), interimSlotOf(slot)];
      if (source !== undefined && (await tryCopySlot(session, source, interim, true))) copies.push({ interim, slot });
    }
    await dropOtherSlots(session, followers, deadlineMs);
    for (const { interim, slot } of copies) await tryCopySlot(session, interim, slot, false);
  } finally {
    for (const { interim } of copies) await tryDropSlot(session, interim);
  }
  await ensureSlots(session, followers);
}

async function dropOtherSlots(session: SqlRunner, followers: readonly SlotOwner[], deadlineMs: number): Promise<void> {
  const expected = followers.map(slotName);
  const ids = followers.map(({ id }) => id.toLowerCase());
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
    throw new Failure("DISCONNECT_FAILED", `could not disconnect a former follower within ${deadlineMs} ms`, {
      hint: "find its walsender in pg_stat_replication and kill that process",
    });
}

/** @returns false if no slot is free, or the source retains no WAL. The follower may then need the archive or a clone. */
async function tryCopySlot(session: SqlRunner, source: string, target: string, isTemporary: boolean): Promise<boolean> {
  try {
    await session.query(SLOT_COPY, [source, target, isTemporary]);
    return true;
  } catch (error) {
    if (SQLSTATES_NOT_COPIED.some((code) => hasCode(error, code))) return false;
    throw error;
  }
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
 * slot is recreated once its node reports a position. The new slot of a relocated node retains the WAL of its previous one.
 */
export async function maintainStandbySlots(session: SqlRunner, kept: readonly KeptSlot[]): Promise<void> {
  const expected = new Map(kept.map(({ node, has }) => [slotName(node), has]));
  const remaining = new Set<string>();
  const rows = await listMemberSlots(session);
  for (const name of expected.keys()) {
    const source = rows.some(({ slot_name }) => slot_name === name) ? undefined : predecessorOf(name, rows);
    if (source !== undefined && (await tryCopySlot(session, source, name, false))) remaining.add(name);
  }
  for (const { slot_name, active_pid, lost, pins_rows } of rows) {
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
  followers: readonly SlotOwner[],
  kept: readonly KeptSlot[] | null,
  isCurrent?: () => boolean,
): Promise<void> {
  if (role === "leader") await ensureSlots(session, followers, isCurrent);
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
  return (await session.query<SlotRow>(SIDECAR_SLOTS, [`${SLOT_PREFIX}%`])).filter(isMemberSlot);
}

function isMemberSlot({ slot_name }: SlotRow): boolean {
  return slot_name.startsWith(SLOT_PREFIX) && slot_name !== ARCHIVE_SLOT;
}
