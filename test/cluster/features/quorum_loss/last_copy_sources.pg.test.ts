import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { backUp, queryRestored, recommendedCommand } from "../../harness/backup_restore.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { paste, untilAdvised, untilHint } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { archiveAll, needsRepository, setSection } from "../backup/harness/backup_repository.js";
import { changeMembership } from "../membership/harness/membership_request.js";
import {
  ADD_ROWS,
  COUNT,
  editState,
  expectWritable,
  followStatus,
  forceRemove,
  lostCluster,
  OBSERVER,
  pgdataOf,
  ROWS,
  runByHand,
  stateOf,
  untilRows,
} from "./harness/last_copy.js";

const source = (name: string, use: string) => expect.objectContaining({ name, use, last_commit: expect.any(String) });

describe("force-remove", await needsRepository("directory"), () => {
  const lost = lostCluster();

  test("replays the archive if it reaches further than the only voter", async () => {
    const { cluster, leader, follower, other, attach } = lost();
    await attach(follower, "stale");
    cluster.start(follower);
    const { last_copy } = await followStatus(cluster, `quorate force-remove ${[leader, other].sort().join(" ")}`);
    expect(last_copy?.sources).toContainEqual(source("archive", "used"));
    await expectWritable(cluster, follower, ROWS.archived);
    await archiveAll(cluster, follower);
  });

  test("replays no archived WAL over the writes of a manual start", async () => {
    const { cluster, follower, attach } = lost();
    await attach(follower, "stale");
    await runByHand(pgdataOf(cluster, follower), "insert into kept values (0)");
    cluster.start(follower);
    const { last_copy } = await followStatus(cluster, `quorate force-remove --keep ${follower}`);
    expect(last_copy?.sources).toContainEqual(source("archive", "diverged"));
    expect(await cluster.queryValue(follower, COUNT)).toBe("101");
    await archiveAll(cluster, follower);
  });

  test("refuses without data or consent, with a better survivor, and while a leader can be elected", async () => {
    const { cluster, leader, follower, other, attach } = lost();
    const refusalOf = async (id: string) => (await forceRemove(cluster, `--keep ${id} --yes`)).refusal?.code;
    await attach(follower, "stale");
    await editState(cluster, follower, { nonVoter: true });
    await attach(other);
    for (const id of [follower, other, OBSERVER]) cluster.start(id);
    await cluster.untilStatus("three nodes", ({ nodes }) => nodes.filter(({ reachable }) => reachable).length === 3);
    expect(await refusalOf(OBSERVER)).toBe("no_data");
    expect(await refusalOf(follower)).toBe("better_survivor");
    expect(await forceRemove(cluster, `--keep ${other} --dry-run`)).toMatchObject({ ok: true, leader: null });
    expect(errorCode(await paste(cluster, `quorate force-remove --keep ${other}`))).toBe("confirmation_required");
    await cluster.killNode(OBSERVER);
    await attach(leader);
    cluster.start(leader);
    await cluster.untilLeader();
    expect(await refusalOf(follower)).toBe("not_gone");
    await untilRows(cluster, follower, ROWS.all);
  });

  test("can be repeated after the node is killed at each step", async () => {
    const { cluster, follower: id, attach } = lost();
    await attach(id, "stale");
    await rm(stateOf(cluster, id), { recursive: true });
    const histories = async () =>
      (await readdir(join(pgdataOf(cluster, id), "pg_wal"))).filter((name) => name.endsWith(".history")).length;
    const before = await histories();
    const steps = {
      confirmation: () => existsSync(stateOf(cluster, id, "last_copy.json")),
      replay: () => cluster.postgresOf(id).length > 1,
      promotion: async () => (await histories()) > before,
    };
    cluster.start(id);
    for (const [step, isReached] of Object.entries(steps)) {
      await untilHint(cluster, "last_copy");
      const interrupted = forceRemove(cluster, `--keep ${id} --yes`).catch(() => null);
      await waitFor(`the ${step}`, HEAL_MS, isReached, 5);
      await cluster.killNode(id);
      cluster.start(id);
      expect((await interrupted)?.ok).not.toBe(true);
    }
    await followStatus(cluster, `quorate force-remove --keep ${id}`);
    await expectWritable(cluster, id, ROWS.archived);
    await archiveAll(cluster, id);
  });

  test("is not held up by a repository that lists its files and then hangs", async () => {
    const { cluster, leader, follower, other, attach } = lost();
    const fetching = join(cluster.home.dir, "repository", "fetching");
    const segment = "000000010000000000000009";
    const fetch = `test %f = ${segment} || exit 1; touch %p ${fetching}; sleep 600`;
    const commands = { archive: "false %p %f", list: `echo ${segment}`, fetch, backup: "false", restore: "false" };
    await setSection(cluster, "backup", { tool: "command", commands, schedule: "off" });
    await attach(follower);
    cluster.start(follower);
    await untilAdvised(cluster, "quorate force-remove");
    const hung = paste(cluster, `quorate force-remove --keep ${follower} --dry-run`);
    await waitFor("a fetch", HEAL_MS, () => existsSync(fetching));
    expect(await forceRemove(cluster, `${leader} ${other} --yes`)).toMatchObject({ ok: true, leader: follower });
    expect(errorCode(await hung)).toBe("plan_outdated");
    await expectWritable(cluster, follower, ROWS.all);
  });
});

test("the last copy receives the commits that only the witness has, also while paused", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.bootstrap({}, (nodes) =>
      nodes.map((node) => (node.id === "n3" ? { ...node, witness: true } : node)),
    ),
  );
  const leader = await cluster.leader();
  const [id = ""] = cluster.others(leader);
  await cluster.queryValue(leader, "create table kept (n int)");
  expect(await paste(cluster, "quorate pause")).toMatchObject({ code: 0 });
  await cluster.killNode(id);
  for (const sql of [ADD_ROWS, "select pg_switch_wal()", ADD_ROWS]) await cluster.queryValue(leader, sql);
  await cluster.killNode(leader);
  await rm(stateOf(cluster, id), { recursive: true });
  cluster.start(id);
  const { last_copy } = await followStatus(cluster, `quorate force-remove --keep ${id}`);
  expect(last_copy?.sources).toContainEqual(source("n3", "used"));
  await expectWritable(cluster, id, "200");
});

test("a backup that the user's own tool has recovered continues the cluster and its archive", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  const [archive, backup] = [join(cluster.home.dir, "archive"), join(cluster.home.dir, "backup")];
  const user = await chooseOsUser({});
  await mkdir(archive);
  await chownToUser(user, archive);
  await cluster.configure({ archive_command: await recommendedCommand(archive) });
  cluster.startAll();
  const leader = await cluster.leader();
  await backUp({ host: HOST, port: cluster.node(leader).pgPort }, pgdataOf(cluster, leader), backup);
  await cluster.queryValue(leader, `create table kept (n int); ${ADD_ROWS}`);
  await archiveAll(cluster, leader);
  await cluster.killNodes(cluster.ids);
  cluster.losesCommits = true;
  for (const id of cluster.ids) await rm(cluster.node(id).dataDir, { recursive: true });

  expect(await queryRestored((await clusterBinaries()).binDir, backup, archive, COUNT)).toBe("100");
  await mkdir(cluster.node("n1").dataDir);
  await chownToUser(user, cluster.node("n1").dataDir);
  await rename(backup, pgdataOf(cluster, "n1"));
  cluster.startAll();
  await followStatus(cluster, "quorate force-remove --keep n1");
  expect(await changeMembership(cluster, "join", "n2")).toMatchObject({ ok: true });
  await expectWritable(cluster, "n1", "100");
  await archiveAll(cluster, await cluster.leader());
});
