/**
 * The two sides change their parts: the one that serves lets its last rows through and leaves, the other one opens. It is the same
 * for the move and for the way back.
 */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { hangUp } from "../../feed/sessions.js";
import type { Side, TurnAsked, Turned } from "../api.js";
import { MoveRefused } from "../error.js";
import { claim, dropUnusedSlots } from "../lock.js";
import { howToFinish, NO_LEADER, whyRowsMayMiss } from "../replication/leader_tracking.js";
import { type Pair, passMarks, untilClose } from "../replication/markers.js";
import { publish } from "../replication/publication.js";
import { makeLostSlots, wayBack } from "../replication/reverse.js";
import { dropSlot, makeSlot } from "../replication/subscription.js";
import { copyingOf } from "../schema/copy.js";
import { traceOfChanges } from "../schema/fingerprints.js";
import { bringRoles, bringSettings } from "../schema/roles.js";
import { enter, messageOf, NOTES, one, within } from "../session.js";
import { mustBeSame } from "../source_address.js";
import { carryDoorSettings, durably, type Moving, type Note, noteDatabase, noteIn, readNote, seal } from "../state.js";
import { mustBeAll, mustBeComplete, mustHaveEnded } from "./completeness.js";
import { holdClients, letClients } from "./pause_clients.js";
import { closeSessions } from "./terminate_sessions.js";
import { analyze, carryIdentities, carryLargeObjects, carrySequences, fillViews } from "./unreplicated.js";
import { shutFor, step } from "./write_block.js";
import { type Knows, turnToEnter } from "./write_block_rules.js";

interface Work extends TurnAsked {
  readonly pairs: readonly Pair[];
  readonly notes: { readonly from: Client; readonly to: Client };
  readonly knows: Knows;
  readonly sessions: readonly Client[];
  /** Process ids of the sessions on the side that serves. */
  readonly own: readonly string[];
}

const ANOTHER = "another command changes the sides at the same time";
const OPENS_WITHIN_MS = 10_000;
const CLEANED_WITHIN_MS = 5_000;
const REACHED_WITHIN_MS = 60_000;
const REACH_EVERY_MS = 500;

export async function turn(asked: TurnAsked): Promise<Turned> {
  const [from, to] = [await needNote(asked.from), await needNote(asked.to)];
  await mustBeSame(asked.to, to, asked.from);
  await mustBeSame(asked.from, from, asked.to);
  if (from.door.state === "follows") return finishTurn(asked, from, to);
  // A side that was restored from a backup knows nothing of a later switch.
  if (to.door.state !== "follows" || to.door.turn !== from.door.turn)
    throw new MoveRefused(
      `the notes of both sides do not fit together: ${ANOTHER}, or a side was restored from a backup`,
      "see quorate move status, and let applications write on one side alone",
    );
  if (from.door.state === "shut") await takeBackOf(asked.from, from);
  await mustBeWhole(asked.to, to);
  const work = await prepare(asked, from);
  try {
    const pausedMs = await change(work);
    return { pausedMs, noWayBack: await wayBack(asked, from.databases, from.door.turn + 1) };
  } finally {
    for (const client of work.sessions) hangUp(client);
  }
}

/** @param from has left, or has never served. */
async function finishTurn(asked: TurnAsked, from: Note, to: Note): Promise<Turned> {
  if (to.door.state === "follows" && to.door.turn > from.door.turn)
    throw new MoveRefused(`no side serves, and ${asked.to.name} has left`, howToFinish(asked.to, to.door));
  if (from.leader !== null || from.door.turn === 0)
    throw new MoveRefused(`${asked.to.name} serves already`, "see quorate move status");
  asked.say(`an earlier command has decided that ${asked.to.name} serves: this one finishes its work`);
  await within(asked.from, NOTES, seal);
  // Clients wait, so the side opens also without them. Then this command says that there is no way back.
  await inTime(makeLostSlots(asked.to, from.databases), OPENS_WITHIN_MS, "no slot is made").catch((error: unknown) =>
    asked.say(`the way back cannot be prepared: ${messageOf(error)}`),
  );
  // It fits no more if that side has opened already.
  await within(asked.to, NOTES, (client) => step(client, "enter", { turn: turnToEnter(from.door), attempt: "" }));
  // The wish of the one that died would have the clients of a single Postgres wait on.
  const letGo = within(asked.from, NOTES, (client) => letClients(client, null));
  await inTime(letGo, CLEANED_WITHIN_MS, "").catch(() => undefined);
  return { pausedMs: null, noWayBack: await wayBack(asked, from.databases, from.door.turn) };
}

async function needNote(side: Side): Promise<Note> {
  const note = await readNote(side);
  if (note !== null) return note;
  throw new MoveRefused(`no move concerns ${side.name}`, "begin one with quorate move start");
}

/** Of a program that has died. */
async function takeBackOf(side: Side, { door }: Note): Promise<void> {
  await within(side, NOTES, (client) => step(client, "takeBack", { turn: door.turn, attempt: door.attempt ?? "" }));
}

async function mustBeWhole(side: Side, { leader, door }: Note): Promise<void> {
  if (leader === null) throw new MoveRefused(`${side.name} does not follow yet`, howToFinish(side, door));
  if (leader === NO_LEADER) throw new MoveRefused(`${side.name} does not follow`, "quorate move status says why");
  const why = await whyRowsMayMiss(side, leader);
  if (why !== null)
    throw new MoveRefused(
      `${why}. The last rows before that may be missing there`,
      "quorate move start --anew copies everything again, if the new side has never served",
    );
}

/** Everything that is slow, while applications write. */
async function prepare(asked: TurnAsked, { door, databases }: Note): Promise<Work> {
  const { from, to, say } = asked;
  const sessions: Client[] = [];
  const own: string[] = [];
  const open = async (side: Side, database: string) => {
    const client = await enter(side, database);
    sessions.push(client);
    // Event triggers of an application would write rows that the side which serves does not have.
    if (side === to) await client.query("set session_replication_role = replica");
    if (side === from) own.push((await one(client, "select pg_catalog.pg_backend_pid()::text")) ?? "");
    return client;
  };
  try {
    await mustBeAll(from, databases);
    const pairs: Pair[] = [];
    for (const database of databases) {
      const source = await open(from, database.name);
      const trace = await traceOfChanges(source);
      pairs.push({ database, from: source, to: await open(to, database.name), trace });
    }
    const notes = { from: await open(from, NOTES), to: await open(to, NOTES) };
    for (const pair of pairs) await claim(pair.to);
    const [left, right] = [(await noteIn(notes.from))?.door, await noteIn(notes.to)];
    if (left?.state !== "open" || left.turn !== door.turn || right?.door.state !== "follows")
      throw new MoveRefused(ANOTHER, "see quorate move status");
    // From here on a failover there, or a start that copies again, ends these sessions.
    await mustBeWhole(to, right);
    for (const pair of pairs) await mustBeComplete(notes, pair, asked);
    await untilClose(pairs, asked);
    // A shape that was still on its way may have cost a table.
    for (const pair of pairs) await mustBeComplete(notes, pair, asked);
    for (const { database, from: source, to: target } of pairs) {
      say(`${database.name}: fills views and statistics`);
      await fillViews(source, target);
      await analyze(target);
      await publish(notes.to, target, database);
      say(`${database.name}: prepares the way back, once transactions of ${to.name} have ended`);
      await dropSlot(target, database);
      await makeSlot(target, database);
      await carrySequences(source, target);
      await carryLargeObjects(source, target);
    }
    for (const database of databases) await noteDatabase(notes.from, database);
    if (to.name === "the new side") await prepareNewSide(asked, notes, pairs);
    await untilClose(pairs, asked);
    const attempt = randomUUID();
    const { deadlineMs, force } = asked;
    await inTime(
      holdClients({ from, notes, attempt, deadlineMs, force }),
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
async function prepareNewSide(asked: TurnAsked, notes: Work["notes"], pairs: readonly Pair[]): Promise<void> {
  asked.say("brings roles and settings that have changed");
  const copying = await copyingOf(asked, notes);
  await bringRoles(copying, notes.to);
  for (const pair of pairs) {
    await bringSettings(copying, notes.to, pair.database);
    await carryIdentities(notes, pair);
    await carryDoorSettings(notes, pair.database);
  }
}

/** The next try drops those that are left. */
async function dropSlots(side: Side, turn: number, databases: readonly Moving[]): Promise<void> {
  await inTime(dropUnusedSlots(side, turn, databases), CLEANED_WITHIN_MS, "").catch(() => undefined);
}

/** @returns for how long no side took writes. */
async function change(work: Work): Promise<number> {
  const { from, to, notes, knows, deadlineMs, say } = work;
  const guard = await enter(from, NOTES);
  const shutMs = performance.now();
  try {
    if (!(await inTime(shutFor(guard, notes.from, knows, deadlineMs), deadlineMs, `${from.name} does not answer`)))
      throw new MoveRefused(ANOTHER, "see quorate move status");
    say(`${from.name} takes no more writes`);
    await inTime(bringLast(work, shutMs + deadlineMs), deadlineMs, `${to.name} does not answer`);
    if (!(await inTime(step(notes.from, "leave", knows), deadlineMs, `${from.name} does not answer`)))
      throw new MoveRefused(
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
  await inTime(letClients(notes.from, knows.attempt), CLEANED_WITHIN_MS, "").catch(() => undefined);
  say(`${to.name} takes writes, after ${Math.round(pausedMs)} ms without`);
  return pausedMs;
}

/** A machine that is frozen or unplugged answers nothing, and closes no connection. */
async function inTime<T>(work: Promise<T>, withinMs: number, what: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(
      () => fail(new MoveRefused(`${what} within ${withinMs / 1000} s`, "repeat the command")),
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
  await closeSessions(notes.from, names, own, untilMs);
  // Until now applications could make tables, and prepare transactions.
  const [late] = await Promise.all([
    passMarks(pairs, untilMs),
    mustBeAll(side, databases),
    ...pairs.map(({ database, from }) => mustHaveEnded(database, from)),
  ]);
  if (late.length > 0)
    throw new MoveRefused(`the last changes of ${late.join(", ")} did not arrive in time`, "repeat the command");
  await Promise.all(
    pairs.map(async (pair) => {
      const { from, to, trace } = pair;
      if ((await traceOfChanges(from)) !== trace) await mustBeComplete(notes, pair, work);
      await carrySequences(from, to);
      await carryLargeObjects(from, to);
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
  { from, to, notes, pairs, sessions, knows, say }: Work,
  error: unknown,
): Promise<void> {
  const takeBack = () =>
    within(from, NOTES, async (client) => {
      await step(client, "takeBack", knows);
      await letClients(client, knows.attempt);
      await inTime(letClients(notes.to, knows.attempt), CLEANED_WITHIN_MS, "").catch(() => undefined);
      const door = (await noteIn(client))?.door;
      if (door?.state === "follows") await seal(client);
      return door;
    });
  const door = await untilReached(takeBack, () =>
    say(`${from.name} does not answer: opens it again as soon as it does`),
  ).catch((unreached: unknown) => {
    throw new MoveRefused(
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
    error instanceof MoveRefused ? [error.reason, error.next] : [messageOf(error), "repeat the command"];
  throw new MoveRefused(`${reason}. It was taken back: ${from.name} serves as before, and nothing is lost`, next);
}
