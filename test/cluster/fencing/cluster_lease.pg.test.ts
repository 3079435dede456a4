import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { isStillRunning, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { identify, isRunning, isStopped } from "../../../src/platform/process/proc_table.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { TestNetwork } from "../harness/network.js";
import { OldSession } from "../harness/old_session.js";
import { expectReplayed } from "../harness/recordings.js";
import { documentedRecipe, documentedStatement, type PlaceOrder, withoutBarrier } from "../harness/retries.js";
import { EagerReader, openSession, openSessions } from "../harness/sessions.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** With QUORATE_THAWS=20 the test measures how long a thawed server keeps answering queries, and prints the times. */
const THAWS = Number(process.env.QUORATE_THAWS ?? 1);
const WAITING =
  "select count(*) from pg_stat_activity where wait_event = 'SyncRep' and application_name like 'waiting%'";

function canRun({ pid }: { readonly pid: number }): boolean {
  const process = identify(pid);
  return process !== null && !isStopped(process) && isRunning(process);
}

describe("an old leader serves no reads once the next leader is established", () => {
  let cluster: TestCluster;
  let network: TestNetwork;
  const acked: number[] = [];
  let next = 1;
  let oldSession: OldSession;

  beforeAll(async () => {
    cluster = await TestCluster.create(3, { detect: "3s" });
    network = await TestNetwork.create(cluster);
    cluster.startAll();
    const { leader } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "create table public.leased (n bigint primary key)");
    oldSession = new OldSession(cluster, "public.leased");
    await oldSession.open();
  });
  beforeEach(async ({ onTestFailed }) => {
    onTestFailed(() => void process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`));
    await oldSession.waitForWrites(HEAL_MS);
  });
  // Not after each test: the replay blocks the proxies in this process, and the leader would lose its lease.
  afterAll(async () => {
    network?.heal();
    await oldSession?.abort();
    try {
      await expectReplayed(cluster);
    } finally {
      await cluster?.destroy();
      await network?.close();
    }
  });

  /** Returns the time and the node of the first write that one of these nodes acknowledges. */
  async function firstAck(ids: readonly string[]): Promise<{ readonly atMs: number; readonly leader: string }> {
    return waitForValue("a write to be acknowledged", HEAL_MS, async () => {
      for (const id of ids) {
        const n = next++;
        const client = await connect({ host: HOST, port: cluster.node(id).pgPort }).catch(() => null);
        try {
          await client?.query("insert into public.leased values ($1)", [n]);
          if (client === null) continue;
          const atMs = performance.now();
          acked.push(n);
          return { atMs, leader: id };
        } catch {
          // The node is a follower, or a leader that has since closed client access. Try the next node.
        } finally {
          if (client !== null) disconnect(client);
        }
      }
      return null;
    });
  }

  async function expectNoAckedRowLost(): Promise<void> {
    await cluster.untilHealthy();
    const rows = [...acked, ...oldSession.ledger.get("acked")];
    const countSql = `select count(*) from public.leased where n in (${rows.join(", ")})`;
    for (const id of cluster.ids) {
      const hasAllRows = async () => (await cluster.queryValue(id, countSql)) === String(rows.length);
      await waitFor(`${id} to have all acknowledged rows`, HEAL_MS, hasAllRows);
    }
  }

  test("partitioned with its clients: all processes stop before the next leader acknowledges a write", {
    tags: ["gate"],
  }, async () => {
    const oldLeader = await cluster.leader();
    const { pgPort } = cluster.node(oldLeader);
    const others = cluster.others(oldLeader);
    await firstAck([oldLeader]);
    const sessions = [...(await openSessions(pgPort))];
    const reader = new EagerReader();
    reader.start(pgPort);
    const before = cluster.postgresOf(oldLeader);

    network.isolate(oldLeader);
    const cutMs = performance.now();
    sessions.push(await openSession(pgPort, "waiting for its commit", ["insert into public.leased values (0)"]));
    await waitFor("a commit to wait", HEAL_MS, async () => (await cluster.queryValue(oldLeader, WAITING)) === "1");
    const { atMs } = await firstAck(others);

    // No process of the old primary can answer a query.
    expect(before.filter(canRun)).toEqual([]);
    expect(reader.since(cutMs).length, "reads served while the lease was valid").toBeGreaterThan(0);
    await waitFor("the sessions to end", HEAL_MS, () => sessions.every(({ closed }) => closed()));
    expect(cluster.logEvents(oldLeader, "lease_lost").at(-1)?.data.silent).toEqual(others);
    // PostgreSQL restarts with client access closed, while the reader keeps trying.
    await cluster.untilStatus("the old leader to be unreachable", ({ nodes }) =>
      nodes.some(({ id, reachable }) => id === oldLeader && !reachable),
    );
    expect(reader.since(atMs), "reads that the old leader served").toEqual([]);

    network.heal();
    await expectNoAckedRowLost();
    await reader.stop();
  });

  test("partitioned after a cancelled commit: only a retry without the documented barrier reports a lost row", async () => {
    const oldLeader = await cluster.leader();
    const others = cluster.others(oldLeader);
    const [recipe, statement] = [await documentedRecipe(), await documentedStatement()];
    await cluster.queryValue(oldLeader, "create role shop login");
    await cluster.queryValue(oldLeader, "create table orders (id uuid primary key, item text)");
    await cluster.queryValue(oldLeader, "grant select, insert on orders to shop");
    // The barrier needs neither a privilege nor logical decoding.
    expect(await cluster.queryValue(oldLeader, "show wal_level")).toBe("replica");
    const open = async (node: string, user = "shop") => {
      const client = await connect({ host: HOST, port: cluster.node(node).pgPort, user }, LONG_CONNECT_TIMEOUT_MS);
      onTestFinished(() => disconnect(client));
      return client;
    };
    const [admin, first, second] = await Promise.all([open(oldLeader, "postgres"), open(oldLeader), open(oldLeader)]);
    const waiters = "from pg_stat_activity where usename = 'shop' and wait_event = 'SyncRep'";
    const untilWaiting = (commits: number) =>
      waitFor("commits to wait", HEAL_MS, async () => (await admin.query(`select ${waiters}`)).rowCount === commits);
    const id = randomUUID();
    const attempt = (placeOrder: PlaceOrder, client = first) =>
      placeOrder(client, id, "tea").then(
        () => "success",
        () => "error",
      );
    const cancelled = async (placeOrder: PlaceOrder) => {
      const outcome = attempt(placeOrder);
      await untilWaiting(1);
      await admin.query(`select pg_cancel_backend(pid) ${waiters}`);
      return outcome;
    };

    // Cut only replication first. If the sidecar were isolated too, the leader would be fenced before the retries.
    for (const other of others) network.blockPostgresPort(other, cluster.node(oldLeader));
    expect(await cancelled(recipe), "the first attempt").toBe("error");
    expect(await attempt(withoutBarrier), "the control attempt without the barrier").toBe("success");
    expect(await cancelled(recipe), "a retry that is also cancelled").toBe("error");
    const retries = [attempt(recipe, first), attempt(statement, second)];
    await untilWaiting(2);
    network.isolate(oldLeader);
    expect(await Promise.all(retries)).toEqual(["error", "error"]);

    const { leader } = await firstAck(others);
    const stored = () => cluster.queryValue(leader, "select count(*) from orders");
    expect(await stored(), "the row of the control attempt").toBe("0");
    const client = await open(leader);
    for (const placeOrder of [recipe, recipe, statement]) await placeOrder(client, id, "tea");
    expect(await stored()).toBe("1");
    network.heal();
    await expectNoAckedRowLost();
  });

  test("frozen and thawed: the old leader is fenced and its sessions end", async () => {
    const lastMs: number[] = [];
    for (let thaw = 0; thaw < THAWS; thaw++) {
      const oldLeader = await cluster.leader();
      const { pgPort } = cluster.node(oldLeader);
      const sessions = await openSessions(pgPort);
      const reader = new EagerReader();
      reader.start(pgPort);
      await waitFor("the first read", HEAL_MS, () => reader.completedReads.length > 0);
      const before = cluster.postgresOf(oldLeader);
      const killed = new Set(before.map(({ pid }) => pid));
      const steppedDown = cluster.logEvents(oldLeader, "stepped_down").length;

      const frozen = cluster.processesOf(oldLeader);
      for (const entry of frozen) sendSignal(entry, "SIGSTOP");
      await firstAck(cluster.others(oldLeader));
      const sidecar = cluster.sidecarOf(oldLeader);
      for (const entry of frozen) if (entry.pid !== sidecar.pid) sendSignal(entry, "SIGCONT");
      const thawedMs = performance.now();
      sendSignal(sidecar, "SIGCONT");

      await waitFor("all thawed PostgreSQL processes to exit", HEAL_MS, () => {
        return !cluster.postgresOf(oldLeader).some(({ pid }) => killed.has(pid));
      });
      const goneMs = performance.now();
      await waitFor("the sessions to end", HEAL_MS, () => sessions.every(({ closed }) => closed()));
      // The watchdog can end PostgreSQL before the sidecar runs again.
      const steps = () => cluster.logEvents(oldLeader, "stepped_down").length;
      await expect.poll(steps, { timeout: HEAL_MS }).toBe(steppedDown + 1);
      const stale = reader.completedReads.filter(({ completedMs }) => completedMs > thawedMs && completedMs < goneMs);
      lastMs.push(Math.round(Math.max(0, ...stale.map(({ completedMs }) => completedMs - thawedMs))));
      await reader.stop();
      await expectNoAckedRowLost();
    }
    if (THAWS > 1)
      process.stderr.write(`last read after each thaw, in ms: ${lastMs.sort((a, b) => a - b).join(" ")}\n`);
  });

  test("PostgreSQL hangs: the leader steps down and is fenced before the next leader acknowledges a write", async () => {
    const oldLeader = await cluster.leader();
    const sessions = await openSessions(cluster.node(oldLeader).pgPort);
    const steppedDown = cluster.logEvents(oldLeader, "stepped_down").length;
    const hanging = cluster.postgresOf(oldLeader);
    const killed = new Set(hanging.map(({ pid }) => pid));
    for (const entry of hanging) sendSignal(entry, "SIGSTOP");
    await firstAck(cluster.others(oldLeader));
    expect(cluster.postgresOf(oldLeader).filter(({ pid }) => killed.has(pid))).toEqual([]);
    await waitFor("the sessions to end", HEAL_MS, () => sessions.every(({ closed }) => closed()));
    expect(cluster.logEvents(oldLeader, "stepped_down").length).toBe(steppedDown + 1);
    await expectNoAckedRowLost();
  });

  test("only the postmaster hangs: the leader is replaced although an old session still commits", {
    tags: ["gate"],
  }, async () => {
    const [postmaster] = cluster.postgresOf(await cluster.leader());
    if (postmaster === undefined) throw new Error("the leader has no postmaster");
    sendSignal(postmaster, "SIGSTOP");
    onTestFinished(() => sendSignal(postmaster, "SIGCONT"));
    await firstAck(cluster.ids);
    expect(isStillRunning(postmaster)).toBe(false);
    await oldSession.waitForWrites(HEAL_MS);
    await expectNoAckedRowLost();
  });

  test("sidecar and failsafe process frozen: the watchdog stops PostgreSQL before the next leader commits", {
    tags: ["gate"],
  }, async () => {
    const oldLeader = await cluster.leader();
    const { pgPort } = cluster.node(oldLeader);
    const sessions = await openSessions(pgPort);
    const reader = new EagerReader();
    reader.start(pgPort);
    await waitFor("the first read", HEAL_MS, () => reader.completedReads.length > 0);
    const before = cluster.postgresOf(oldLeader);
    const thaw = cluster.freezeSidecarAndFailsafe(oldLeader);
    const frozenMs = performance.now();

    const { atMs } = await firstAck(cluster.others(oldLeader));
    expect(before.filter(canRun)).toEqual([]);
    expect(reader.since(frozenMs).length, "reads served while the lease was valid").toBeGreaterThan(0);
    await waitFor("the sessions to end", HEAL_MS, () => sessions.every(({ closed }) => closed()));
    expect(reader.since(atMs), "reads that the old leader served").toEqual([]);
    await reader.stop();
    thaw();
    await expectNoAckedRowLost();
  });
});
