/** @module-tag gate */
/** Tests which rows a subscribing cluster has after a failover: design/replication.md#subscriptions */
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { listProc } from "../../../src/local_cluster/proc_files.js";
import { SUBSCRIPTIONS } from "../../../src/postgres/replication/subscription_problems.js";
import { releaseSharedMemory } from "../../../src/postgres/server/fence.js";
import { killAll } from "../harness/processes.js";
import { until } from "../harness/waiting.js";
import { buildModule, NEEDS_COMPILER } from "../server_harness/commit_guard.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import type { Node } from "../server_harness/replication_node.js";

const ROWS = "select coalesce(string_agg(n::text, ' ' order by n), '') as rows from public.ev";
const WAITS = "select from pg_stat_activity where wait_event = 'SyncRep' and backend_type like 'logical replication%'";
const WORKERS = "select from pg_stat_subscription where pid is not null";
const SYNCHRONIZED = "select from pg_subscription_rel where srsubstate = 'r'";
const APPLIED_AFTER = "select remote_lsn::text as lsn from pg_replication_origin_status where remote_lsn > $1::pg_lsn";
const CONFIRMED = "select from pg_replication_slots where slot_name = 's' and confirmed_flush_lsn >= $1::pg_lsn";

describe("trap 24, subscriptions", () => {
  let cluster: Cluster;
  let publisher: Node;
  let leader: Node;
  let follower: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  async function start(settings: Record<string, string> = {}): Promise<void> {
    await cluster.reset();
    publisher = await cluster.node("publisher");
    leader = await cluster.node("n1");
    follower = await cluster.node("n2");
    await publisher.setAutoConf({ synchronous_standby_names: "" });
    await publisher.start({ standby: false, settings: { wal_level: "logical" } });
    await publisher.session.query("create table public.ev(n int primary key)");
    await publisher.session.query("create publication p for table public.ev");
    await Promise.all([leader, follower].map((node) => node.start({ standby: true, settings })));
    await leader.promote(2n, { names: 'ANY 1 ("n2@2")', followers: ["n2"] });
    await follower.follow(leader, 2n);
  }
  // A killed postmaster leaves its shared memory behind, and the data directory is about to be removed.
  afterEach(() => until("the shared memory to be released", () => releaseSharedMemory(leader.dataDir)));
  afterAll(() => cluster?.destroy());

  const rowsOf = async (node: Node) => (await node.session.query<{ rows: string }>(ROWS))[0]?.rows;
  const publish = (n: number) => publisher.session.query("insert into public.ev values ($1)", [n]);
  const hasRows = (node: Node, rows: string) =>
    until(`${node.id} to have rows ${rows}`, async () => (await rowsOf(node)) === rows, 30_000);

  async function subscribe(node: Node, synchronousCommit: string): Promise<void> {
    const from = `host=${publisher.rootDir} port=${publisher.port} user=postgres dbname=postgres`;
    await node.session.query(
      `create subscription s connection '${from}' publication p with (synchronous_commit = ${synchronousCommit})`,
    );
  }

  async function follow(synchronousCommit: string, { isGuarded = false } = {}): Promise<void> {
    await start(isGuarded ? { shared_preload_libraries: await buildModule() } : {});
    await leader.session.query("create table public.ev(n int primary key)");
    await subscribe(leader, synchronousCommit);
    await publish(1);
    await hasRows(leader, "1");
  }

  /**
   * Stops the follower after row 1 and publishes row 2. Returns the end of row 2's commit record on the publisher, whose
   * current LSN may be later.
   */
  async function leaveFollowerBehind(): Promise<string> {
    await until("the follower to have row 1", async () => (await rowsOf(follower).catch(() => "")) === "1");
    // The initial synchronization commits too, and would otherwise be what waits for the quorum.
    await until("the table to be synchronized", async () => (await follower.session.query(SYNCHRONIZED)).length === 1);
    await follower.revoke();
    const [before] = await publisher.session.query<{ lsn: string }>("select pg_current_wal_lsn()::text as lsn");
    await publish(2);
    return until("the apply worker to commit row 2", async () => {
      const [origin] = await leader.session.query<{ lsn: string }>(APPLIED_AFTER, [before?.lsn]);
      return origin?.lsn;
    });
  }

  const isConfirmed = async (lsn: string) => (await publisher.session.query(CONFIRMED, [lsn])).length === 1;

  const workerWaits = () =>
    until("the apply worker to wait for the quorum", async () => (await leader.session.query(WAITS)).length === 1);

  /** Promotes the follower and returns its rows once row 3 has arrived. */
  async function rowsOfNextLeader(): Promise<string | undefined> {
    await follower.promote(3n);
    await follower.setAutoConf({ synchronous_standby_names: "" });
    await follower.session.query("select pg_reload_conf()");
    await publish(3);
    await until("row 3", async () => (await rowsOf(follower))?.endsWith("3"), 30_000);
    return rowsOf(follower);
  }

  const processes = () =>
    listProc().filter(({ executable, cwd }) => executable === "postgres" && cwd === leader.dataDir);
  const cutPower = () => killAll(processes);

  it("without the commit guard, rows are confirmed before they are replicated, and are lost until a resync", async () => {
    await follow("off");
    const lsn = await leaveFollowerBehind();
    await until("row 2 to be confirmed", () => isConfirmed(lsn));
    await cutPower();
    expect(await rowsOfNextLeader()).toBe("1 3");
    await follower.session.query("drop subscription s");
    await follower.session.query("truncate public.ev");
    await subscribe(follower, "on");
    await hasRows(follower, "1 2 3");
  });

  it("with synchronous_commit = on, no row is lost when the leader's host fails", async () => {
    await follow("on");
    const lsn = await leaveFollowerBehind();
    await workerWaits();
    expect(await isConfirmed(lsn)).toBe(false);
    await cutPower();
    expect(await rowsOfNextLeader()).toBe("1 2 3");
  });

  it("if only the postmaster is killed, the worker confirms the commit that it was waiting for", async () => {
    await follow("on");
    const lsn = await leaveFollowerBehind();
    await workerWaits();
    process.kill(leader.pid, "SIGKILL");
    await until("row 2 to be confirmed", () => isConfirmed(lsn));
    expect(await rowsOfNextLeader()).toBe("1 3");
  });

  describe("with the commit guard", NEEDS_COMPILER, () => {
    const isGuarded = true;

    it("a plain subscription loses no row, also if only the postmaster is killed", async () => {
      await follow("off", { isGuarded });
      expect(await leader.session.query(SUBSCRIPTIONS)).toMatchObject([
        { synchronous_commit: "off", is_guarded: true },
      ]);
      const lsn = await leaveFollowerBehind();
      await workerWaits();
      process.kill(leader.pid, "SIGKILL");
      await until("the worker to exit", async () => processes().length === 0);
      expect(await isConfirmed(lsn)).toBe(false);
      expect(await rowsOfNextLeader()).toBe("1 2 3");
    });

    it("local remains a choice, and a new worker confirms nothing before a quorum has the WAL", async () => {
      await follow("local", { isGuarded });
      const lsn = await leaveFollowerBehind();
      await until("row 2 to be confirmed", () => isConfirmed(lsn));
      await leader.session.query("set synchronous_commit = local");
      await leader.session.query("alter subscription s disable");
      await until("the worker to exit", async () => (await leader.session.query(WORKERS)).length === 0);
      await leader.session.query("alter subscription s set (synchronous_commit = off)");
      await leader.session.query("alter subscription s enable");
      await workerWaits();
      expect(await publisher.session.query("select from pg_stat_replication where state = 'streaming'")).toEqual([]);
      await follower.follow(leader, 2n);
      await publish(3);
      await hasRows(follower, "1 2 3");
      await cutPower();
    });
  });
});
