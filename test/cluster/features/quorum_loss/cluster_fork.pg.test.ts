import { describe, expect, type TestContext, test } from "vitest";
import { clusterState } from "../../../../src/core/status/cluster_state.js";
import type { ReloadAllJson } from "../../../../src/json_output/operation_schemas.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import type { LocalStatus } from "../../../../src/local_cluster/cluster_status.js";
import { isRemovedInRepository } from "../../../../src/postgres/backup_repository/forks.js";
import { checkRewindable } from "../../../../src/postgres/clone/rewind_job.js";
import { readHistory } from "../../../../src/postgres/data_directory/history_file.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { waitFor } from "../../harness/waiting.js";
import {
  addRepository,
  needsRepository,
  setSection,
  type TestRepository,
} from "../backup/harness/backup_repository.js";
import { RegionCluster } from "../regions/harness/regions.js";

/** Without the label `region`, a restarted site elects by itself and a forced promotion skips no term. */
function startSites(context: TestContext, east: number, prepare?: (cluster: TestCluster) => Promise<void>) {
  const [inEast, inWest] = [{ labels: { site: "east" } }, { labels: { site: "west" } }];
  return RegionCluster.start(context, "A", {
    east,
    olderSpelling: true,
    nodeKeys: { a1: inEast, a2: inEast, a3: { observer: true, ...inEast }, b1: inWest, b2: inWest },
    plan: { policy: { at_least: 2, of: { site: "east" } } },
    prepare: async (cluster) => {
      cluster.forks = true;
      await prepare?.(cluster);
    },
  });
}

async function startWithBackup(context: TestContext) {
  const repositories: TestRepository[] = [];
  const sites = await startSites(context, 2, async (cluster) => void repositories.push(await addRepository(cluster)));
  const [repository] = repositories;
  if (repository === undefined) throw new Error("no repository was added");
  await sites.untilStatusIn("east", "the first backup", ({ backup }) => backup?.last != null);
  return { sites, repository };
}

const reports = (id: string, code: string) => (status: LocalStatus) =>
  status.nodes.some((node) => node.id === id && node.troubles?.some((problem) => problem.code === code));

function untilWestIsBlocked(sites: RegionCluster) {
  const isBlocked = ({ blocked, nodes }: LocalStatus) =>
    blocked !== null && nodes.every(({ id, postgres }) => id.startsWith("a") || postgres === "running");
  return sites.untilStatusIn("west", "the loss of the east", isBlocked);
}

async function historyOn({ cluster }: RegionCluster, id: string) {
  const sql = "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int::text";
  const file = await readHistory(
    `${cluster.node(id).dataDir}/pgdata`,
    BigInt((await cluster.queryValue(id, sql)) ?? 0),
  );
  if (file.kind !== "history") throw new Error(`${id} has no history file`);
  return file.history;
}

test("both sides report a fork with one timeline number, and its observer keeps its data", async (context) => {
  const sites = await startSites(context, 3);
  const { cluster } = sites;
  cluster.losesCommits = true;
  const leader = await sites.untilLeaderIn("east");
  const shared = await sites.write(leader, 1);
  for (const side of ["east", "west"] as const) await sites.untilRowsIn(side, shared);
  await sites.killRegion("west");
  // The two timelines get different branch points.
  await sites.write(leader, 1);
  await sites.killRegion("east");
  sites.startRegion("east");
  const east = await sites.untilLeaderIn("east");
  await sites.untilRowsIn("east", await sites.write(east, 3));
  await cluster.queryValue(east, "checkpoint");
  const forked = await historyOn(sites, east);
  await sites.killRegion("east");
  sites.cut("east");
  sites.startRegion("west");
  await untilWestIsBlocked(sites);
  expect(await sites.commandOn("b1", ["force-remove", "a1", "a2", "--yes"])).toMatchObject({ code: 0 });
  const west = await sites.untilLeaderIn("west");
  const surviving = await historyOn(sites, west);
  expect(forked.timeline).toBe(surviving.timeline);
  await expect(checkRewindable(`${cluster.node(east).dataDir}/pgdata`, surviving)).rejects.toMatchObject({
    code: "history_forked",
  });

  // The east continues with a higher term.
  for (const id of ["a1", "a2"]) cluster.start(id);
  await sites.untilLeaderIn("east");
  // The command reaches both sides, which cannot reach each other.
  const { stdout } = await quorate(["status", "-c", cluster.home.config, "--json"]);
  const split = statusShape.parse(JSON.parse(stdout));
  expect(split).toMatchObject({ leader: west, forced_removal: { nodes: ["a1", "a2"] } });
  expect(clusterState(split)).toBe("degraded");

  sites.heal();
  cluster.start("a3");
  const isReported = (status: LocalStatus) =>
    [west, "a1", "a2", "a3"].every((id) => reports(id, "history_forked")(status));
  for (const side of ["east", "west"] as const) {
    const status = await sites.untilStatusIn(side, "the fork", isReported);
    expect(clusterState(status)).not.toBe("healthy");
    for (const node of status.nodes.filter(({ id }) => id.startsWith("a")))
      expect(node).toMatchObject({
        lag_bytes: null,
        streaming: false,
        rejoin: expect.toBeOneOf([null, expect.objectContaining({ method: "stream" })]),
      });
  }
  expect(await readHistory(`${cluster.node("a3").dataDir}/pgdata`, forked.timeline)).toMatchObject({ history: forked });
  expect(await historyOn(sites, west)).toEqual(surviving);
});

describe("forks with pgBackRest", await needsRepository("directory"), () => {
  test("the replaced side archives nothing, until it is given an unused stanza", async (context) => {
    const { sites, repository } = await startWithBackup(context);
    const { leader: west } = await sites.forcePromotion();
    const reader = await repository.open(west);
    const signal = AbortSignal.timeout(2 * HEAL_MS);
    await waitFor("the removal in the repository", HEAL_MS, async () =>
      ((await reader.list(signal))?.backups ?? []).some(({ annotations }) =>
        Object.keys(annotations).some((key) => key.startsWith("quorate-force-removed-")),
      ),
    );
    expect(isRemovedInRepository((await reader.list(signal))?.backups ?? [], [{ id: "a1", incarnation: "new" }])).toBe(
      false,
    );
    await sites.killRegion("west");
    sites.startRegion("east");
    const east = await sites.untilLeaderIn("east");
    await sites.write(east, 3);
    await sites.untilStatusIn("east", "stopped archiving", reports(east, "archive_forked"));
    expect(await sites.cluster.queryValue(east, "select current_setting('archive_command') = ''")).toMatch(/^t/);
    expect(await sites.cluster.queryValue(east, "select archived_count::text from pg_stat_archiver")).toBe("0");
    const refused = await sites.commandOn(east, ["backup", "now", "-o", "json"]);
    expect(JSON.parse(refused.stdout)).toMatchObject({ error: { code: "archive_forked" } });

    // The procedure in the hint. The west does not respond, so only the nodes of the east succeed.
    const original = { ...repository.section, schedule: "off" };
    await setSection(sites.cluster, "backup", { ...original, stanza: "kept" });
    await sites.network.writeConfigs();
    const reloaded = await sites.commandOn(east, ["reload", "--all", "--force", "-o", "json"]);
    const { nodes } = JSON.parse(reloaded.stdout) as ReloadAllJson;
    expect(nodes.flatMap(({ node, ok }) => (ok ? [node] : [])).sort(), reloaded.stdout).toEqual(sites.ids("east"));
    const resumed = await sites.untilStatusIn(
      "east",
      "a backup in the new stanza",
      ({ backup }) => backup?.last != null,
    );
    expect(sites.ids("east").filter((id) => reports(id, "archive_forked")(resumed))).toEqual([]);
    await repository.archiveAll(await sites.untilLeaderIn("east"));
    await sites.killRegion("east");

    await setSection(sites.cluster, "backup", original);
    await sites.network.writeConfigs();
    sites.startRegion("west");
    await repository.archiveAll(await sites.untilLeaderIn("west"));
  });

  test("a forced promotion skips an archived timeline of the other side, and reports it", async (context) => {
    const { sites, repository } = await startWithBackup(context);
    await sites.loseEast();
    await sites.killRegion("west");
    sites.startRegion("east");
    const east = await sites.untilLeaderIn("east");
    await repository.archiveAll(east);
    const { timeline } = await historyOn(sites, east);
    await sites.killRegion("east");
    sites.startRegion("west");
    const { leader: west } = await sites.giveUpEast(["--assume-lost"]);
    expect((await historyOn(sites, west)).timeline).toBeGreaterThan(timeline);
    await sites.untilStatusIn("west", "the foreign timeline", reports(west, "archive_forked"));
    // Both sides were promoted within one segment, and have different `.partial` files of it.
    await repository.archiveAll(west);
  });
});
