/** Installs and calls the functions of deploy/commit_outcome.sql. */
import { readFile } from "node:fs/promises";
import type pg from "pg";
import { onTestFinished } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { waitForValue } from "../harness/waiting.js";

export const SCRIPT = await readFile(new URL("../../../deploy/commit_outcome.sql", import.meta.url), "utf8");
export const TOKEN = "select quorate_commits.token()";
export const OUTCOME = "select quorate_commits.outcome($1)";
export const UNKNOWN = { code: "QR002" };
export const IN_PROGRESS = "in progress";

/** Installs the functions unless they exist, with a table that has no key. Returns the leader. */
export async function install(cluster: TestCluster): Promise<string> {
  const leader = await cluster.leader();
  if ((await cluster.queryValue(leader, "select to_regclass('payments')")) === null)
    await cluster.queryValue(
      leader,
      `${SCRIPT}; create role app login; create table payments (amount int); grant all on payments to app`,
    );
  return leader;
}

/** The default role has no privileges. */
export function open(cluster: TestCluster, id: string, user = "app"): Promise<pg.Client> {
  return connect({ host: HOST, port: cluster.node(id).pgPort, user, queryTimeoutMs: HEAL_MS }, LONG_CONNECT_TIMEOUT_MS);
}

/** Like `open`, until the test ends. */
export async function session(cluster: TestCluster, id: string, user?: string): Promise<pg.Client> {
  const client = await open(cluster, id, user);
  onTestFinished(() => disconnect(client));
  return client;
}

/** The first value that any of the statements returns. */
export async function firstValue(client: pg.Client, text: string, ...values: unknown[]): Promise<string> {
  const results = [await client.query<[unknown]>({ text, values, rowMode: "array" })].flat();
  return String(results.flatMap(({ rows }) => rows)[0]?.[0]);
}

/** Begins a transaction that writes a row, runs `end`, and returns the token. */
export function pay(client: pg.Client, end = "commit"): Promise<string> {
  return firstValue(client, `begin; insert into payments values (0) returning quorate_commits.token(); ${end}`);
}

export function finalOutcome(client: pg.Client, token: string | null): Promise<string> {
  return waitForValue(`the outcome of ${token}`, HEAL_MS, async () => {
    const outcome = await firstValue(client, OUTCOME, token);
    return outcome === IN_PROGRESS ? null : outcome;
  });
}

/** Commits empty transactions, which take the IDs of lost ones. */
export function commitOthers(count: number): string {
  return `do $$begin for i in 1..${count} loop perform pg_current_xact_id(); commit; end loop; end$$`;
}

export const CANCEL_WAITING = `
  select count(pg_cancel_backend(pid)) from pg_stat_activity where wait_event = 'SyncRep' and usename = 'app'`;
