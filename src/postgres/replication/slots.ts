/**
 * The physical slots through which followers stream. A slot admits one connection, so no follower counts twice. It also
 * keeps the WAL that an absent follower needs: docs/development/postgres.md#replication-slots
 */
import { formatLsn, type Lsn } from "../../core/log/lsn.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { nameInPostgres } from "../../core/ruleset/node_names.js";
import type { KeptSlot } from "../../core/status/kept_slots.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import type { SqlRunner } from "../session/runner.js";
import { TERMINATE_BACKENDS } from "../sql/replication.js";
import { SLOT_CREATE, SLOT_DROP, SLOTS_ADVANCE, SLOTS_OURS, type SlotRow } from "../sql/slots.js";

const SLOT_PREFIX = "quorate_";
/**
 * Holds the WAL that the archive still lacks, on each node: a standby would remove it. An older sidecar takes it for the
 * slot of a former member, and drops it.
 */
export const ARCHIVE_SLOT = "quorate_archive";
/** With the prefix and the longest id this makes 63 characters, the most that Postgres allows. */
const INCARNATION_CHARS = 14;
const POLL_MS = 5;
const SQLSTATE_OBJECT_IN_USE = "55006";

/**
 * The slot of a follower, such as `quorate_n2_8f3a09c2b71d4e`. No two nodes have the same `nameInPostgres`, and an
 * incarnation has no `_`, so no two followers share a slot. The incarnation is part of it: a wiped node streams under its old id, and the remains of
 * the old incarnation must find no slot (docs/development/protocol.md#h8).
 */
export function slotName({ id, incarnation }: NodeIdentity): string {
  const short = incarnation
    .toLowerCase()
    .replace(/[^a-z0-9]/g, "0")
    .slice(0, INCARNATION_CHARS);
  return `${SLOT_PREFIX}${nameInPostgres(id)}_${short}`;
}

/**
 * Creates the missing slots, and reserves their WAL at once. Replaces a slot whose WAL is gone, since no follower can
 * stream through it. Keeps the others. Returns the names created.
 */
export async function ensureSlots(
  session: SqlRunner,
  liveIncarnations: readonly NodeIdentity[],
): Promise<readonly string[]> {
  const rows = await ours(session);
  for (const row of rows) if (row.lost && row.active_pid === null) await session.query(SLOT_DROP, [row.slot_name]);
  const present = new Set(rows.filter((row) => !row.lost || row.active_pid !== null).map((row) => row.slot_name));
  const missing = liveIncarnations.map(slotName).filter((name) => !present.has(name));
  for (const name of missing) await session.query(SLOT_CREATE, [name, true]);
  return missing;
}

/**
 * Walsenders that hold a slot of the sidecar that is not in $1, or use a follower's name (`n2@7`) without a slot. A
 * clone under way has another name (`n2-clone@7`), and goes on.
 */
const WALSENDERS_UNSERVED = `
  select r.pid
    from pg_stat_replication r
    left join pg_replication_slots s on s.active_pid = r.pid
   where (s.slot_name like 'quorate\\_%' and s.slot_name <> all ($1::text[]))
      or (s.slot_name is null and r.state <> 'backup' and r.application_name ~ '^[A-Za-z][A-Za-z0-9_.-]*@[0-9]+r?$'
          and r.application_name !~ '-clone@')`;

/**
 * Gives these followers a slot each, and ends every other connection that uses a slot of ours or a follower's name.
 * Without a slot it cannot come back. @throws when a connection does not end in time.
 */
export async function serveOnly(
  session: SqlRunner,
  liveIncarnations: readonly NodeIdentity[],
  deadlineMs: number,
): Promise<void> {
  const wanted = liveIncarnations.map(slotName);
  const ended = await poll(deadlineAfter(deadlineMs), POLL_MS, async () => {
    const clients = await session.query<{ pid: number }>(WALSENDERS_UNSERVED, [wanted]);
    if (clients.length > 0) await session.query(TERMINATE_BACKENDS, [clients.map(({ pid }) => pid)]);
    const others = (await ours(session)).filter(({ slot_name }) => !wanted.includes(slot_name));
    // A slot that is still held is dropped in the next round.
    let held = 0;
    for (const { slot_name, active_pid } of others)
      if (active_pid !== null || !(await dropUnheld(session, slot_name))) held += 1;
    return clients.length === 0 && held === 0 ? true : undefined;
  });
  if (ended === undefined)
    throw new Error(`the connection of a former follower does not end within ${deadlineMs} ms; kill its walsender`);
  await ensureSlots(session, liveIncarnations);
}

/** @returns false if the former follower has come back through it, which takes its walreceiver a few milliseconds. */
async function dropUnheld(session: SqlRunner, slot: string): Promise<boolean> {
  try {
    await session.query(SLOT_DROP, [slot]);
    return true;
  } catch (error) {
    if (!hasCode(error, SQLSTATE_OBJECT_IN_USE)) throw error;
    return false;
  }
}

/**
 * On a standby: keeps slots for the other members, since Postgres does not copy them, and this node may lead one day.
 * Creates missing ones, moves the others, and drops those of nodes that are members no more. A lost slot is made again
 * once its node reports a position.
 */
export async function keepSlots(session: SqlRunner, kept: readonly KeptSlot[]): Promise<void> {
  const wanted = new Map(kept.map(({ node, has }) => [slotName(node), has]));
  const left = new Set<string>();
  for (const { slot_name, active_pid, lost, pins_rows } of await ours(session)) {
    const has = wanted.get(slot_name);
    // A slot through which a follower streamed while this node led may still hold old rows, and pass that on.
    const drop = has === undefined || (lost && has !== null) || pins_rows;
    if (drop && active_pid === null) await session.query(SLOT_DROP, [slot_name]);
    else left.add(slot_name);
  }
  for (const name of wanted.keys()) if (!left.has(name)) await session.query(SLOT_CREATE, [name, true]);
  const known = [...wanted].flatMap(([name, has]) => (has === null ? [] : [{ name, has: formatLsn(has) }]));
  await session.query(SLOTS_ADVANCE, [known.map(({ name }) => name), known.map(({ has }) => has)]);
}

/** Runs now and then: a leader replaces its followers' lost slots, and a follower keeps slots for other members. */
export async function maintainSlots(
  session: SqlRunner,
  as: "leader" | "follower",
  liveIncarnations: readonly NodeIdentity[],
  kept: readonly KeptSlot[] | null,
): Promise<void> {
  if (as === "leader") await ensureSlots(session, liveIncarnations);
  else if (kept !== null) await keepSlots(session, kept);
}

/** Runs on a leader. @param has where the WAL begins that the archive lacks; null: nothing is archived. */
export async function keepArchiveSlot(session: SqlRunner, has: Lsn | null): Promise<void> {
  const rows = await session.query<SlotRow>(SLOTS_OURS, [ARCHIVE_SLOT]);
  const useless = rows.filter(({ active_pid, lost }) => active_pid === null && (lost || has === null));
  for (const { slot_name } of useless) await session.query(SLOT_DROP, [slot_name]);
  if (has === null) return;
  if (rows.length === useless.length) await session.query(SLOT_CREATE, [ARCHIVE_SLOT, true]);
  await session.query(SLOTS_ADVANCE, [[ARCHIVE_SLOT], [formatLsn(has)]]);
}

async function ours(session: SqlRunner): Promise<SlotRow[]> {
  const rows = await session.query<SlotRow>(SLOTS_OURS, [`${SLOT_PREFIX}%`]);
  return rows.filter(({ slot_name }) => slot_name !== ARCHIVE_SLOT);
}
