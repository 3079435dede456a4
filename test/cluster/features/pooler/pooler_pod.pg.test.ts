import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { describe, expect, test } from "vitest";
import { drainPgBouncer } from "../../../../src/features/pooler/service/drain.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { PersistentClients } from "../../harness/persistent_clients.js";
import { runPooler } from "../../harness/pgbouncer.js";
import { NEEDS_PGBOUNCER } from "./harness/bouncer.js";
import { poolerPod } from "./harness/pooler_pod.js";

type Pod = Awaited<ReturnType<typeof poolerPod>>;

async function servingPod() {
  const pod = await poolerPod();
  const console = await pod.startPgBouncer();
  pod.lead("n1");
  await pod.until("the route", () => pod.count("route_loaded") === 1);
  return { pod, console };
}

/** Starts a drain whose clients' time is already over. */
function drain(pod: Pod, timings: Partial<Parameters<typeof drainPgBouncer>[1]> = {}) {
  const reports: string[] = [];
  const result = drainPgBouncer(
    { console: pod.options, drainMs: 0, report: (text) => reports.push(text) },
    { minimumMs: 0, longIdleMs: 0, anyIdleMs: 0, transactionsMs: 60_000, ...timings },
  );
  return { result, reports };
}

const closed = (client: pg.Client) => new Promise((done) => client.once("end", done));

describe("a pooler pod", NEEDS_PGBOUNCER, () => {
  test("holds its first clients until a leader is known, even one that its file does not list", {
    tags: ["gate"],
  }, async () => {
    const pod = await poolerPod();
    // The clients arrive before the agent can pause PgBouncer.
    pod.agent.kill("SIGSTOP");
    const console = await pod.startPgBouncer();
    const waiting = async () =>
      (await console.query("SHOW CLIENTS")).filter(({ state }) => String(state).startsWith("waiting"));
    const queries: Promise<pg.QueryResult>[] = [];
    const arrive = async () => {
      queries.push(pod.client().then((client) => client.query("select current_user")));
      await pod.until("the client to wait", async () => (await waiting()).length === queries.length);
    };
    await arrive();
    await arrive();
    pod.agent.kill("SIGCONT");
    await pod.until("the pause", () => pod.count("clients_paused") === 1);
    await arrive();
    pod.sidecars.n1.desk.publish({ state: "closed", term: 0n, askedMs: null, port: 1 });
    pod.sidecars.n1.desk.publishMembers([{ id: "n2", host: HOST, port: pod.sidecars.n2.port }]);
    pod.lead("n2");
    for (const { rows } of await Promise.all(queries)) expect(rows).toEqual([{ current_user: "app" }]);
  });

  test("stops holding after --hold, and serves clients once its changed file names the leader", async () => {
    const pod = await poolerPod("2s");
    await pod.startPgBouncer();
    await pod.until("the hold to expire", () => pod.count("hold_expired") === 1);
    pod.lead("n2");
    await pod.configure("n1", "n2", "n3");
    await pod.until("the route", () => pod.count("route_loaded") === 1);
    expect((await (await pod.client()).query("select 1 as n")).rows).toEqual([{ n: 1 }]);
  });

  test("loads renewed certificates for both sides without a client error", async () => {
    const { pod, console } = await servingPod();
    const clients = await Promise.all([pod.client(), pod.client(), pod.client()]);
    const writers = new PersistentClients(clients.map((client) => () => client.query("insert into t values (0)")));
    const open = await pod.client();
    await open.query("begin; insert into t values (1)");
    const renewed = await pod.renewCertificate();
    await pod.until("the reload", () => pod.count("pgbouncer_tls_reloaded") === 1);
    await open.query("commit");
    await expect(pod.client()).rejects.toThrow(/certificate/);
    expect(await writers.end()).toEqual([]);
    await pod.renewServerCertificate(renewed);
    await console.query("RECONNECT");
    const { rows } = await (await pod.client(renewed["ca.crt"])).query("select n from t where n = 1");
    expect(rows).toEqual([{ n: 1 }]);
    expect(pod.count("pgbouncer_tls_reloaded")).toBe(1);
  });

  test("--drain exits when the last client has disconnected, and serves it until then", async () => {
    const { pod } = await servingPod();
    const client = await pod.client();
    const draining = runPooler(pod.options, "/nonexistent", ["--drain", "5m"]);
    const exit = once(draining, "exit");
    await sleep(7_000);
    await client.query("select 1");
    expect(draining.exitCode).toBeNull();
    await client.end();
    expect(await exit).toEqual([0, null]);
  });

  test("a drain closes idle clients, and a client in a transaction only after its commit", async () => {
    const { pod, console } = await servingPod();
    const [idle, busy] = [await pod.client(), await pod.client()];
    await busy.query("begin; insert into t values (1)");
    const { result } = drain(pod, { anyIdleMs: 60_000 });
    await closed(idle);
    await busy.query("commit");
    expect(await result).toEqual({ remaining: 2, unfinished: [] });
    expect(await pod.postgres.query("select count(*) from t")).toBe("1");
    expect((await console.query("SHOW CONFIG")).find(({ key }) => key === "client_idle_timeout")?.value).toBe("0");
  });

  test("a drain lets the transactions of busy clients end and starts no others, also across a switchover", async () => {
    const { pod, console } = await servingPod();
    const [first, second] = [await pod.client(), await pod.client()];
    await first.query("begin; insert into t values (1)");
    await second.query("begin; insert into t values (2)");
    const { result } = drain(pod);
    const isPaused = async () => (await console.query("SHOW DATABASES")).some(({ paused }) => Number(paused) === 1);
    await pod.until("the database to be paused", isPaused);
    await first.query("commit");
    const next = expect(first.query("insert into t values (3)")).rejects.toThrow();
    const pauses = pod.count("clients_paused");
    const pausing = pod.pause("n1");
    await pod.until("the agent's pause", () => pod.count("clients_paused") > pauses);
    await second.query("commit");
    await pausing;
    pod.lead("n1");
    expect(await result).toEqual({ remaining: 2, unfinished: [] });
    await next;
    expect(await pod.postgres.query("select string_agg(n::text, ',' order by n) from t")).toBe("1,2");
    // A failed console command would have made the agent pause again.
    expect(pod.count("clients_paused")).toBe(pauses + 1);
  });

  test("a drain during a switchover leaves the pause in effect, and the held clients are served", async () => {
    const { pod, console } = await servingPod();
    const client = await pod.client();
    await pod.pause("n1");
    const held = client.query("insert into t values (1)");
    await pod.until("the client to wait", async () =>
      (await console.query("SHOW CLIENTS")).some(({ state }) => state === "waiting"),
    );
    const { result, reports } = drain(pod, { anyIdleMs: 1_000 });
    await pod.until("the last stage of the drain", () => reports.length === 2);
    await sleep(500);
    expect(await pod.postgres.query("select count(*) from t")).toBe("0");
    pod.lead("n1");
    await held;
    expect(await result).toEqual({ remaining: 1, unfinished: [] });
  });

  test("a drain ends although a transaction does not", async () => {
    const { pod } = await servingPod();
    const client = await pod.client();
    await client.query("begin");
    const disconnected = closed(client);
    expect(await drain(pod, { transactionsMs: 500 }).result).toEqual({ remaining: 1, unfinished: ["postgres"] });
    await disconnected;
  });
});
