import { existsSync } from "node:fs";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { rewindMarkerPath } from "../../../src/postgres/data_directory/data_dir.js";
import { skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { diverge, REMOVES_FILE } from "../harness/diverge.js";
import { freezeAt } from "../harness/freeze.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";

// Rewind even the smallest data directory.
vi.stubEnv("QUORATE_REWIND_FROM_MB", "0");

async function canRewind(): Promise<boolean> {
  return existsSync(join((await clusterBinaries()).binDir, "pg_rewind"));
}

async function historiesOf(cluster: TestCluster, id: string): Promise<string[]> {
  const files = await readdir(join(cluster.node(id).dataDir, "pgdata", "pg_wal"));
  return files.filter((name) => name.endsWith(".history"));
}

const CHECKPOINTED = "select timeline_id from pg_control_checkpoint()";

const NEEDS_REWIND = skipUnless(await canRewind(), "this PostgreSQL has no pg_rewind");

describe("a diverged former leader rejoins with pg_rewind", NEEDS_REWIND, () => {
  const shared = sharedCluster();

  test("is rewound in place, then streams, votes and has the same data as the other nodes", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await diverge(cluster, load);
    cluster.start(victim);
    await cluster.untilHealthy();
    expect(cluster.logEvents(victim, "rewinding").map(({ text }) => text)).toHaveLength(1);
    expect(cluster.logEvents(victim, "rewound")).toHaveLength(1);
    expect(cluster.logEvents(victim, "swapped").length, "clones, including the initial one").toBeLessThanOrEqual(1);
    await cluster.untilStatus("all nodes to vote", ({ nodes }) => nodes.every(({ voter }) => voter));
    expect(existsSync(rewindMarkerPath(join(cluster.node(victim).dataDir, "pgdata")))).toBe(false);
    // A leader needs the history files of all timelines up to its own, because followers request them:
    // design/postgres.md#trap-10
    const { leader } = await cluster.untilHealthy();
    expect(await historiesOf(cluster, victim)).toEqual(expect.arrayContaining(await historiesOf(cluster, leader)));
    await load.stopAndVerify();
  });

  test("is rewound although it has no checkpoint on its own timeline, which no node needed", async () => {
    const cluster = shared();
    const before = await cluster.untilHealthy();
    await cluster.queryValue(
      before.leader,
      "create table dirty with (fillfactor = 10) as select repeat('x', 900) from generate_series(1, 2000); update dirty set repeat = 'y'",
    );
    const [target = ""] = cluster.others(before.leader);
    // The first checkpoint after a promotion takes only seconds. It fails while this file exists.
    const obstacle = join(cluster.node(target).dataDir, "pgdata", "pg_logical", "mappings", "map-invalid");
    await writeFile(obstacle, "");
    expect((await quorate(["switchover", "--to", target, "-c", cluster.home.config])).code).toBe(0);
    const { leader, term } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    expect(leader).toBe(target);
    expect(Number(await cluster.queryValue(leader, CHECKPOINTED))).toBeLessThan(term ?? 0);
    const count = (mark: string) => cluster.logEvents(leader, mark).length;
    const [rewinds, clones] = [count("rewound"), count("cloning")];
    await diverge(cluster, load, `${REMOVES_FILE}; update dirty set repeat = 'lost' where ctid < '(9,0)'`);
    await rm(obstacle);
    cluster.start(leader);
    await cluster.untilHealthy();
    expect([count("rewound"), count("cloning")]).toEqual([rewinds + 1, clones]);
    await load.stopAndVerify();
    expect(await cluster.queryValue(leader, "select count(*) from dirty where repeat = 'y'")).toBe("2000");
  });

  test.for(["survives", "dies"])("is recloned after a kill during the rewind, if the leader %s", async (fate) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await diverge(cluster, load);
    const marker = rewindMarkerPath(join(cluster.node(victim).dataDir, "pgdata"));
    cluster.start(victim);
    const interrupted = await freezeAt({
      sidecar: cluster.sidecarOf(victim),
      path: marker,
      text: "",
      deadlineMs: HEAL_MS,
    });
    expect(interrupted, "the rewind had started").toBe(true);
    await cluster.killNode(victim);
    expect(existsSync(marker)).toBe(true);
    const clones = cluster.logEvents(victim, "cloning").length;
    const leader = await cluster.untilLeader([victim]);
    if (fate === "dies") await cluster.killNode(leader);
    cluster.start(victim);
    if (fate === "dies") {
      expect(await cluster.untilLeader([leader])).not.toBe(victim);
      await load.expectProgress();
      cluster.start(leader);
    }
    await cluster.untilHealthy();
    const newClones = cluster.logEvents(victim, "cloning").slice(clones);
    expect(newClones.at(-1)?.data.code).toBe("rewind_incomplete");
    expect(existsSync(marker)).toBe(false);
    await load.stopAndVerify();
  });
});
