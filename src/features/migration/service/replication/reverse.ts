/**
 * Reverse replication: after a cutover, the cluster that stopped serving subscribes, so that a rollback loses nothing.
 */

import { withHint } from "../../../../core/failure.js";
import { connectionErrorMessage } from "../../../../platform/errors.js";
import type { CutoverRequest, Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { takeMigrationLock } from "../lock.js";
import { firstValue, isSuperuser, STATE_DATABASE, withSession } from "../session.js";
import { type MigratedDatabase, readState } from "../state.js";
import { beginSubscribing, howToFinish, NO_LEADER, recordLeader } from "./leader_tracking.js";
import { leadershipOf } from "./leadership.js";
import { preparePublisher } from "./publisher.js";
import { recordPublisher } from "./publisher_failover.js";
import { createSlot, dropSlot, hasSlot, isSubscriptionEnabled, subscribe, unsubscribe } from "./subscription.js";

/**
 * Clients already write to the other cluster, whatever fails here. Its slots retain the changes, so the next command
 * can continue.
 * @param turn of both clusters, after the cutover. @returns why no rollback is possible; null if it is.
 */
export async function startReverseReplication(
  request: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<string | null> {
  try {
    return await reverse(request, databases, turn);
  } catch (error) {
    const reason = error instanceof MigrationRefused ? error.reason : connectionErrorMessage(error);
    return withHint(reason, `fix the cause, then run ${howToFinish(request.from, { turn })}`, "open");
  }
}

async function reverse(
  request: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<string | null> {
  const { from, to } = request;
  await requireSameTurn(request, turn);
  await request.settleLeaders();
  for (const database of databases) {
    // Before the opposite direction starts, or changes would circulate.
    await withSession(to, database.name, (client) => unsubscribe(client, database));
    await withSession(from, STATE_DATABASE, (client) => dropSlot(client, database));
  }
  const reason = await reverseReplicationBlocker(request, databases);
  if (reason !== null) {
    for (const database of databases) await withSession(to, database.name, (client) => dropSlot(client, database));
    await recordLeader(from, NO_LEADER);
    return reason;
  }
  const leader = await beginSubscribing(from);
  await subscribeAll(request, databases, turn);
  await recordLeader(from, leader);
  return null;
}

async function reverseReplicationBlocker(
  { from, to }: CutoverRequest,
  databases: readonly MigratedDatabase[],
): Promise<string | null> {
  if (!(await isSuperuser(from))) return `${from.name} has no superuser for this migration, so it cannot subscribe`;
  for (const database of databases)
    if (!(await withSession(to, STATE_DATABASE, (client) => hasSlot(client, database))))
      return `${to.name} has lost the replication slot of ${database.name} since the cutover: it had a failover, or ${from.name} was unreachable for too long`;
  return null;
}

/**
 * A failover loses slots that the standbys do not have yet. Until the cluster accepts writes, new slots miss nothing.
 */
export async function recreateLostSlots(endpoint: Endpoint, databases: readonly MigratedDatabase[]): Promise<void> {
  const stillFollows = async () => (await readState(endpoint))?.access.state === "follows";
  for (const database of databases)
    await withSession(endpoint, database.name, async (client) => {
      if (!(await stillFollows()) || (await hasSlot(client, database))) return;
      await dropSlot(client, database);
      await createSlot(client, database);
      if (!(await stillFollows())) await dropSlot(client, database);
    });
}

/** A delayed command must not touch the replication of a later cutover. */
async function requireSameTurn({ to }: CutoverRequest, turn: number): Promise<void> {
  const access = (await readState(to))?.access;
  if (access?.state !== "open" || access.turn !== turn)
    throw new Error("another cutover has run since this command began");
}

async function subscribeAll(
  request: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<void> {
  const { from, to } = request;
  const names = databases.map(({ name }) => name);
  const publisher = await preparePublisher({ ...request, publisher: to, subscriber: from, databases: names });
  const after = await withSession(to, STATE_DATABASE, (client) =>
    firstValue(client, "select since::text from quorate_move.served"),
  );
  for (const database of databases)
    await withSession(from, database.name, async (client) => {
      await takeMigrationLock(client);
      await requireSameTurn(request, turn);
      // An earlier command created it for the same cutover. A new subscription would apply its rows again.
      if (await isSubscriptionEnabled(client, database)) return;
      await unsubscribe(client, database);
      await recordPublisher(from, database, await leadershipOf(to));
      await subscribe(client, database, { publisher, after });
    });
}
