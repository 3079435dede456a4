import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { waitFor } from "../harness/waiting.js";

const DELAYED = "n4";
const MEMBERS = ["n1", "n2", "n3"];
const ROWS = "select count(*) from precious";

describe("a delayed observer", { shuffle: false }, () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.create(4, { walSegment: "1MB" });
    await setDelay("1h");
    for (const id of MEMBERS) cluster.start(id);
    const leader = await untilStreaming(MEMBERS);
    await cluster.queryValue(leader, "create table precious as select generate_series(1, 100) as n");
    await cluster.queryValue(leader, "create table filler (n int)");
    cluster.start(DELAYED);
    await untilReceived();
    await cluster.queryValue(await cluster.untilLeader(), "delete from precious");
  });
  beforeEach(({ onTestFailed }) => onTestFailed(() => void process.stderr.write(`${cluster.logTail()}\n`)));
  afterAll(() => cluster.destroy());

  async function setDelay(delay: string, id = DELAYED): Promise<void> {
    const document = parseDocument(await readFile(cluster.home.config, "utf8"));
    document.setIn(["nodes", id, "observer"], true);
    document.setIn(["nodes", id, "postgres", "settings", "recovery_min_apply_delay"], delay);
    await writeFile(cluster.home.config, document.toString());
  }

  async function untilStreaming(ids: readonly string[]): Promise<string> {
    await cluster.untilStatus(`${ids} to stream`, ({ established, leader, term, nodes }) =>
      ids.every((id) => {
        const node = nodes.find((each) => each.id === id);
        return established && node?.term === term && (id === leader || node.streaming === true);
      }),
    );
    return cluster.untilLeader();
  }

  /** Writes several segments, and waits until the observer has flushed them and accepts clients. */
  async function untilReceived(leader?: string): Promise<void> {
    const id = leader ?? (await cluster.untilLeader());
    await cluster.queryValue(id, "insert into filler select generate_series(1, 40000)");
    await untilFlushed(id);
    await untilReadable();
  }

  const untilReadable = () =>
    waitFor("client access", HEAL_MS, () => cluster.queryValue(DELAYED, "select 1").then(Boolean, () => false));

  async function untilFlushed(leader: string): Promise<void> {
    const end = await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()");
    const flushed = `select bool_or(flush_lsn >= '${end}') from pg_stat_replication where application_name like 'n4@%'`;
    await waitFor("the observer to flush", HEAL_MS, async () => (await cluster.queryValue(leader, flushed)) === "true");
  }

  async function expectDataKept(): Promise<void> {
    expect(await cluster.queryValue(DELAYED, ROWS)).toBe("100");
    expect(cluster.logEvents(DELAYED, "cloning").map(({ data }) => data.code)).toEqual(["no_data"]);
    expect(cluster.logEvents(DELAYED, "rewinding")).toEqual([]);
  }

  const command = (...args: string[]) => quorate([...args, "-c", cluster.home.config, "-o", "json"]);
  const check = async (path: string) => (await fetch(`http://${HOST}:${cluster.node(DELAYED).httpPort}${path}`)).status;

  /** Kills the members while the observer has a commit that only the leader had. Returns the next leader. */
  async function diverge(beforeFailover: () => Promise<void> = async () => undefined): Promise<string> {
    const victim = await untilStreaming(MEMBERS);
    const followers = MEMBERS.filter((id) => id !== victim);
    const client = await connect({ host: HOST, port: cluster.node(victim).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    for (const id of followers) cluster.freezeNode(id);
    await client.query("set synchronous_commit = local; insert into precious select -generate_series(1, 20000)");
    const flushed =
      "select from pg_stat_replication where application_name like 'n4@%' and flush_lsn >= pg_current_wal_flush_lsn()";
    await waitFor("the diverged WAL", HEAL_MS, async () => (await client.query(flushed)).rowCount === 1);
    disconnect(client);
    await cluster.killNodes(MEMBERS);
    await beforeFailover();
    for (const id of followers) cluster.start(id);
    const next = await cluster.untilLeader([victim]);
    cluster.start(victim);
    return next;
  }

  test("keeps deleted rows and receives WAL across a failover", async () => {
    await untilReceived();
    await waitFor("a healthy status", HEAL_MS, async () => {
      const { code, stdout } = await command("status");
      const node = code === 0 ? (JSON.parse(stdout) as StatusJson).nodes.find(({ id }) => id === DELAYED) : undefined;
      if (node?.streaming !== true) return false;
      expect(node).toMatchObject({ role: "observer", apply_delay_ms: 3_600_000, replay_lag_bytes: null });
      return true;
    });
    await waitFor("readiness", HEAL_MS, async () => (await check("/readiness")) === 200);
    const paths = ["/replica", "/read-only", "/async", "/replica?delayed"];
    expect(await Promise.all(paths.map(check))).toEqual([503, 503, 503, 200]);
    const postmaster = cluster.postgresOf(DELAYED)[0]?.pid;
    await untilReceived(await cluster.crashLeader(await untilStreaming(MEMBERS)));
    await expectDataKept();
    expect(cluster.postgresOf(DELAYED)[0]?.pid).toBe(postmaster);
  });

  test("stays paused across a sidecar restart, and survives a crash", async () => {
    await cluster.queryValue(DELAYED, "select pg_wal_replay_pause()");
    await cluster.stopSidecar(DELAYED);
    cluster.start(DELAYED);
    await untilReceived();
    expect(await cluster.queryValue(DELAYED, "select pg_is_wal_replay_paused()")).toBe("true");
    await cluster.killNode(DELAYED);
    cluster.start(DELAYED);
    await untilReceived();
    await expectDataKept();
  });

  test("keeps its data while the leader lacks the WAL that it needs, and resumes if that WAL returns", async () => {
    const leader = await untilStreaming(MEMBERS);
    await untilReceived(leader);
    await cluster.killNode(DELAYED);
    const segment = await cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_insert_lsn())");
    await cluster.queryValue(leader, "insert into filler select generate_series(1, 80000)");
    await cluster.queryValue(leader, "checkpoint");
    const path = join(cluster.node(leader).dataDir, "pgdata", "pg_wal", segment ?? "");
    await untilStreaming(MEMBERS);
    await rename(path, `${path}.hidden`);
    cluster.start(DELAYED);
    const isReported = async () => (await command("status")).stdout.includes("delayed_data_kept");
    await waitFor("the problem", HEAL_MS, isReported);
    await untilReadable();
    await expectDataKept();
    await rename(`${path}.hidden`, path);
    await untilReceived(leader);
    await waitFor("the problem to clear", HEAL_MS, async () => !(await isReported()));
  });

  test("cannot join", async () => {
    await untilStreaming(MEMBERS);
    const document = parseDocument(await readFile(cluster.home.config, "utf8"));
    document.deleteIn(["nodes", DELAYED, "observer"]);
    document.deleteIn(["nodes", DELAYED, "postgres", "settings"]);
    const config = join(cluster.home.dir, "as_member.yaml");
    await writeFile(config, document.toString());
    const { stdout } = await quorate(["join", DELAYED, "-c", config, "-o", "json"]);
    expect(JSON.parse(stdout)).toMatchObject({ ok: false, refusal: { code: "invalid_ruleset" } });
  });

  test("sets unreplayed diverged WAL aside, and later replays the leader's history", async () => {
    const leader = await diverge();
    await untilReceived(leader);
    await expectDataKept();
    const wal = await readdir(join(cluster.node(DELAYED).dataDir, "pgdata", "pg_wal"));
    expect(wal.filter((name) => name.startsWith("diverged-"))).toHaveLength(1);

    await cluster.queryValue(leader, "insert into precious values (1)");
    const filler = await cluster.queryValue(leader, "select count(*) from filler");
    await setDelay("1ms");
    await cluster.stopSidecar(DELAYED);
    cluster.start(DELAYED);
    await waitFor("replay", HEAL_MS, async () => (await cluster.queryValue(DELAYED, ROWS).catch(() => null)) === "1");
    expect(await cluster.queryValue(DELAYED, "select count(*) from filler")).toBe(filler);
  });

  test("keeps its data and reports a problem once it has replayed diverged WAL", async () => {
    await untilReceived();
    const hasReplayed = async () => (await cluster.queryValue(DELAYED, ROWS)) === "20001";
    await diverge(async () => {
      await waitFor("the diverged commit to be replayed", HEAL_MS, hasReplayed);
      // Advances the minimum recovery point. Otherwise the crash below could undo the replay.
      await cluster.queryValue(DELAYED, "checkpoint");
    });
    await waitFor("the problem", HEAL_MS, async () => (await command("status")).stdout.includes("delayed_data_kept"));
    await cluster.killNode(DELAYED);
    cluster.start(DELAYED);
    await waitFor("client access", HEAL_MS, () => hasReplayed().catch(() => false));
    expect(cluster.logEvents(DELAYED, "cloning")).toHaveLength(1);
    expect(cluster.logEvents(DELAYED, "rewinding")).toEqual([]);
  });

  test("a member gets its configured delay only once it is removed", async () => {
    const leader = await untilStreaming(MEMBERS);
    const [id = ""] = MEMBERS.filter((each) => each !== leader);
    await setDelay("2h", id);
    // The leader serves only the observers in its own file.
    for (const each of [leader, id]) {
      await cluster.stopSidecar(each);
      cluster.start(each);
      await untilStreaming(MEMBERS);
    }
    await waitFor("the problem", HEAL_MS, async () => (await command("status")).stdout.includes("apply_delay_ignored"));
    const shown = () => cluster.queryValue(id, "show recovery_min_apply_delay").catch(() => null);
    await waitFor("no delay", HEAL_MS, async () => (await shown()) === "0");
    expect(await command("remove", id, "--yes")).toMatchObject({ code: 0 });
    await waitFor("the delay", HEAL_MS, async () => (await shown()) === "2h");
  });
});
