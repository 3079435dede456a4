import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { comparePositions, type Position } from "../../../src/core/wal/position.js";
import type { BuildContext } from "../../../src/postgres/clone/built_clone.js";
import { inspectLeader, readWalEnd } from "../../../src/postgres/clone/leader_wal.js";
import { cloneFromLocalCopy } from "../../../src/postgres/clone/local_copy.js";
import { readHistory } from "../../../src/postgres/data_directory/history_file.js";
import { truncateWal } from "../../../src/postgres/data_directory/truncate_wal.js";
import { observeLeader, observeStandby } from "../../../src/postgres/replication/observe.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { type Node, REPLICATION_PASSWORD } from "../server_harness/replication_node.js";

const TERM = 5n;

describe("a clone from a local directory, under a leader that waits for this follower", () => {
  let cluster: Cluster;
  let leader: Node;
  /** Has replayed row 1, and has row 2 in its WAL. */
  let copy: Node;
  /** Has replayed row 2, which the leader lacks. */
  let diverged: Node;
  /** Ends two segments before the leader's timeline begins. */
  let behind: Node;
  let fork: Position;
  const released: boolean[] = [];

  const replayed = async (node: Node, of: Node) => {
    const { flushLsn } = await observeLeader(of.session);
    await until(`${node.id} to replay`, async () => ((await observeStandby(node.session)).replayLsn ?? 0n) >= flushLsn);
  };

  beforeAll(async () => {
    cluster = await Cluster.create();
    [diverged, leader, copy] = await cluster.threeNodes();
    await diverged.write(`create role replicator replication login password '${REPLICATION_PASSWORD}'`);
    await replayed(copy, diverged);
    await copy.stop();
    behind = await cluster.node("n4", copy);
    await copy.start({ standby: true });
    for (let i = 0; i < 2; i++) await diverged.write(`create table public.u${i}(); select pg_switch_wal()`);
    await diverged.write("insert into public.t values (1)");
    for (const node of [leader, copy]) {
      await replayed(node, diverged);
      await node.session.query("select pg_wal_replay_pause()");
      await until("the pause", async () => {
        const rows = await node.session.query("select where pg_get_wal_replay_pause_state() = 'paused'");
        return rows.length === 1;
      });
    }
    fork = { timeline: 2n, lsn: (await observeStandby(leader.session)).replayLsn ?? 0n };
    await diverged.write("insert into public.t select 2 from generate_series(1, 30000)");
    await diverged.stop();
    for (const node of [leader, copy]) {
      await node.stop();
      await node.setAutoConf({ primary_conninfo: "" });
    }
    await truncateWal(leader.dataDir, fork, cluster.user);
    await leader.start({ standby: true });
    await leader.promote(TERM - 1n);
    await leader.stop();
    // With archiving, the second promotion in this segment renames the file of the first.
    await leader.start({ standby: true, settings: { archive_mode: "on", archive_command: "false" } });
    await leader.promote(TERM, { names: `ANY 1 ("n3@${TERM}")`, followers: ["n3"] });
    await leader.write("insert into public.t values (3)");
    const segments = (await readdir(join(leader.dataDir, "pg_wal"))).filter((name) =>
      /^00000004[0-9A-F]{16}/.test(name),
    );
    expect(segments[0]).toMatch(/\.partial$/);
  });
  afterAll(() => cluster?.destroy());

  async function clone(node: Node, endsAt: Position | null) {
    const source = {
      address: { host: "127.0.0.1", port: leader.port },
      credentials: { replicationPassword: REPLICATION_PASSWORD, superuserPassword: "unused" },
      replicationUser: "replicator",
      name: `n3-clone@${TERM}`,
    };
    const server = { source, term: TERM, signal: new AbortController().signal };
    const context: BuildContext = { leader: server, user: cluster.user, onProgress: () => undefined };
    const release = async (swapped: boolean) => void released.push(swapped);
    const local = { name: node.id, dir: node.dataDir, endsAt, take: async () => undefined, release };
    return cloneFromLocalCopy(local, await inspectLeader(server), context);
  }

  async function expectLeadersRows(node: Node, reported: Position): Promise<void> {
    await node.setAutoConf({ primary_conninfo: "" });
    await node.start({ standby: true });
    const position = await node.position();
    expect(position.timeline).toBe(TERM);
    expect(comparePositions(position, reported)).toBeGreaterThanOrEqual(0);
    expect(await node.session.query("select distinct i from public.t order by 1")).toEqual([{ i: 1 }, { i: 3 }]);
  }

  it("leaves a directory unchanged if its WAL must be kept and goes beyond the fork point", async () => {
    for (const node of [diverged, copy]) {
      const before = await readWalEnd(node.dataDir);
      await expect(clone(node, null)).rejects.toMatchObject({ code: "not_in_history" });
      expect(await readWalEnd(node.dataDir)).toEqual(before);
    }
    expect(released).toEqual([false, false]);
  });

  it("returns a restored copy to its recovery target if the clone is cancelled", async () => {
    const built = await clone(copy, fork);
    expect(built.position.timeline).toBe(TERM);
    if (built.kind === "local") await built.discard();
    expect(await readWalEnd(copy.dataDir)).toEqual(fork);
  });

  it("fetches the missing WAL of a directory that is behind, and replaces generated history files", async () => {
    await writeFile(join(behind.dataDir, "pg_wal", "00000003.history"), "1\t0/100000\tx\n2\t0/F00000\tx\n");
    const { position } = await clone(behind, null);
    expect(await readHistory(behind.dataDir, 3n)).toEqual({ kind: "placeholder" });
    await expectLeadersRows(behind, position);
  });

  it("releases no commit before the node follows the leader", async () => {
    const waiting = async () =>
      (await leader.session.query("select from pg_stat_activity where wait_event = 'SyncRep'")).length;
    const client = await leader.connect();
    await client.query("set synchronous_commit = on");
    const commit = client.query("insert into public.t values (3)");
    await until("the commit to wait", async () => (await waiting()) === 1);
    const { position } = await clone(copy, fork);
    await expectLeadersRows(copy, position);
    expect(await copy.session.query("select i from public.t where i = 3")).toHaveLength(2);
    expect(await waiting()).toBe(1);
    await copy.follow(leader, TERM);
    await leader.write("insert into public.t values (4)");
    await commit;
    await client.close();
  });
});
