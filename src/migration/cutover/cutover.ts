/**
 * The two sides change their parts: the one that serves lets its last rows through and leaves, the other one opens. It is the same
 * for the move and for the way back.
 */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { hangUp } from "../../feed/sessions.js";
import type { CutoverRequest, CutoverResult, Endpoint } from "../api.js";
import { MigrationRefused } from "../error.js";
import { dropUnusedSlots, takeMigrationLock } from "../lock.js";
import { howToFinish, leaderChangeSince, NO_LEADER } from "../replication/leader_tracking.js";
import { awaitLowLag, type Pair, passMarkers } from "../replication/markers.js";
import { publish } from "../replication/publication.js";
import { recreateLostSlots, startReverseReplication } from "../replication/reverse.js";
import { dropSlot, makeSlot } from "../replication/subscription.js";
import { schemaCopyOf } from "../schema/copy.js";
import { catalogVersion } from "../schema/fingerprints.js";
import { copyDatabaseSettings, copyRoles } from "../schema/roles.js";
import { connectPrimary, firstValue, messageOf, STATE_DATABASE, withSession } from "../session.js";
import { requireSameMigration } from "../source_address.js";
import {
  awaitQuorum,
  copyAccessSettings,
  durably,
  type MigratedDatabase,
  type MigrationState,
  readState,
  recordDatabase,
  stateIn,
} from "../state.js";
import { requireAllDatabases, requireNoPreparedTransactions, requireSameSchema } from "./completeness.js";
import { pauseClients, resumeClients } from "./pause_clients.js";
import { terminateSessions } from "./terminate_sessions.js";
import {
  analyze,
  copyLargeObjects,
  copyReplicaIdentities,
  copySequences,
  refreshMaterializedViews,
} from "./unreplicated.js";
import { blockWritesFor, step } from "./write_block.js";
import { type Attempt, turnToEnter } from "./write_block_rules.js";

interface Work extends CutoverRequest {
  readonly pairs: readonly Pair[];
  readonly notes: { readonly from: Client; readonly to: Client };
  readonly knows: Attempt;
  readonly sessions: readonly Client[];
  /** Process ids of the sessions on the side that serves. */
  readonly own: readonly string[];
}

const ANOTHER = "another command changes the sides at the same time";
const OPENS_WITHIN_MS = 10_000;
const CLEANED_WITHIN_MS = 5_000;
const REACHED_WITHIN_MS = 60_000;
const REACH_EVERY_MS = 500;

export async function cutover(asked: CutoverRequest): Promise<CutoverResult> {
  const [from, to] = [await needNote(asked.from), await needNote(asked.to)];
  await requireSameMigration(asked.to, to, asked.from);
  await requireSameMigration(asked.from, from, asked.to);
  if (from.access.state === "follows") return finishTurn(asked, from, to);
  // A side that was restored from a backup knows nothing of a later switch.
  if (to.access.state !== "follows" || to.access.turn !== from.access.turn)
    throw new MigrationRefused(
      `the notes of both sides do not fit together: ${ANOTHER}, or a side was restored from a backup`,
      "see quorate move status, and let applications write on one side alone",
    );
  if (from.access.state === "shut") await takeBackOf(asked.from, from);
  await mustBeWhole(asked.to, to);
  const work = await prepare(asked, from);
  try {
    const pausedMs = await change(work);
    return { pausedMs, noWayBack: await startReverseReplication(asked, from.databases, from.access.turn + 1) };
  } finally {
    for (const client of work.sessions) hangUp(client);
  }
}

/** @param from has left, or has never served. */
async function finishTurn(asked: CutoverRequest, from: MigrationState, to: MigrationState): Promise<CutoverResult> {
  if (to.access.state === "follows" && to.access.turn > from.access.turn)
    throw new MigrationRefused(`no side serves, and ${asked.to.name} has left`, howToFinish(asked.to, to.access));
  if (from.leader !== null || from.access.turn === 0)
    throw new MigrationRefused(`${asked.to.name} serves already`, "see quorate move status");
  asked.report(`an earlier command has decided that ${asked.to.name} serves: this one finishes its work`);
  await withSession(asked.from, STATE_DATABASE, awaitQuorum);
  // Clients wait, so the side opens also without them. Then this command says that there is no way back.
  await inTime(recreateLostSlots(asked.to, from.databases), OPENS_WITHIN_MS, "no slot is made").catch(
    (error: unknown) => asked.report(`the way back cannot be prepared: ${messageOf(error)}`),
  );
  // It fits no more if that side has opened already.
  await withSession(asked.to, STATE_DATABASE, (client) =>
    step(client, "enter", { turn: turnToEnter(from.access), attempt: "" }),
  );
  // The wish of the one that died would have the clients of a single Postgres wait on.
  const letGo = withSession(asked.from, STATE_DATABASE, (client) => resumeClients(client, null));
  await inTime(letGo, CLEANED_WITHIN_MS, "").catch(() => undefined);
  return { pausedMs: null, noWayBack: await startReverseReplication(asked, from.databases, from.access.turn) };
}

async function needNote(side: Endpoint): Promise<MigrationState> {
  const note = await readState(side);
  if (note !== null) return note;
  throw new MigrationRefused(`no move concerns ${side.name}`, "begin one with quorate move start");
}

/** Of a program that has died. */
async function takeBackOf(side: Endpoint, { access: door }: MigrationState): Promise<void> {
  await withSession(side, STATE_DATABASE, (client) =>
    step(client, "takeBack", { turn: door.turn, attempt: door.attempt ?? "" }),
  );
}

async function mustBeWhole(side: Endpoint, { leader, access: door }: MigrationState): Promise<void> {
  if (leader === null) throw new MigrationRefused(`${side.name} does not follow yet`, howToFinish(side, door));
  if (leader === NO_LEADER) throw new MigrationRefused(`${side.name} does not follow`, "quorate move status says why");
  const why = await leaderChangeSince(side, leader);
  if (why !== null)
    throw new MigrationRefused(
      `${why}. The last rows before that may be missing there`,
      "quorate move start --anew copies everything again, if the new side has never served",
    );
}

/** Everything that is slow, while applications write. */
async function prepare(asked: CutoverRequest, { access: door, databases }: MigrationState): Promise<Work> {
  const { from, to, report: say } = asked;
  const sessions: Client[] = [];
  const own: string[] = [];
  const open = async (side: Endpoint, database: string) => {
    const client = await connectPrimary(side, database);
    sessions.push(client);
    // Event triggers of an application would write rows that the side which serves does not have.
    if (side === to) await client.query("set session_replication_role = replica");
    if (side === from) own.push((await firstValue(client, "select pg_catalog.pg_backend_pid()::text")) ?? "");
    return client;
  };
  try {
    await requireAllDatabases(from, databases);
    const pairs: Pair[] = [];
    for (const database of databases) {
      const source = await open(from, database.name);
      const trace = await catalogVersion(source);
      pairs.push({ database, from: source, to: await open(to, database.name), trace });
    }
    const notes = { from: await open(from, STATE_DATABASE), to: await open(to, STATE_DATABASE) };
    for (const pair of pairs) await takeMigrationLock(pair.to);
    const [left, right] = [(await stateIn(notes.from))?.access, await stateIn(notes.to)];
    if (left?.state !== "open" || left.turn !== door.turn || right?.access.state !== "follows")
      throw new MigrationRefused(ANOTHER, "see quorate move status");
    // From here on a failover there, or a start that copies again, ends these sessions.
    await mustBeWhole(to, right);
    for (const pair of pairs) await requireSameSchema(notes, pair, asked);
    await awaitLowLag(pairs, asked);
    // A shape that was still on its way may have cost a table.
    for (const pair of pairs) await requireSameSchema(notes, pair, asked);
    for (const { database, from: source, to: target } of pairs) {
      say(`${database.name}: fills views and statistics`);
      await refreshMaterializedViews(source, target);
      await analyze(target);
      await publish(notes.to, target, database);
      say(`${database.name}: prepares the way back, once transactions of ${to.name} have ended`);
      await dropSlot(target, database);
      await makeSlot(target, database);
      await copySequences(source, target);
      await copyLargeObjects(source, target);
    }
    for (const database of databases) await recordDatabase(notes.from, database);
    if (to.kind === "target") await prepareNewSide(asked, notes, pairs);
    await awaitLowLag(pairs, asked);
    const attempt = randomUUID();
    const { deadlineMs, force } = asked;
    await inTime(
      pauseClients({ from, notes, attempt, deadlineMs, force }),
      deadlineMs + OPENS_WITHIN_MS,
      `${from.name} does not say whether clients wait`,
    );
    return { ...asked, pairs, notes, sessions, own, knows: { turn: door.turn, attempt } };
  } catch (error) {
    for (const client of sessions) hangUp(client);
    await dropSlots(to, door.turn, databases);
    throw error;
  }
}

/** Passwords and grants change without a trace in any database, so they are brought as late as possible. */
async function prepareNewSide(asked: CutoverRequest, notes: Work["notes"], pairs: readonly Pair[]): Promise<void> {
  asked.report("brings roles and settings that have changed");
  const copying = await schemaCopyOf(asked, notes);
  await copyRoles(copying, notes.to);
  for (const pair of pairs) {
    await copyDatabaseSettings(copying, notes.to, pair.database);
    await copyReplicaIdentities(notes, pair);
    await copyAccessSettings(notes, pair.database);
  }
}

/** The next try drops those that are left. */
async function dropSlots(side: Endpoint, turn: number, databases: readonly MigratedDatabase[]): Promise<void> {
  await inTime(dropUnusedSlots(side, turn, databases), CLEANED_WITHIN_MS, "").catch(() => undefined);
}

/** @returns for how long no side took writes. */
async function change(work: Work): Promise<number> {
  const { from, to, notes, knows, deadlineMs, report: say } = work;
  const guard = await connectPrimary(from, STATE_DATABASE);
  const shutMs = performance.now();
  try {
    if (
      !(await inTime(blockWritesFor(guard, notes.from, knows, deadlineMs), deadlineMs, `${from.name} does not answer`))
    )
      throw new MigrationRefused(ANOTHER, "see quorate move status");
    say(`${from.name} takes no more writes`);
    await inTime(bringLast(work, shutMs + deadlineMs), deadlineMs, `${to.name} does not answer`);
    if (!(await inTime(step(notes.from, "leave", knows), deadlineMs, `${from.name} does not answer`)))
      throw new MigrationRefused(
        `it took longer than ${deadlineMs / 1000} s`,
        "repeat the command, or allow more by --deadline",
      );
  } catch (error) {
    await takeBackUnlessDecided(work, error);
  } finally {
    hangUp(guard);
  }
  await inTime(step(notes.to, "enter", knows), OPENS_WITHIN_MS, `${to.name} has everything, and does not open yet`);
  const pausedMs = performance.now() - shutMs;
  // Poolers before a single Postgres listen to the side that has left. If it does not answer, the wish ends by itself.
  await inTime(resumeClients(notes.from, knows.attempt), CLEANED_WITHIN_MS, "").catch(() => undefined);
  say(`${to.name} takes writes, after ${Math.round(pausedMs)} ms without`);
  return pausedMs;
}

/** A machine that is frozen or unplugged answers nothing, and closes no connection. */
async function inTime<T>(work: Promise<T>, withinMs: number, what: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(
      () => fail(new MigrationRefused(`${what} within ${withinMs / 1000} s`, "repeat the command")),
      withinMs,
    );
  });
  work.catch(() => undefined);
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** All that is written there later goes to the side that leaves. */
const SERVES_SINCE = `
  insert into quorate_move.served (since) values (pg_catalog.pg_current_wal_insert_lsn())
  on conflict (one) do update set since = excluded.since`;

/** Everything that is committed on the side that is shut gets to the other one, and to its quorum. */
async function bringLast(work: Work, untilMs: number): Promise<void> {
  const { from: side, pairs, notes, own } = work;
  const databases = pairs.map(({ database }) => database);
  const names = databases.map(({ name }) => name);
  await terminateSessions(notes.from, names, own, untilMs);
  // Until now applications could make tables, and prepare transactions.
  const [late] = await Promise.all([
    passMarkers(pairs, untilMs),
    requireAllDatabases(side, databases),
    ...pairs.map(({ database, from }) => requireNoPreparedTransactions(database, from)),
  ]);
  if (late.length > 0)
    throw new MigrationRefused(`the last changes of ${late.join(", ")} did not arrive in time`, "repeat the command");
  await Promise.all(
    pairs.map(async (pair) => {
      const { from, to, trace } = pair;
      if ((await catalogVersion(from)) !== trace) await requireSameSchema(notes, pair, work);
      await copySequences(from, to);
      await copyLargeObjects(from, to);
    }),
  );
  // The workers that apply rows wait for no quorum. This commit does, for itself and for all before it.
  await durably(notes.to, SERVES_SINCE);
}

/** A Postgres that was restarted while its door was shut has lost the call that opens it. */
async function untilReached<T>(work: () => Promise<T>, late: () => void): Promise<T> {
  const untilMs = performance.now() + REACHED_WITHIN_MS;
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
      if (tries === 1) late();
      await sleep(REACH_EVERY_MS);
    }
  }
}

/** @throws the error, with what has become of the move. It returns if the other side has to open all the same. */
async function takeBackUnlessDecided(
  { from, to, notes, pairs, sessions, knows, report: say }: Work,
  error: unknown,
): Promise<void> {
  const takeBack = () =>
    withSession(from, STATE_DATABASE, async (client) => {
      await step(client, "takeBack", knows);
      await resumeClients(client, knows.attempt);
      await inTime(resumeClients(notes.to, knows.attempt), CLEANED_WITHIN_MS, "").catch(() => undefined);
      const door = (await stateIn(client))?.access;
      if (door?.state === "follows") await awaitQuorum(client);
      return door;
    });
  const door = await untilReached(takeBack, () =>
    say(`${from.name} does not answer: opens it again as soon as it does`),
  ).catch((unreached: unknown) => {
    throw new MigrationRefused(
      `${messageOf(error)}; and ${from.name} does not say whether it has left: ${messageOf(unreached)}`,
      "repeat the command once it answers: until then perhaps no side serves, and nothing is lost",
    );
  });
  if (door?.state === "follows") return;
  for (const client of sessions) hangUp(client);
  await dropSlots(
    to,
    knows.turn,
    pairs.map(({ database }) => database),
  );
  const [reason, next] =
    error instanceof MigrationRefused ? [error.reason, error.next] : [messageOf(error), "repeat the command"];
  throw new MigrationRefused(`${reason}. It was taken back: ${from.name} serves as before, and nothing is lost`, next);
}
