/** @module-tag gate */
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { formatLsn } from "../../../src/core/wal/lsn.js";
import { readControlData } from "../../../src/postgres/data_directory/control_data.js";
import { precreateFirstSegment } from "../../../src/postgres/data_directory/first_segment.js";
import { normalize } from "../../../src/postgres/data_directory/normalize.js";
import { segmentName } from "../../../src/postgres/data_directory/segment_name.js";
import { observeLeader } from "../../../src/postgres/replication/observe.js";
import { ensureSlots } from "../../../src/postgres/replication/slots.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { identityOf, type Node, syncStandbyNamesOf } from "../server_harness/replication_node.js";

describe("a follower connects before its leader is promoted", () => {
  let cluster: Cluster;
  let n1: Node;
  let n2: Node;
  let n3: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  beforeEach(async () => {
    [n1, n2, n3] = await cluster.threeNodes();
    await n1.kill();
    await Promise.all([n2.revoke(), n3.revoke()]);
    await ensureSlots(n2.session, [identityOf("n3")]);
  });
  afterEach(() => cluster.reset());

  const senders = () =>
    n2.session.query<{ pid: number; sync_state: string }>(
      "select pid, sync_state from pg_stat_replication where application_name = 'n3@3'",
    );

  async function connectEarly(): Promise<number> {
    await n3.setUpstream(n2, 3n);
    return until("n3 to stream from the standby", async () => (await senders())[0]?.pid);
  }

  /** Without an acknowledgement from n3, this commit would wait forever. */
  async function commitRow(): Promise<void> {
    const client = await n2.connect();
    await client.query("insert into public.t values (1)");
    await client.close();
  }

  it("the connection survives the promotion and acknowledges the first commit", async () => {
    const names = syncStandbyNamesOf([n3], 3n);
    await n2.setAutoConf({ synchronous_standby_names: names });
    await n2.control.reload();
    await until("synchronous_standby_names to take effect", async () => (await n2.control.loadedNames()) === names);
    const pid = await connectEarly();
    await n2.promote(3n, { names, namesProven: true, followers: ["n3"] });
    await commitRow();
    expect(await senders()).toEqual([{ pid, sync_state: "quorum" }]);
  });

  it("a connection that predates the standby names is terminated, and the next one counts", async () => {
    const pid = await connectEarly();
    await n2.promote(3n, { names: syncStandbyNamesOf([n3], 3n), followers: ["n3"] });
    await commitRow();
    const [sender] = await senders();
    expect(sender?.pid).not.toBe(pid);
  });

  it("creating the first segment would crash a lagging follower: design/postgres.md#trap-3", async () => {
    const { lsn } = await n2.position();
    await n2.promote(3n, { followers: ["n4"] });
    const behind = await cluster.node("n4");
    await behind.start({ standby: true });
    await precreateFirstSegment({ dataDir: behind.dataDir, timeline: 3n, switchPoint: lsn, user: cluster.user });
    await behind.setUpstream(n2, 3n);
    await until("PostgreSQL to fail", async () => (await behind.log()).includes("FATAL:  according to history file"));
  });

  it("the first segment is preallocated; if no record arrives, a restart removes it and keeps the WAL", async () => {
    const position = await n3.position();
    const { walSegmentBytes } = await readControlData(n3.dataDir);
    const size = BigInt(walSegmentBytes);
    const first = segmentName({ timeline: 3n, number: position.lsn / size }, size);
    const make = () =>
      precreateFirstSegment({ dataDir: n3.dataDir, timeline: 3n, switchPoint: position.lsn, user: cluster.user });
    expect(await make()).toBe(true);
    expect(await make()).toBe(false);
    const fileInfo = await stat(join(n3.dataDir, "pg_wal", first));
    expect([fileInfo.size, fileInfo.blocks, fileInfo.mode & 0o777]).toEqual([walSegmentBytes, 0, 0o600]);
    expect((await readdir(join(n3.dataDir, "pg_wal"))).filter((name) => name.startsWith("xlogtemp"))).toEqual([]);

    await n3.kill();
    expect((await normalize(n3.dataDir)).deleted).toEqual([first]);
    await n3.start({ standby: true });
    await n3.revoke();
    expect(await n3.position()).toEqual(position);

    // This time the leader's records fill the segment.
    expect(await make()).toBe(true);
    await n2.promote(3n, { names: syncStandbyNamesOf([n3], 3n), followers: ["n3"] });
    await n3.follow(n2, 3n);
    await commitRow();
    const { flushLsn } = await observeLeader(n2.session);
    await until(`n3 to replay ${formatLsn(flushLsn)}`, async () => {
      const rows = await n3.session.query<{ there: boolean }>(
        "select pg_last_wal_replay_lsn() >= $1::pg_lsn as there",
        [formatLsn(flushLsn)],
      );
      return rows[0]?.there;
    });
    expect((await n3.session.query("select i from public.t")).length).toBe(1);
  });
});
