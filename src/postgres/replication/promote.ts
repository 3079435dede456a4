/** Promotes a revoked standby to the timeline of its term, and verifies the result: docs/development/postgres.md#promotion */
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/log/history.js";
import type { Lsn } from "../../core/log/lsn.js";
import { formatLsn, parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import { formatPosition } from "../../core/log/position.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { type Deadline, deadlineAfter, poll } from "../../platform/polling.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory, realHistoriesAbove } from "../data_directory/history_file.js";
import { writePlaceholders } from "../data_directory/placeholders.js";
import { renameRecycled } from "../data_directory/recycled_segments.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { IN_RECOVERY, type InRecoveryRow } from "../sql/replication.js";
import type { PostgresControl } from "./revoke.js";
import { serveOnly } from "./slots.js";
import { type LoadedNames, putNamesBeforePromotion } from "./sync_names.js";

export interface PromoteOptions {
  /** Stays open during the promotion. No setting of a user can stop it. */
  readonly session: SqlRunner;
  readonly control: Pick<PostgresControl, "setAutoConf" | "reload"> & LoadedNames;
  readonly dataDir: string;
  readonly user: OsUser;
  readonly term: Term;
  /** The answer of `finalPosition`. The promotion must start exactly there. */
  readonly position: Position;
  /** synchronous_standby_names of the new term; never empty. */
  readonly names: string;
  /** The names were set before, and a connection that was opened after that showed them. */
  readonly namesProven: boolean;
  /** Another session of the sidecar, which makes the slots meanwhile. */
  readonly slotSession: SqlRunner;
  /** Each gets a physical slot. */
  readonly followers: readonly NodeIdentity[];
  /** The sidecar's own backends. All other clients are ended, since the promotion would let them write. */
  readonly keepPids: readonly number[];
  /** Shuts the door and ends the sessions of clients. */
  readonly shutDoor: () => Promise<void>;
  /** Resolves once the state file says that this promotion begins: before that Postgres is only prepared. */
  readonly permitted: Promise<void>;
  readonly deadlineMs: number;
}

export interface Promoted {
  readonly kind: "promoted";
  readonly history: History;
  /** The switch point of the new timeline. */
  readonly switchLsn: Lsn;
  /** The flushed end of the WAL after recovery. */
  readonly flushLsn: Lsn;
  /** How long it took to set the names and shut the door, and then to leave recovery. */
  readonly namesMs: number;
  readonly recoveryMs: number;
}

export type PromoteOutcome =
  | Promoted
  /** Postgres was not asked to promote. The reason names the next step. */
  | { readonly kind: "refused"; readonly code: RefusedCode; readonly reason: string }
  /** Postgres may have promoted, perhaps wrongly. Fence it, start it safely, and never use this term again. */
  | { readonly kind: "failed"; readonly reason: string };

export type RefusedCode = "history_above" | "position_moved" | "not_in_recovery" | "names" | "sessions";

type NotPromoted = Exclude<PromoteOutcome, Promoted>;

/** Each look takes processor time from what it waits for. */
const POLL_MS = 3;
/** Repeat the request: Postgres can overlook one that arrives as the walreceiver dies. */
const REQUEST_EVERY_MS = 40;
const SQLSTATE_NOT_IN_RECOVERY = "55000";

export async function promote(options: PromoteOptions): Promise<PromoteOutcome> {
  const deadline = deadlineAfter(options.deadlineMs);
  const refusal = (await unfit(options)) ?? (await prepare(options, deadline));
  if (refusal !== undefined) return refusal;
  await options.permitted;
  const namesMs = deadline.elapsedMs();
  const left = await leaveRecovery(options.session, deadline);
  if (left === undefined) return failed(`Postgres is still in recovery after ${options.deadlineMs} ms`);
  // Remove the file of a request that Postgres no longer needed.
  await rm(join(options.dataDir, "promote"), { force: true });
  const recoveryMs = deadline.elapsedMs() - namesMs;
  const [verified] = await Promise.all([verify(options), restoreStandbySignal(options.dataDir, options.user)]);
  if (verified.kind === "failed") return verified;
  return { ...verified, namesMs, recoveryMs };
}

const PROMOTION_START = `
  select pg_is_in_recovery() as in_recovery,
         pg_last_wal_replay_lsn()::text as replay_lsn,
         (select count(*) from pg_stat_activity where backend_type = 'walreceiver') as receivers`;

/** Why this Postgres may not be promoted. Changes nothing. */
async function unfit({ session, dataDir, position, term }: PromoteOptions): Promise<NotPromoted | undefined> {
  const start = await oneRow<{ in_recovery: boolean; replay_lsn: string | null; receivers: string }>(
    session,
    PROMOTION_START,
  );
  if (!start.in_recovery)
    return refused("not_in_recovery", "Postgres is out of recovery already: fence it and start it safely");
  if (start.replay_lsn === null || parseLsn(start.replay_lsn) !== position.lsn) {
    return refused(
      "position_moved",
      `replay stands at ${start.replay_lsn ?? "nothing"}, not at ${formatPosition(position)}: recruit this node again`,
    );
  }
  if (start.receivers !== "0")
    return refused("position_moved", "a walreceiver runs: revoke and recruit this node again");
  // The new history would claim a timeline that this node never reached: docs/development/postgres.md#trap-4
  const [above] = await realHistoriesAbove(dataDir, position.timeline);
  if (above === undefined) return undefined;
  return refused(
    "history_above",
    `pg_wal has the history of timeline ${above}, which this node never reached: start it safely, then promote to ${term}`,
  );
}

/**
 * Ends every client session but the given ones, and returns those that were still there. It leaves out connections that
 * have not logged in, which Postgres 18 lists too: they meet the shut door.
 *
 * MATERIALIZED, because in one WHERE clause Postgres may call pg_terminate_backend before it checks the other
 * conditions, and end this very session.
 */
const END_CLIENTS = `
  with clients as materialized (
    select pid
      from pg_stat_activity
     where backend_type = 'client backend' and usesysid is not null and pid <> pg_backend_pid() and pid <> all ($1::int[])
  )
  select pid, pg_terminate_backend(pid) from clients`;

/** Does all that must be done before Postgres is asked to promote. */
async function prepare(options: PromoteOptions, deadline: Deadline): Promise<NotPromoted | undefined> {
  const { dataDir, term, user, position, namesProven } = options;
  const named = putNamesBeforePromotion({ ...options, proven: namesProven, deadlineMs: deadline.leftMs() });
  // The proof of new names opens connections, which `shutDoor` would end.
  const shut = namesProven ? options.shutDoor() : named.then(options.shutDoor);
  const [names] = await Promise.all([
    named,
    shut,
    serveOnly(options.slotSession, options.followers, deadline.leftMs()),
    writePlaceholders({ dataDir, held: position.timeline, term, user }),
    renameSegments(options),
  ]);
  if (names.kind === "failed") return refused("names", names.reason);
  const ended = await poll(deadline, POLL_MS, async () => {
    const rows = await options.session.query<{ pid: number }>(END_CLIENTS, [options.keepPids]);
    return rows.length === 0 ? true : undefined;
  });
  if (ended === undefined)
    return refused(
      "sessions",
      "sessions of clients do not end, and the promotion would let them write: kill their backends",
    );
  return undefined;
}

/** Postgres would do this during the promotion, and more slowly. */
async function renameSegments({ dataDir, term, position }: PromoteOptions): Promise<void> {
  const { walSegmentBytes } = await readControlData(dataDir);
  await renameRecycled({ dataDir, term, end: position.lsn, segmentBytes: BigInt(walSegmentBytes) });
}

async function leaveRecovery(session: SqlRunner, deadline: Deadline): Promise<true | undefined> {
  let requestedAtMs = Number.NEGATIVE_INFINITY;
  return poll(deadline, POLL_MS, async () => {
    if (deadline.elapsedMs() - requestedAtMs >= REQUEST_EVERY_MS) {
      requestedAtMs = deadline.elapsedMs();
      await requestPromotion(session);
    }
    // Poll with short queries: a long one would hold a snapshot, which replay may conflict with.
    return (await oneRow<InRecoveryRow>(session, IN_RECOVERY)).in_recovery ? undefined : true;
  });
}

/** `false`: pg_promote(true) holds a snapshot that delays replay, and polls only every 100 ms. */
const PROMOTE_REQUEST = "select pg_promote(false)";

async function requestPromotion(session: SqlRunner): Promise<void> {
  try {
    await session.query(PROMOTE_REQUEST);
  } catch (error) {
    if (!hasCode(error, SQLSTATE_NOT_IN_RECOVERY)) throw error;
  }
}

/** The promotion removed standby.signal. With the file back, any restart of this Postgres yields a standby. */
export async function restoreStandbySignal(dataDir: string, user: OsUser): Promise<void> {
  const handle = await open(join(dataDir, "standby.signal"), "w", 0o600);
  try {
    if (user.drop) await handle.chown(user.uid, user.gid);
    await Promise.all([handle.sync(), syncDirectory(dataDir)]);
  } finally {
    await handle.close();
  }
}

type Verified = Omit<Promoted, "namesMs" | "recoveryMs"> | Extract<PromoteOutcome, { kind: "failed" }>;

/** The first eight digits of the current WAL file are the timeline of new records. pg_control_checkpoint() lags. */
const PROMOTION_END = `
  select pg_walfile_name(pg_current_wal_insert_lsn()) as wal_file, pg_current_wal_flush_lsn()::text as flush_lsn`;

/** Postgres picks the timeline itself. So check the file that it writes to, and its new history file. */
async function verify({ session, dataDir, term, position }: PromoteOptions): Promise<Verified> {
  const end = await oneRow<{ wal_file: string; flush_lsn: string }>(session, PROMOTION_END);
  const timeline = BigInt(`0x${end.wal_file.slice(0, 8)}`);
  if (timeline !== term) return failed(`Postgres chose timeline ${timeline}, not ${term}`);
  const file = await readHistory(dataDir, term);
  if (file.kind !== "history")
    return failed(`timeline ${term} has no history: ${file.kind === "refused" ? file.reason : file.kind}`);
  const parent = file.history.ancestors.at(-1);
  if (parent === undefined || parent.timeline !== position.timeline || parent.end !== position.lsn) {
    const branched = parent === undefined ? "nothing" : `${parent.timeline}:${formatLsn(parent.end)}`;
    return failed(`timeline ${term} branched off ${branched}, not off ${formatPosition(position)}`);
  }
  return { kind: "promoted", history: file.history, switchLsn: parent.end, flushLsn: parseLsn(end.flush_lsn) };
}

/** Runs in the background after a promotion: pg_rewind finds the new timeline only after a checkpoint. */
export async function checkpoint(session: SqlRunner): Promise<void> {
  await session.query("checkpoint");
}

function refused(code: RefusedCode, reason: string): NotPromoted {
  return { kind: "refused", code, reason };
}

function failed(what: string): Extract<PromoteOutcome, { kind: "failed" }> {
  return { kind: "failed", reason: `${what}: fence, start safely and use a new term` };
}
