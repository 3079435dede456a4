import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type pg from "pg";
import { describe, expect, test, vi } from "vitest";
import { STATUS_EXIT } from "../../../../src/admin_client/errors.js";
import { serverTlsSettings } from "../../../../src/config/pgbouncer_settings.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import { newAuthority } from "../../../../src/platform/tls/authority.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { Bouncer, KILLS_CLIENTS, NEEDS_PGBOUNCER } from "./harness/bouncer.js";
import { PooledClients } from "./harness/pooled_clients.js";

describe("clients of a PgBouncer managed by quorate pooler", NEEDS_PGBOUNCER, () => {
  const shared = sharedCluster();
  const runCommand = (...args: string[]) => quorate([...args, "-c", shared().home.config, "-o", "json"], HEAL_MS);

  test("see no error during a switchover, a rolling restart or a shutdown of the leader's host", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const clients = await Promise.all(Array.from({ length: 12 }, () => bouncer.client()));
    await clients[0]?.query("create table if not exists held (n int)");
    const writers = new PooledClients(clients);
    await writers.waitForProgress();
    expect((await runCommand("switchover")).code).toBe(0);
    await writers.waitForProgress();
    expect((await runCommand("restart", "--all")).code).toBe(0);
    await writers.waitForProgress();
    const { leader } = await cluster.untilHealthy();
    // systemd sends SIGHUP when the host shuts down.
    await cluster.stopSidecar(leader, "SIGHUP");
    await writers.waitForProgress();
    cluster.start(leader);
    expect(await writers.end()).toEqual([]);
    const { rows } = (await clients[0]?.query<{ n: string }>("select count(*) as n from held")) ?? { rows: [] };
    expect(Number(rows[0]?.n)).toBe(writers.acked.length);
    const status = JSON.parse((await runCommand("status")).stdout) as { readonly poolers: unknown };
    expect(status.poolers).toEqual([{ name: "app1" }]);
  });

  test("reach the primary over verified TLS, and the status reports settings that verify none or fail", async () => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const { rows } = await (await bouncer.client()).query("select ssl from pg_stat_ssl where pid = pg_backend_pid()");
    expect(rows).toEqual([{ ssl: true }]);
    const codes = async () => {
      const { poolers = [] } = statusShape.parse(JSON.parse((await runCommand("status")).stdout));
      return poolers.flatMap(({ problems = [] }) => problems.map(({ code }) => code));
    };
    await bouncer.configure({ server_tls_sslmode: "require" });
    await expect.poll(codes, { timeout: HEAL_MS, interval: 1000 }).toEqual(["server_not_verified"]);
    const otherCa = join(cluster.home.dir, "other_ca.crt");
    await writeFile(otherCa, (await newAuthority("other", Date.now())).cert);
    await bouncer.configure(serverTlsSettings(otherCa));
    await expect.poll(codes, { timeout: HEAL_MS, interval: 1000 }).toContain("server_tls_failed");
  });

  test("continue after a leader crash, and only transactions open on that leader fail", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const [idle, busy] = [await bouncer.client(), await bouncer.client()];
    await busy.query("begin");
    await busy.query("select 1");
    await idle.query("select 1");
    await cluster.killNode(leader);
    await waitFor("the agent to pause the clients", HEAL_MS, () => bouncer.hasLogged("clients_paused"));
    const { rows } = await idle.query<{ off: string }>("select current_setting('transaction_read_only') as off");
    expect(rows).toEqual([{ off: "off" }]);
    await expect(busy.query("commit")).rejects.toThrow();
    cluster.start(leader);
  });

  test("only wait if they start a query on a frozen leader before the agent detects the failure", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const clients = [await bouncer.client(), await bouncer.client(), await bouncer.client()];
    // Make PgBouncer open a server connection to this leader for each client.
    for (const text of ["begin", "commit"]) for (const client of clients) await client.query(text);
    const thaw = cluster.freezeNode(leader);
    const results = await Promise.all(clients.map((client) => client.query("show transaction_read_only"))).finally(
      thaw,
    );
    expect(results.flatMap(({ rows }) => rows)).toEqual(clients.map(() => ({ transaction_read_only: "off" })));
  });

  test("continue after the leader's host freezes, and a transaction open on it is terminated", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const [idle, busy] = [await bouncer.client(), await bouncer.client()];
    await busy.query("begin");
    await idle.query("select 1");
    const thaw = cluster.freezeNode(leader);
    const stuck = busy.query("select 1").then(
      () => "answered",
      () => "ended",
    );
    expect(await stuck).toBe("ended");
    // Before 1.24, all clients of the database are disconnected, and new ones are rejected until that is complete.
    const reconnect = () => vi.waitFor(() => bouncer.client(), { timeout: 30_000 });
    await (KILLS_CLIENTS ? idle : await reconnect()).query("select 1");
    thaw();
  });

  test("block a switchover with a long-running transaction, which --force terminates", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const [other, slow] = [await bouncer.client(), await bouncer.client()];
    await slow.query("begin");
    await slow.query("select 1");
    const refused = await runCommand("switchover", "--deadline", "4s");
    expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([
      4,
      { refusal: { code: "too_slow", reason: expect.stringMatching(/app1.*postgres.*127\.0\.0\.1:\d+/) } },
    ]);
    expect((await cluster.untilHealthy()).leader).toBe(leader);
    await other.query("select 1");
    await slow.query("commit");
    await slow.query("begin");
    await slow.query("select 1");
    expect((await runCommand("switchover", "--deadline", "4s", "--force")).code).toBe(0);
    await other.query("select 1");
    await expect(slow.query("commit")).rejects.toThrow();
  });

  test("in session mode do not delay a switchover, and status reports a database pinned to a node", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const line = `own = host=127.0.0.1 port=${cluster.node(leader).pgPort}`;
    const bouncer = await Bouncer.start(
      cluster,
      "60s",
      [],
      `[databases]\n${line}\n[users]\npostgres = pool_mode=session\n`,
    );
    await (await bouncer.client()).query("listen news");
    await waitFor("the agent to report the pinned database", HEAL_MS, () => bouncer.logContains('\\"own\\"'));
    expect((await runCommand("switchover")).code).toBe(0);
    await (await bouncer.client()).query("create temporary table writable ()");
    const status = await runCommand("status");
    expect([status.code, JSON.parse(status.stdout)]).toMatchObject([
      STATUS_EXIT.degraded,
      { poolers: [{ name: "app1", problems: [{ code: "database_pinned" }, { code: "session_mode" }] }] },
    ]);
  });

  test("keep reading while their follower restarts, and block the restart with a long transaction", async () => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster, "60s", ["--reads", "reports=postgres"]);
    const [slow, other] = [await bouncer.client("reports"), await bouncer.client("reports")];
    const nodeOf = async (client: pg.Client) => {
      const { rows } = await client.query<{ port: number }>(
        "select inet_server_port() as port where pg_is_in_recovery()",
      );
      return cluster.plan.nodes.find(({ pgPort }) => pgPort === rows[0]?.port)?.id;
    };
    await waitFor("reads to go to a follower", HEAL_MS, async () => (await nodeOf(slow)) !== undefined);
    await slow.query("begin");
    const follower = (await nodeOf(slow)) ?? "";
    const refused = await runCommand("restart", follower, "--deadline", "4s");
    expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([
      4,
      { refusal: { code: "too_slow", reason: expect.stringMatching(/app1.*postgres.*127\.0\.0\.1:\d+/) } },
    ]);
    await waitFor("readers to return to the follower", HEAL_MS, async () => (await nodeOf(other)) === follower);
    const restarted = runCommand("restart", follower);
    await waitFor("new readers to be routed to another node", HEAL_MS, async () => (await nodeOf(other)) !== follower);
    expect(await nodeOf(slow)).toBe(follower);
    await slow.query("commit");
    expect((await restarted).code).toBe(0);
    await slow.query("select 1");
  });

  test.each([
    ["killed", "SIGKILL", "60s"],
    ["frozen", "SIGSTOP", "2s"],
  ] as const)("are resumed if the agent is %s while they are paused", async (_, signal, hold) => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster, hold);
    const [other, slow] = [await bouncer.client(), await bouncer.client()];
    await slow.query("begin");
    await slow.query("select 1");
    const switched = runCommand("switchover", "--deadline", "20s");
    await waitFor("the agent to pause the clients", HEAL_MS, () => bouncer.hasLogged("clients_paused"));
    bouncer.agent?.kill(signal);
    await other.query("select 1");
    await slow.query("commit").catch(() => undefined);
    await switched;
  });

  test("are resumed after --hold if the agent cannot reach any node", async () => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster, "1s");
    const client = await bouncer.client();
    const thaws = cluster.plan.nodes.map(({ id }) => cluster.freezeNode(id));
    await waitFor("the agent to resume the clients", HEAL_MS, () => bouncer.hasLogged("clients_resumed")).finally(
      () => {
        for (const thaw of thaws) thaw();
      },
    );
    expect(bouncer.hasLogged("hold_expired")).toBe(true);
    await cluster.untilHealthy();
    await waitFor("the client to be served", HEAL_MS, async () => (await client.query("select 1")).rowCount === 1);
  });

  test("reach the new primary after PgBouncer was restarted during a switchover", async () => {
    const cluster = shared();
    await cluster.untilHealthy();
    const bouncer = await Bouncer.start(cluster);
    const slow = await bouncer.client();
    await slow.query("begin");
    await slow.query("select 1");
    const switched = runCommand("switchover", "--deadline", "60s");
    await waitFor("the agent to pause the clients", HEAL_MS, () => bouncer.hasLogged("clients_paused"));
    await bouncer.restart();
    expect((await switched).code).toBe(0);
    // A restarted PgBouncer uses its last route until the agent has reconnected to the console.
    const { pgPort } = cluster.node(await cluster.leader());
    await waitFor("the agent to load the new route", HEAL_MS, () => bouncer.routesTo(pgPort));
    const after = await bouncer.client();
    const { rows } = await after.query<{ off: string }>("select current_setting('transaction_read_only') as off");
    expect(rows).toEqual([{ off: "off" }]);
  });
});
