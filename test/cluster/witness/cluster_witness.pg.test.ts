import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, test } from "vitest";
import { reportShape } from "../../../src/json_output/support_bundle_schemas.js";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { adoptUnmanaged, startUnmanagedWithStandbys } from "../features/adoption/harness/unmanaged.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** Set `QUORATE_TEST_ROUNDS=30` for more rounds. */
const ROUNDS = Number(process.env.QUORATE_TEST_ROUNDS ?? 1);
const WITNESS = "n3";

describe("two data nodes and a witness", () => {
  const shared = sharedCluster({}, withLastAsWitness);

  test("convert the case of non-ASCII characters although the witness reports no locale", async ({ expect }) => {
    const cluster = shared();
    expect(await cluster.queryValue(await cluster.leader(), "select lower('MÜLLER')")).toBe("müller");
  });

  test("provide everything that quorate support-bundle collects", { tags: ["gate"] }, async ({ expect }) => {
    const { home, ids } = shared();
    const logs = ids.flatMap((id) => ["--log", join(home.logs, `${id}.log`)]);
    const archive = ["-o", join(home.dir, "report.tar.gz"), "--json"];
    const { stdout, stderr } = await quorate(["support-bundle", "-c", home.config, ...archive, ...logs]);
    expect(reportShape.parse(JSON.parse(stdout)).missing, stderr).toEqual([]);
  });

  test("make a remote_apply commit wait for the data node, not the witness", async ({ expect }) => {
    const cluster = shared();
    const leader = await cluster.leader();
    const follower = cluster.others(leader).find((id) => id !== WITNESS) ?? "";
    await cluster.queryValue(follower, "select pg_wal_replay_pause()");
    const isPaused = async () =>
      (await cluster.queryValue(follower, "select pg_get_wal_replay_pause_state()")) === "paused";
    await waitFor("replay to pause", HEAL_MS, isPaused);
    let hasReturned = false;
    const commit = "select set_config('synchronous_commit', 'remote_apply', true), lo_create(4711)";
    const committed = cluster.queryValue(leader, commit).then(() => {
      hasReturned = true;
    });
    const flushedButWaitingSql = `
      select exists (select from pg_stat_activity where wait_event = 'SyncRep')
         and (select count(*) from pg_stat_replication where flush_lsn = pg_current_wal_flush_lsn()) = 2`;
    const isDecided = async () => hasReturned || (await cluster.queryValue(leader, flushedButWaitingSql)) === "true";
    await waitFor("the follower and the witness to flush the commit", HEAL_MS, isDecided);
    const returnedEarly = hasReturned;
    await cluster.queryValue(follower, "select pg_wal_replay_resume()");
    await committed;
    expect(returnedEarly).toBe(false);
    expect(await cluster.queryValue(follower, "select count(*) from pg_largeobject_metadata")).toBe("1");
  });

  test("recover every acknowledged row from the witness if the leader's disk is lost with the follower down", {
    tags: ["gate"],
    timeout: (ROUNDS + 2) * 180_000,
  }, async ({ expect }) => {
    const cluster = shared();
    for (let round = 1; round <= ROUNDS; round++) {
      const load = await loadOn(cluster);
      const leader = await cluster.leader();
      const follower = cluster.others(leader).find((id) => id !== WITNESS) ?? "";
      await cluster.killNode(follower);
      await load.expectProgress();
      if (round % 2 === 0) {
        await cluster.killNode(WITNESS);
        cluster.start(WITNESS);
        await load.expectProgress();
      }
      await cluster.killNode(leader);
      await rm(cluster.node(leader).dataDir, { recursive: true });
      if (round % 3 === 0) {
        await cluster.killNode(WITNESS);
        cluster.start(WITNESS);
      }
      const before = cluster.logEvents(follower, "caught_up").length;
      cluster.start(follower);
      expect(await cluster.untilLeader([leader])).toBe(follower);
      const catchUp = cluster.logEvents(follower, "caught_up")[before];
      expect(catchUp?.data).toMatchObject({ source: WITNESS });
      await load.expectProgress();
      cluster.start(leader);
      await load.stopAndVerify();
    }
  });
});

test("control: if the witness is lost too, acknowledged rows are lost and the load check detects it", async (context) => {
  const { expect } = context;
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({}, withLastAsWitness));
  const load = await loadOn(cluster);
  const leader = await cluster.leader();
  const lostNodes = [leader, WITNESS];
  cluster.losesCommits = true;
  const [follower = ""] = cluster.ids.filter((id) => !lostNodes.includes(id));
  await cluster.killNode(follower);
  await load.expectProgress();
  for (const id of lostNodes) {
    await cluster.killNode(id);
    await rm(cluster.node(id).dataDir, { recursive: true });
  }
  cluster.start(follower);
  await cluster.untilStatus(
    "the follower to report the missing quorum",
    ({ blocked }) => blocked?.code === "not_enough",
  );
  const { code, stderr } = await quorate(["force-remove", ...lostNodes, "--yes", "-c", cluster.home.config]);
  expect(code, stderr).toBe(0);
  await load.expectProgress();
  await expect(load.stopAndVerifyOn([follower], follower)).rejects.toThrow(`acknowledged rows missing on ${follower}`);
});

test("adopts a primary and its standby together with a witness", async (context) => {
  const { expect } = context;
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, {}, withLastAsWitness));
  await startUnmanagedWithStandbys(cluster, ["n2"]);
  cluster.startAll();
  await adoptUnmanaged(cluster);
  const { leader, nodes } = await cluster.untilHealthy();
  expect([leader, nodes.find(({ id }) => id === WITNESS)?.role]).toEqual(["n1", "witness"]);
  await cluster.killNode("n1");
  expect(await cluster.untilLeader(["n1"])).toBe("n2");
  // A leader opens client access shortly after it is established.
  const rows = () => cluster.queryValue("n2", "select count(*) from kept").catch(() => null);
  expect(await waitForValue("n2 to accept clients", HEAL_MS, rows)).toBe("1000");
});

test("a witness joins two nodes, keeps the quorum when either fails, and can be removed", async (context) => {
  const { expect } = context;
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  cluster.startAll();
  await cluster.untilHealthy();
  const witness = await cluster.addNode(WITNESS, { witness: true });
  cluster.start(witness);
  await cluster.untilStatus("the witness to appear in status", ({ nodes }) => nodes.some(({ id }) => id === witness));
  expect(await changeMembership(cluster, "join", witness)).toMatchObject({ code: 0, ok: true });
  const { leader, nodes, uri } = await cluster.untilHealthy();
  expect(nodes.map(({ id, role }) => [id, role]).filter(([id]) => id === witness)).toEqual([[witness, "witness"]]);
  expect(uri).not.toContain(String(cluster.node(witness).pgPort));
  const load = await loadOn(cluster);
  const [follower = ""] = cluster.others(leader).filter((id) => id !== witness);
  await cluster.killNode(follower);
  await load.expectProgress();
  cluster.start(follower);
  await cluster.untilHealthy();
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  cluster.start(leader);
  await load.stopAndVerify();
  expect(await changeMembership(cluster, "remove", witness)).toMatchObject({ code: 0, ok: true });
  expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual(["n1", "n2"]);
});
