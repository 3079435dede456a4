/**
 * After a failover of the publishing cluster, the subscriber may be ahead of the new primary. It then keeps rows that
 * the publisher has lost, and PostgreSQL skips the new primary's changes up to the subscriber's LSN, without any error.
 * Afterwards neither cluster shows whether that happened, so every failover counts unless Quorate performed it.
 * design/replication.md#subscriptions
 */
import type { Client } from "pg";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import { addressesOf, openSession, uriWithDatabase } from "../../../../postgres/session/logical_session.js";
import type { Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { firstValue, type Row, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { type MigratedDatabase, readState } from "../state.js";
import { type Leadership, leadershipOf, promotedByQuorate, termsSince, timelineOf } from "./leadership.js";
import { slotOf } from "./subscription.js";

/** On the subscriber: the publisher's timeline and term when the copy of each database was last known to be right. */
const TABLE = `
  create table if not exists quorate_move.publisher (database text primary key, timeline bigint not null, term bigint)`;
const RECORD = `
  insert into quorate_move.publisher values ($1, $2, $3)
  on conflict (database) do update set timeline = excluded.timeline, term = excluded.term`;

/** @param publisher read before the subscription was created, or before a verification that passed. */
export async function recordPublisher(
  subscriber: Endpoint,
  { name }: MigratedDatabase,
  publisher: Leadership,
): Promise<void> {
  await withSession(subscriber, STATE_DATABASE, async (client) => {
    await client.query(TABLE);
    await client.query(RECORD, [name, publisher.timeline, publisher.term]);
  });
}

export async function requireNoPublisherFailover(publisher: Endpoint, subscriber: Endpoint): Promise<void> {
  const failover = await publisherFailover(publisher, subscriber);
  if (failover !== null) throw failover;
}

/** Null: the publisher had no failover that could have lost rows. */
export async function publisherFailover(publisher: Endpoint, subscriber: Endpoint): Promise<MigrationRefused | null> {
  const state = await readState(subscriber);
  if (state === null || (await timelineOf(publisher)) === 1) return null;
  const now = await leadershipOf(publisher);
  const records = await withSession(subscriber, STATE_DATABASE, readRecords);
  const suspect: string[] = [];
  for (const database of state.databases) {
    const before = records.get(database.name) ?? (await reconstruct(publisher, subscriber, database, now));
    if (before.timeline !== now.timeline && !(await wasLossless(publisher, before, now))) suspect.push(database.name);
  }
  if (suspect.length === 0) return null;
  const resync = state.access.turn === 0 ? ". If rows differ, copy again with quorate migrate start --resync" : "";
  return new MigrationRefused(
    `${publisher.name} had a failover (now on timeline ${now.timeline}). ${subscriber.name} may lack committed rows of ${suspect.join(", ")}, or have rows that the failover lost`,
    `quorate migrate verify, which clears this error if all rows are equal${resync}`,
    "publisher_failover",
  );
}

async function readRecords(client: Client): Promise<ReadonlyMap<string, Leadership>> {
  const exists = await firstValue(client, "select pg_catalog.to_regclass('quorate_move.publisher')");
  const rows = exists === null ? [] : await rowsOf(client, "select * from quorate_move.publisher");
  return new Map(
    rows.map(({ database, timeline, term }) => [
      database ?? "",
      { timeline: Number(timeline), term: term == null ? null : Number(term) },
    ]),
  );
}

/** From PostgreSQL 17 on, a leader maintains this setting by ALTER SYSTEM, unless the configuration overrides it. */
const HOLDS_SUBSCRIBERS_BACK = `
  select 1 from pg_catalog.pg_settings
   where name = 'synchronized_standby_slots' and (source = 'default' or sourcefile like '%postgresql.auto.conf')`;

/** A restart of the same leader also starts a timeline. */
async function wasLossless(publisher: Endpoint, before: Leadership, now: Leadership): Promise<boolean> {
  if (before.term === null || !promotedByQuorate(before, now)) return false;
  const { leaders, forced } = await termsSince(publisher, before.term);
  if (forced) return false;
  if (leaders.length === 1) return true;
  return (await withSession(publisher, "postgres", (client) => firstValue(client, HOLDS_SUBSCRIBERS_BACK))) !== null;
}

/** When the first table finished its initial copy. The marker table always does so before any other is published. */
const FIRST_SYNC_LSN = `
  select min(srsublsn) from pg_catalog.pg_subscription_rel join pg_catalog.pg_subscription s on s.oid = srsubid where subname = $1`;

/** For a subscription without a record: its first LSN and the publisher's timeline history show where it began. */
async function reconstruct(
  publisher: Endpoint,
  subscriber: Endpoint,
  database: MigratedDatabase,
  now: Leadership,
): Promise<Leadership> {
  const state = await readState(publisher);
  const exists = "select 1 from pg_catalog.pg_subscription where subname = $1";
  const name = [slotOf(database)];
  if ((await withSession(subscriber, STATE_DATABASE, (client) => firstValue(client, exists, name))) === null)
    return now;
  const start =
    state?.access.turn === 0
      ? await withSession(subscriber, database.name, (client) => firstValue(client, FIRST_SYNC_LSN, name))
      : await withSession(publisher, STATE_DATABASE, (client) =>
          firstValue(client, "select since from quorate_move.served"),
        );
  // No table has been copied yet.
  if (start === null) return now;
  const history = await timelineHistory(publisher, database, now.timeline);
  const { term } = await leadershipOf(publisher, state?.since);
  return { timeline: history === null ? 0 : (timelineAt(history, start) ?? now.timeline), term };
}

/** The replication protocol provides it to a role that is no superuser. Null: the history file is missing. */
async function timelineHistory(
  { uri, logins }: Endpoint,
  { name }: MigratedDatabase,
  timeline: number,
): Promise<string | null> {
  const tries = addressesOf(uriWithDatabase(uri, name)).map(async (address) => {
    const client = await openSession({ uri: address, logins }, "quorate_move", "walsender");
    try {
      return (await client.query<Row>(`TIMELINE_HISTORY ${timeline}`)).rows[0]?.content ?? null;
    } finally {
      destroyClient(client);
    }
  });
  return Promise.any(tries).catch(() => null);
}

const lsnValue = (lsn: string) => lsn.split("/").reduce((value, half) => (value << 32n) + BigInt(`0x${half}`), 0n);

/**
 * Each line of a history file has an ancestor timeline and the LSN at which it ended. Null: the LSN is after all of
 * them.
 */
function timelineAt(history: string, lsn: string): number | null {
  for (const [, timeline, end = ""] of history.matchAll(/^(\d+)\t([0-9A-F]+\/[0-9A-F]+)/gm))
    if (lsnValue(lsn) <= lsnValue(end)) return Number(timeline);
  return null;
}
