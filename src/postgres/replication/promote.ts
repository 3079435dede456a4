/**
 * Promotes a revoked standby to the timeline of its term, and verifies the result:
 * design/promotion.md#promotion
 */

import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { formatPosition } from "../../core/wal/position.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { type Deadline, deadlineAfter, poll } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { signal } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory, realHistoriesAbove } from "../data_directory/history_file.js";
import { completeUnloggedRestore, prepareUnloggedRestore } from "../data_directory/kept_unlogged.js";
import { writePlaceholders } from "../data_directory/placeholders.js";
import { findPostmaster } from "../data_directory/postmaster_pid.js";
import { renameRecycled } from "../data_directory/recycled_segments.js";
import { OIDS_PER_RECORD } from "../data_directory/wal_records.js";
import { SESSION_EXIT_MS } from "../server/client_access.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import { serverDeadline } from "../server/server_progress.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { IN_RECOVERY, type InRecoveryRow, NOTHING_HIDDEN } from "../sql/replication.js";
import type { PostgresControl } from "./revoke.js";
import { restrictToFollowers } from "./slots.js";
import { applySyncStandbyNamesBeforePromotion, type LoadedNames } from "./sync_names.js";

export interface PromoteOptions {
  /** Stays open during the promotion, and is unaffected by user settings. */
  readonly session: SqlRunner;
  readonly control: Pick<PostgresControl, "setAutoConf" | "reload"> & LoadedNames;
  readonly dataDir: string;
  readonly user: OsUser;
  readonly term: Term;
  /** The result of `finalPosition`. The new timeline must fork exactly here. */
  readonly position: Position;
  /** synchronous_standby_names of the new term; never empty. */
  readonly names: string;
  /** True if `names` was set earlier and confirmed on a new connection. */
  readonly namesConfirmed: boolean;
  /** A second sidecar session, which creates the slots concurrently. */
  readonly slotSession: SqlRunner;
  /** Each follower gets a physical slot. */
  readonly followers: readonly SlotOwner[];
  /** The sidecar's backends. All other client backends are terminated, since they could write after the promotion. */
  readonly keepPids: readonly number[];
  /** Rejects new client connections and terminates existing ones. */
  readonly closeClientAccess: () => Promise<void>;
  /** Resolves once the state file records the promotion. Until then the server is only prepared. */
  readonly permitted: Promise<void>;
  /** For the round trips of the preparation. */
  readonly deadlineMs: number;
  /** How long the end of recovery may make no progress. Defaults to `deadlineMs`. */
  readonly stallMs?: number;
}

export interface Promoted {
  readonly kind: "promoted";
  readonly history: History;
  /** The switch point of the new timeline. */
  readonly switchLsn: Lsn;
  /** The flush LSN after recovery. */
  readonly flushLsn: Lsn;
  /** Duration of the preparation, followed by that of ending recovery. */
  readonly namesMs: number;
  readonly recoveryMs: number;
}

export type PromoteOutcome =
  | Promoted
  /** No promotion was requested. The reason includes the next step. */
  | { readonly kind: "refused"; readonly code: RefusedCode; readonly reason: string }
  /**
   * The server may have been promoted, possibly incorrectly. The caller must fence it, restart it as a standby and
   * never reuse the term.
   */
  | { readonly kind: "failed"; readonly reason: string };

export type RefusedCode = "history_above" | "position_moved" | "not_in_recovery" | "names";

type NotPromoted = Exclude<PromoteOutcome, Promoted>;

/** Polling competes for CPU with the promotion itself. */
const POLL_MS = 3;
/** The request is repeated because PostgreSQL can miss one that arrives while the walreceiver exits. */
const REQUEST_INTERVAL_MS = 40;
const SQLSTATE_NOT_IN_RECOVERY = "55000";

export async function promote(options: PromoteOptions): Promise<PromoteOutcome> {
  const deadline = deadlineAfter(options.deadlineMs);
  const refusal = (await checkPreconditions(options)) ?? (await prepare(options, deadline));
  if (refusal !== undefined) return refusal;
  await options.permitted;
  await prepareUnloggedRestore(options, options.position);
  return finish(options, deadline);
}

/** Requests a promotion as `pg_ctl promote` does, from a standby that accepts no SQL. `completePromotion` must follow. */
export async function signalPromotion(
  options: Pick<PromoteOptions, "dataDir" | "user" | "term" | "position">,
): Promise<void> {
  const { dataDir, user, term, position } = options;
  await writePlaceholders({ dataDir, held: position.timeline, term, user });
  await prepareUnloggedRestore(options, position);
  await writeFileDurably({ path: join(dataDir, "promote"), content: "", user, sync: "none" });
  const postmaster = await findPostmaster(dataDir);
  if (postmaster === null || !signal(postmaster, "SIGUSR1")) throw new Error("PostgreSQL is not running");
}

/** Verifies the promotion, and takes the steps that normally precede it. The server has had no client since its start. */
export async function completePromotion(options: PromoteOptions): Promise<PromoteOutcome> {
  const outcome = await finish(options, deadlineAfter(options.deadlineMs));
  if (outcome.kind !== "promoted") return outcome;
  await restrictToFollowers(options.slotSession, options.followers, options.deadlineMs);
  const names = await applySyncStandbyNamesBeforePromotion({ ...options, confirmed: false });
  return names.kind === "failed" ? failed(names.reason) : outcome;
}

async function finish(options: PromoteOptions, deadline: Deadline): Promise<PromoteOutcome> {
  const namesMs = deadline.elapsedMs();
  const { session, dataDir, stallMs = options.deadlineMs } = options;
  const recoveryEnded = await endRecovery(session, serverDeadline(knownPostmaster(dataDir), stallMs));
  if (recoveryEnded === undefined)
    return failed(`PostgreSQL is still in recovery after ${stallMs} ms without progress`);
  // A repeated request may have left its signal file behind.
  await rm(join(options.dataDir, "promote"), { force: true });
  const recoveryMs = deadline.elapsedMs() - namesMs;
  const [verified] = await Promise.all([
    skipOidRange(options.session).then(() => verifyTimeline(options)),
    restoreStandbySignal(options.dataDir, options.user),
    completeUnloggedRestore(dataDir),
  ]);
  if (verified.kind === "failed") return verified;
  return { ...verified, namesMs, recoveryMs };
}

/** In a select list, generate_series needs no temporary file. pg_nextoid needs no transaction ID, and changes no row. */
const TAKE_OIDS = `
  select count(pg_nextoid('pg_catalog.pg_am', 'oid', 'pg_catalog.pg_am_oid_index'))
    from (select generate_series(1, $1::int)) as numbers`;

/**
 * A crashed primary can have files in the next range of OIDs, and its replay would take them for those of a relation
 * that this server creates. One more OID reserves this server's own range before any client uses it:
 * design/promotion.md#leftover-relation-files
 */
async function skipOidRange(session: SqlRunner): Promise<void> {
  await session.query(TAKE_OIDS, [OIDS_PER_RECORD + 1]);
}

const PROMOTION_START = `
  select pg_is_in_recovery() as in_recovery,
         pg_last_wal_replay_lsn()::text as replay_lsn,
         (select count(*) from pg_stat_activity where backend_type = 'walreceiver') as receivers
   where ${NOTHING_HIDDEN}`;

/** Checks the preconditions of a promotion without changing anything. */
async function checkPreconditions({
  session,
  dataDir,
  position,
  term,
}: PromoteOptions): Promise<NotPromoted | undefined> {
  const start = await oneRow<{ in_recovery: boolean; replay_lsn: string | null; receivers: string }>(
    session,
    PROMOTION_START,
  );
  if (!start.in_recovery)
    return refused("not_in_recovery", "PostgreSQL is not in recovery; it must be fenced and restarted as a standby");
  if (start.replay_lsn === null || parseLsn(start.replay_lsn) !== position.lsn) {
    return refused(
      "position_moved",
      `replay LSN is ${start.replay_lsn ?? "unknown"}, expected ${formatPosition(position)}; this node must be ` +
        "recruited again",
    );
  }
  if (start.receivers !== "0")
    return refused("position_moved", "a walreceiver is running; this node must be recruited again");
  // The new history file would list a timeline that this node never reached: design/postgres.md#trap-4
  const [above] = await realHistoriesAbove(dataDir, position.timeline);
  if (above === undefined) return undefined;
  return refused(
    "history_above",
    `pg_wal contains the history file of timeline ${above}, which this node never reached; PostgreSQL must be ` +
      `restarted as a standby before promotion to timeline ${term}`,
  );
}

/**
 * Terminates all client backends except those in $1, and returns their PIDs. Unauthenticated connections, which
 * PostgreSQL 18 also lists, are skipped because pg_hba.conf rejects them.
 *
 * Without MATERIALIZED, PostgreSQL could evaluate pg_terminate_backend before the other conditions and terminate this
 * session.
 */
const TERMINATE_CLIENTS = `
  with clients as materialized (
    select pid
      from pg_stat_activity
     where backend_type = 'client backend' and usesysid is not null and pid <> pg_backend_pid() and pid <> all ($1::int[])
       and ${NOTHING_HIDDEN}
  )
  select pid, pg_terminate_backend(pid) from clients`;

/** Performs all steps that must precede the promotion request. */
async function prepare(options: PromoteOptions, deadline: Deadline): Promise<NotPromoted | undefined> {
  const { dataDir, term, user, position, namesConfirmed } = options;
  const namesApplied = applySyncStandbyNamesBeforePromotion({
    ...options,
    confirmed: namesConfirmed,
    deadlineMs: deadline.remainingMs(),
  });
  // Confirming new names opens connections, which `closeClientAccess` would terminate.
  const accessClosed = namesConfirmed ? options.closeClientAccess() : namesApplied.then(options.closeClientAccess);
  const [names] = await Promise.all([
    namesApplied,
    accessClosed,
    restrictToFollowers(options.slotSession, options.followers, deadline.remainingMs()),
    writePlaceholders({ dataDir, held: position.timeline, term, user }),
    renameSegments(options),
  ]);
  if (names.kind === "failed") return refused("names", names.reason);
  // A session that is still running after the signal can start no further statement.
  await poll(deadlineAfter(SESSION_EXIT_MS), POLL_MS, async () => {
    const rows = await options.session.query<{ pid: number }>(TERMINATE_CLIENTS, [options.keepPids]);
    return rows.length === 0 ? true : undefined;
  });
  return undefined;
}

/** PostgreSQL would otherwise do this during the promotion, more slowly. */
async function renameSegments({ dataDir, term, position }: PromoteOptions): Promise<void> {
  const { walSegmentBytes } = await readControlData(dataDir);
  await renameRecycled({ dataDir, term, end: position.lsn, segmentBytes: BigInt(walSegmentBytes) });
}

export async function endRecovery(session: SqlRunner, deadline: Deadline): Promise<true | undefined> {
  let requestedAtMs = Number.NEGATIVE_INFINITY;
  return poll(deadline, POLL_MS, async () => {
    if (deadline.elapsedMs() - requestedAtMs >= REQUEST_INTERVAL_MS) {
      requestedAtMs = deadline.elapsedMs();
      await requestPromotion(session);
    }
    // Poll with short queries, because a long one would hold a snapshot that can conflict with replay.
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

/** Recreates the standby.signal that the promotion removed, so that any restart yields a standby. */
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

/** The first eight digits of the WAL file name are the current timeline. pg_control_checkpoint() lags behind. */
const PROMOTION_END = `
  select pg_walfile_name(pg_current_wal_insert_lsn()) as wal_file, pg_current_wal_flush_lsn()::text as flush_lsn`;

/** PostgreSQL chooses the timeline itself, so verify the current WAL file name and the new history file. */
export async function verifyTimeline(
  options: Pick<PromoteOptions, "session" | "dataDir" | "term" | "position">,
): Promise<Verified> {
  const { session, dataDir, term, position } = options;
  const end = await oneRow<{ wal_file: string; flush_lsn: string }>(session, PROMOTION_END);
  const timeline = BigInt(`0x${end.wal_file.slice(0, 8)}`);
  if (timeline !== term) return failed(`PostgreSQL chose timeline ${timeline} instead of ${term}`);
  const file = await readHistory(dataDir, term);
  if (file.kind !== "history")
    return failed(
      `could not read the history file of timeline ${term}: ${file.kind === "refused" ? file.reason : file.kind}`,
    );
  const parent = file.history.ancestors.at(-1);
  if (parent === undefined || parent.timeline !== position.timeline || parent.end !== position.lsn) {
    const forkPoint = parent === undefined ? "an unknown position" : `${parent.timeline}:${formatLsn(parent.end)}`;
    return failed(`timeline ${term} forked at ${forkPoint} instead of ${formatPosition(position)}`);
  }
  return { kind: "promoted", history: file.history, switchLsn: parent.end, flushLsn: parseLsn(end.flush_lsn) };
}

/** Writes all dirty buffers at full speed. */
export async function checkpoint(session: SqlRunner): Promise<void> {
  await session.query("checkpoint");
}

function refused(code: RefusedCode, reason: string): NotPromoted {
  return { kind: "refused", code, reason };
}

function failed(detail: string): Extract<PromoteOutcome, { kind: "failed" }> {
  return {
    kind: "failed",
    reason: `${detail}; PostgreSQL must be fenced, restarted as a standby and promoted in a new term (a new election)`,
  };
}
