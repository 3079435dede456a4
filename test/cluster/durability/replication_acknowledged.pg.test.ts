/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { contains } from "../../../src/core/wal/history.js";
import { observeLeader, observeStandby } from "../../../src/postgres/replication/observe.js";
import { applySyncStandbyNames } from "../../../src/postgres/replication/sync_names.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { type Node, syncStandbyNamesOf } from "../server_harness/replication_node.js";

describe("commit acknowledgement", () => {
  let cluster: Cluster;
  let n1: Node;
  let n2: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  beforeEach(async () => {
    n1 = await cluster.node("n1");
    n2 = await cluster.node("n2");
    await Promise.all([n1, n2].map((node) => node.start({ standby: true })));
  });
  afterEach(() => cluster.reset());

  async function caughtUp(leader: Node, follower: Node): Promise<void> {
    const end = await observeLeader(leader.session);
    await until(`${follower.id} to catch up`, async () => {
      const { replayLsn } = await observeStandby(follower.session);
      return replayLsn !== null && replayLsn >= end.flushLsn;
    });
  }

  async function applyNames(names: string, proven: string | null = null) {
    return applySyncStandbyNames({
      session: n1.session,
      control: n1.control,
      names,
      confirmed: proven,
      deadlineMs: 4000,
    });
  }

  it("trap 1: a diverged follower acknowledges WAL it never received, so its position is rejected", async () => {
    await n1.promote(2n, { followers: ["n2"] });
    await n2.follow(n1, 2n);
    await n1.write("create table public.t(i int)");
    await caughtUp(n1, n2);
    await n2.revoke();
    // The old leader has more WAL than the others, within the segment of the switch point.
    await n1.write("insert into public.t select generate_series(1, 500)");
    await n1.stop();
    await n1.start({ standby: true });
    const diverged = await n1.position();
    const promoted = await n2.promote(3n, { names: syncStandbyNamesOf([n1], 3n), followers: ["n1"] });
    expect(contains(promoted.history, diverged)).toBe(false);

    await n1.setUpstream(n2, 3n);
    const client = await n2.connect();
    await client.query("insert into public.t values (-1)");
    await client.close();
    const rows = await n1.session.query("select i from public.t where i = -1");
    expect(rows).toEqual([]);
  });

  it("trap 15: after the barrier, no commit is acknowledged under the old synchronous_standby_names", async () => {
    await n1.promote(2n, { names: syncStandbyNamesOf([n2], 2n), followers: ["n2"] });
    await n2.follow(n1, 2n);
    const strict = 'ANY 1 ("quorate_nobody")';
    expect(await applyNames(strict)).toMatchObject({ kind: "applied" });
    const client = await n1.connect();
    let acknowledged = false;
    const waiting = client.query("create table public.late(i int)").then(() => {
      acknowledged = true;
    });
    await until("the commit to wait although the follower has flushed its WAL", async () => {
      const waits = await n1.session.query("select 1 from pg_stat_activity where wait_event = 'SyncRep'");
      const { flushLsn, walsenders } = await observeLeader(n1.session);
      return waits.length === 1 && walsenders[0]?.flushLsn === flushLsn;
    });
    expect(acknowledged).toBe(false);
    expect(await applyNames(syncStandbyNamesOf([n2], 2n))).toMatchObject({ kind: "applied" });
    await waiting;
    await client.close();
  });

  it("trap 15: new standby names are rolled back while a walsender may still use the old ones", async () => {
    const n3 = await cluster.node("n3");
    await n3.start({ standby: true });
    const before = syncStandbyNamesOf([n2], 2n);
    const after = syncStandbyNamesOf([n2, n3], 2n).replace("ANY 1", "ANY 2");
    await n1.promote(2n, { names: before, followers: ["n2", "n3"] });
    for (const node of [n2, n3]) await node.follow(n1, 2n);
    const walsenderOf = async (name: string) =>
      (await observeLeader(n1.session)).walsenders.find((row) => row.applicationName === name)?.backendPid ?? 0;
    const frozen = await walsenderOf("n2@2");
    process.kill(frozen, "SIGSTOP");
    const counted: string[] = [];
    try {
      const changing = applyNames(after, before);
      let done = false;
      void changing.finally(() => {
        done = true;
      });
      while (!done) {
        // Use a new session, because the existing one is queued behind the change.
        const session = await n1.connect();
        const syncStandbys = await session.query<{ name: string }>(
          "select application_name as name from pg_stat_replication where sync_priority > 0",
        );
        await session.close();
        counted.push(...syncStandbys.map(({ name }) => name));
      }
      expect(await changing).toMatchObject({ kind: "failed", holdouts: [`n2@2 (pid ${frozen})`] });
      expect(new Set(counted)).toEqual(new Set(["n2@2"]));
    } finally {
      process.kill(frozen, "SIGCONT");
    }
    await n1.write("create table public.t(i int)");
    expect(await applyNames(after, before)).toEqual({ kind: "applied" });
    await n1.write("insert into public.t values (1)");
    expect(await walsenderOf("n2@2"), "no connection was terminated").toBe(frozen);
  });

  it("trap 16: changing synchronous_standby_names to or from an empty value is refused", async () => {
    await n1.promote(2n);
    expect(await applyNames("")).toMatchObject({ kind: "failed" });
    await n1.setAutoConf({ synchronous_standby_names: "" });
    await n1.session.query("select pg_reload_conf()");
    await until("synchronous_standby_names to be empty", async () => {
      const rows = await n1.session.query<{ synchronous_standby_names: string }>("show synchronous_standby_names");
      return rows[0]?.synchronous_standby_names === "";
    });
    expect(await applyNames(syncStandbyNamesOf([n2], 2n))).toMatchObject({
      kind: "failed",
      holdouts: [],
    });
    expect(await n1.control.loadedNames()).toBe("");
  });

  it("trap 10: a follower without placeholder history files streams across a gap of unused terms", async () => {
    await n1.promote(40n, { followers: ["n2"] });
    await n2.follow(n1, 40n);
    await n1.write("create table public.t(i int)");
    await caughtUp(n1, n2);
    await n2.revoke();
    expect((await n2.position()).timeline).toBe(40n);
  });

  it("trap 13: after a reconnection, a small record releases the waiting commits", async () => {
    await n1.promote(2n, { names: syncStandbyNamesOf([n2], 2n), followers: ["n2"] });
    await n2.follow(n1, 2n);
    await caughtUp(n1, n2);
    await n2.revoke();
    const client = await n1.connect();
    const waiting = client.query("create table public.waits(i int)");
    await until(
      "the commit to wait",
      async () => (await n1.session.query("select 1 from pg_stat_activity where wait_event = 'SyncRep'")).length === 1,
    );
    await n2.follow(n1, 2n);
    await n1.write("select pg_logical_emit_message(true, 'quorate', 'mark')");
    await waiting;
    await client.close();
  });
});
