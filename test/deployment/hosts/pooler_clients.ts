import assert from "node:assert/strict";
import pg from "pg";
import { PersistentClients } from "../../cluster/harness/persistent_clients.js";
import { PASSWORD } from "./controller.js";

const PAUSE_MS = 50;
/** Longer than PgBouncer lets a client wait. */
const TIMEOUT_MS = 90_000;
const WRITE = { database: "shop", query: "insert into orders select 1 from pg_sleep(0.02)" };
const READ = { database: "shop_ro", query: "select pg_sleep(0.05)" };

/**
 * Runs two writers and two readers of the standbys through PgBouncer during `operation`. They never retry or reconnect.
 * @throws if one of them sees an error.
 */
export async function withoutClientErrors<T>(host: string, operation: () => Promise<T>): Promise<T> {
  const errors: string[] = [];
  const login = { host, port: 6432, user: "shop", password: PASSWORD };
  const timeouts = { connectionTimeoutMillis: TIMEOUT_MS, query_timeout: TIMEOUT_MS };
  const clients = [WRITE, WRITE, READ, READ].map(({ database, query }) => {
    const client = new pg.Client({ ...login, ...timeouts, database });
    const record = (error: unknown) => void errors.push(`${new Date().toISOString()} ${database}: ${error}`);
    client.on("error", record);
    return { client, query, record };
  });
  try {
    await Promise.all(clients.map(({ client, query }) => client.connect().then(() => client.query(query))));
    const reader = await clients.at(-1)?.client.query("select pg_is_in_recovery() as standby");
    assert.deepEqual(reader?.rows, [{ standby: true }]);
    const transactions = clients.map(
      ({ client, query }) =>
        () =>
          client.query(query),
    );
    const load = new PersistentClients(transactions, PAUSE_MS);
    const result = await operation().finally(() => load.end());
    await Promise.all(clients.map(({ client, query, record }) => client.query(query).catch(record)));
    assert.deepEqual([...load.errors, ...errors], [], "clients of PgBouncer saw errors");
    return result;
  } finally {
    await Promise.all(clients.map(({ client }) => client.end()));
  }
}
