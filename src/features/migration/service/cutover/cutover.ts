/**
 * The cutover: the serving cluster blocks writes, its last changes arrive, and the other cluster starts to accept
 * writes. A rollback is the same procedure with the clusters exchanged.
 * docs/operations/online-migration.md#how-the-cutover-works
 */

import { setTimeout as sleep } from "node:timers/promises";
import { connectionErrorMessage } from "../../../../platform/errors.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import { turnToEnter } from "../../decide.js";
import type { CutoverRequest, CutoverResult, Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { howToFinish } from "../replication/leader_tracking.js";
import { passMarkers } from "../replication/markers.js";
import { recreateLostSlots, startReverseReplication } from "../replication/reverse.js";
import { slotOf } from "../replication/subscription.js";
import { catalogVersion } from "../schema/fingerprints.js";
import { connectPrimary, STATE_DATABASE, withSession } from "../session.js";
import { requireSameMigration } from "../source_address.js";
import {
  awaitQuorum,
  commitDurably,
  type MigratedDatabase,
  type MigrationState,
  readState,
  stateIn,
} from "../state.js";
import { upgradeMigration } from "../upgrade.js";
import { requireAllDatabases, requireNoPreparedTransactions, requireSameSchema } from "./completeness.js";
import { copyLargeObjects } from "./large_objects.js";
import { resumeClients } from "./pause_clients.js";
import {
  concurrentCutover,
  type PreparedCutover,
  prepareCutover,
  requireUnbrokenReplication,
  servesAt,
  undoPreparation,
} from "./prepare.js";
import { terminateSessions } from "./terminate_sessions.js";
import { OPEN_LIMIT_MS, tryCleanup, withTimeLimit } from "./time_limit.js";
import { copySequences } from "./unreplicated.js";
import { blockWritesFor, runStep } from "./write_block.js";
import { createWriteTriggers, dropWriteTriggersAfterCutover } from "./write_triggers.js";

const RECONNECT_LIMIT_MS = 60_000;
const RECONNECT_INTERVAL_MS = 500;

export async function cutover(request: CutoverRequest): Promise<CutoverResult> {
  const [from, to] = [await requireState(request.from), await requireState(request.to)];
  await requireSameMigration(request.to, to, request.from);
  await requireSameMigration(request.from, from, request.to);
  if (from.access.state === "follows") return resumeCutover(request, from, to);
  // A cluster that was restored from a backup has no record of a later cutover.
  if (to.access.state !== "follows" || to.access.turn !== from.access.turn)
    throw new MigrationRefused(
      "migration state differs between source and target. Another cutover is running, or one cluster was restored from a backup",
      "see quorate migrate status, and let applications write to one cluster only",
      "state_mismatch",
    );
  if (from.access.state === "shut") await cancelAbandonedAttempt(request.from, from);
  await requireUnbrokenReplication(request, to);
  await upgradeMigration(request.from, request.to, request);
  const prepared = await prepareCutover(request, from);
  try {
    const pausedMs = await transferWrites(prepared);
    return { pausedMs, noWayBack: await afterOpening(request, from.databases, from.access.turn + 1) };
  } finally {
    for (const client of prepared.sessions) destroyClient(client);
  }
}

/** @param from has stopped serving, or has never served. */
async function resumeCutover(
  request: CutoverRequest,
  from: MigrationState,
  to: MigrationState,
): Promise<CutoverResult> {
  if (to.access.state === "follows" && to.access.turn > from.access.turn)
    throw new MigrationRefused(
      `neither cluster accepts writes: a cutover away from ${request.to.name} was interrupted`,
      howToFinish(request.to, to.access),
      "opposite_cutover_unfinished",
    );
  if (from.leader !== null || from.access.turn === 0)
    throw new MigrationRefused(
      `${request.to.name} already accepts writes`,
      "see quorate migrate status",
      "already_serving",
    );
  request.report(`finishing an interrupted cutover to ${request.to.name}`);
  await withSession(request.from, STATE_DATABASE, awaitQuorum);
  // Clients are waiting, so the cluster opens even without the slots. The result then reports that no rollback is
  // possible.
  await withTimeLimit(recreateLostSlots(request.to, from.databases), OPEN_LIMIT_MS, "no slot was created").catch(
    (error: unknown) => request.report(`could not prepare reverse replication: ${connectionErrorMessage(error)}`),
  );
  // The step does nothing if that cluster has opened already.
  await withSession(request.to, STATE_DATABASE, (client) =>
    runStep(client, "enter", { turn: turnToEnter(from.access), attempt: "" }),
  );
  // The pause request of the interrupted command would keep the pooler clients of a standalone server waiting.
  await tryCleanup(withSession(request.from, STATE_DATABASE, (client) => resumeClients(client, null)));
  return { pausedMs: null, noWayBack: await afterOpening(request, from.databases, from.access.turn) };
}

/**
 * Applications write to the other cluster by now, so no failure here fails the cutover.
 * @returns why no rollback is possible.
 */
async function afterOpening(request: CutoverRequest, databases: readonly MigratedDatabase[], turn: number) {
  const { to, report } = request;
  const noRollback = await startReverseReplication(request, databases, turn);
  try {
    for (const { name } of databases)
      if (await servesAt(to, turn))
        await withSession(to, name, (client) => dropWriteTriggersAfterCutover(client, report));
  } catch (error) {
    report(`inactive triggers remain on ${to.name} until quorate migrate end: ${connectionErrorMessage(error)}`);
  }
  return noRollback;
}

async function requireState(endpoint: Endpoint): Promise<MigrationState> {
  const state = await readState(endpoint);
  if (state !== null) return state;
  throw new MigrationRefused(
    `${endpoint.name} has no migration`,
    "start one with quorate migrate start",
    "no_migration",
  );
}

async function cancelAbandonedAttempt(endpoint: Endpoint, { access }: MigrationState): Promise<void> {
  await withSession(endpoint, STATE_DATABASE, (client) =>
    runStep(client, "unblock", { turn: access.turn, attempt: access.attempt ?? "" }),
  );
}

/** @returns the write pause in milliseconds. */
async function transferWrites(prepared: PreparedCutover): Promise<number> {
  const { from, to, state, attempt, deadlineMs, report } = prepared;
  const withinDeadline = <T>(endpoint: Endpoint, work: Promise<T>) =>
    withTimeLimit(work, deadlineMs, `${endpoint.name} did not respond`);
  const guard = await connectPrimary(from, STATE_DATABASE);
  const blockedAtMs = performance.now();
  try {
    if (!(await withinDeadline(from, blockWritesFor(guard, state.from, attempt, deadlineMs))))
      throw concurrentCutover();
    report(`writes are blocked on ${from.name}`);
    await withinDeadline(to, drain(prepared, blockedAtMs + deadlineMs));
    if (!(await withinDeadline(from, runStep(state.from, "leave", attempt))))
      throw new MigrationRefused(
        `the cutover took longer than ${deadlineMs / 1000} s`,
        "repeat the command, or raise --deadline",
        "deadline_exceeded",
      );
  } catch (error) {
    await cancelUnlessDecided(prepared, error);
  } finally {
    destroyClient(guard);
  }
  await withTimeLimit(
    runStep(state.to, "enter", attempt),
    OPEN_LIMIT_MS,
    `${to.name} has all rows but did not start accepting writes`,
  );
  const pausedMs = performance.now() - blockedAtMs;
  await tryCleanup(resumeClients(state.from, attempt.attempt));
  report(`${to.name} accepts writes (write downtime: ${Math.round(pausedMs)} ms)`);
  return pausedMs;
}

/** Reverse replication starts at this LSN. */
const RECORD_SERVING_LSN = `
  insert into quorate_move.served (since) values (pg_catalog.pg_current_wal_insert_lsn())
  on conflict (one) do update set since = excluded.since`;

/** Waits until a quorum of the other cluster has everything that the blocked cluster committed. */
async function drain(prepared: PreparedCutover, untilMs: number): Promise<void> {
  const { pairs, state, ownPids, report } = prepared;
  const databases = pairs.map(({ database }) => database);
  await terminateSessions(
    state.from,
    databases.map(({ name }) => name),
    ownPids,
    untilMs,
    databases.map(slotOf),
  );
  // Until now, applications could create databases and tables, and prepare transactions.
  const [late] = await Promise.all([
    passMarkers(pairs, untilMs),
    requireAllDatabases(prepared.from, databases),
    ...pairs.map(({ database, from }) => requireNoPreparedTransactions(prepared.from, database, from)),
  ]);
  if (late.length > 0)
    throw new MigrationRefused(
      `the last changes of ${late.join(", ")} were not replicated before the cutover deadline`,
      "repeat the command",
      "deadline_exceeded",
    );
  await Promise.all(
    pairs.map(async (pair) => {
      const { from, to, schemaVersion } = pair;
      if ((await catalogVersion(from)) !== schemaVersion) await requireSameSchema(state, pair, prepared);
      await copySequences(from, to);
      await copyLargeObjects(pair, pair.largeObjects, report);
      // The sessions that held the locks are gone, except for an autovacuum that prevents wraparound.
      const locked = pair.lacksTriggers ? await createWriteTriggers(from, { retryMs: 0, report }) : [];
      if (locked.length > 0)
        report(
          `warning: these tables of ${pair.database.name} are locked, and will be read-only only by default: ${locked.join(", ")}`,
        );
    }),
  );
  // Apply workers do not wait for a quorum. This commit does, for itself and for everything before it.
  await commitDurably(state.to, RECORD_SERVING_LSN);
}

/** A server that restarted during the write block has lost the statement that lifts the block. */
async function retryUntilReachable<T>(work: () => Promise<T>, onFirstFailure: () => void): Promise<T> {
  const deadline = deadlineAfter(RECONNECT_LIMIT_MS);
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (deadline.hasPassed()) throw error;
      if (tries === 1) onFirstFailure();
      await sleep(RECONNECT_INTERVAL_MS);
    }
  }
}

/**
 * Returns if the cutover was decided despite the error. @throws the error, with the resulting state of the migration.
 */
async function cancelUnlessDecided(prepared: PreparedCutover, error: unknown): Promise<void> {
  const { from, state, pairs, sessions, attempt, report } = prepared;
  const cancel = () =>
    withSession(from, STATE_DATABASE, async (client) => {
      await runStep(client, "unblock", attempt);
      await resumeClients(client, attempt.attempt);
      await tryCleanup(resumeClients(state.to, attempt.attempt));
      const access = (await stateIn(client))?.access;
      if (access?.state === "follows") await awaitQuorum(client);
      return access;
    });
  const access = await retryUntilReachable(cancel, () =>
    report(`${from.name} is unreachable: waiting for it in order to lift the write block`),
  ).catch((unreachable: unknown) => {
    throw new MigrationRefused(
      `${connectionErrorMessage(error)}. Could not read the migration state of ${from.name}: ${connectionErrorMessage(unreachable)}`,
      "repeat the command once that cluster is reachable. Until then both clusters may reject writes; no data is lost",
      "outcome_unknown",
    );
  });
  if (access?.state === "follows") return;
  for (const client of sessions) destroyClient(client);
  const databases = pairs.map(({ database }) => database);
  await undoPreparation(prepared, attempt.turn, databases);
  const { reason, next, code } =
    error instanceof MigrationRefused
      ? error
      : { reason: connectionErrorMessage(error), next: "repeat the command", code: "cutover_failed" };
  throw new MigrationRefused(
    `${reason}. The cutover was cancelled: ${from.name} serves as before, and nothing is lost`,
    next,
    code,
  );
}
