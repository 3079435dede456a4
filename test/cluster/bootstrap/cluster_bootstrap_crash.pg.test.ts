import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitForValue } from "../harness/waiting.js";

interface Step {
  readonly name: string;
  /** Returns the bootstrap node once it has reached this step, and null until then. */
  readonly reachedBy: (cluster: TestCluster) => string | null;
}

const STEPS: readonly Step[] = [
  {
    name: "after its promise",
    reachedBy: (cluster) => firstNodeWhere(cluster, (id) => hasLogged(cluster, id, "promised")),
  },
  {
    name: "during initdb",
    reachedBy: (cluster) => firstNodeWhere(cluster, (id) => hasEntry(cluster, id, "pgdata.initdb-")),
  },
  { name: "after initdb", reachedBy: (cluster) => firstNodeWhere(cluster, (id) => hasFile(cluster, id, "PG_VERSION")) },
  {
    // PostgreSQL writes this file at the end of recovery, before the "promoted" event and the first ruleset record.
    name: "after promotion, before the first ruleset record",
    reachedBy: (cluster) => firstNodeWhere(cluster, (id) => hasFile(cluster, id, "pg_wal/00000002.history")),
  },
  {
    // The bootstrap node sends `Follow` once the ruleset is in its WAL, and a new follower starts by cloning.
    name: "after the first ruleset record, before it is established",
    reachedBy: (cluster) =>
      cluster.logs().some(({ mark: event }) => event === "cloning")
        ? firstNodeWhere(cluster, (id) => hasLogged(cluster, id, "promoted"))
        : null,
  },
  {
    name: "right after it is established",
    reachedBy: (cluster) => firstNodeWhere(cluster, (id) => hasLogged(cluster, id, "established")),
  },
];

const POLL_INTERVAL_MS = 2;

describe("the bootstrap node is killed", () => {
  for (const { name, reachedBy } of STEPS) {
    test(`${name}: bootstrap completes after a restart`, async (context) => {
      const cluster = await dedicatedCluster(context);
      cluster.startAll();
      const bootstrapNode = await waitForValue(name, HEAL_MS, () => reachedBy(cluster), POLL_INTERVAL_MS);
      await cluster.killNode(bootstrapNode);
      cluster.start(bootstrapNode);
      const load = await loadOn(cluster);
      await load.stopAndVerify();
      for (const id of cluster.ids)
        expect(leftovers(cluster, id), `leftovers next to the data directory of ${id}`).toEqual([]);
      expect(await cluster.queryValue(await cluster.untilLeader(), "select lower('Ü')")).toBe("ü");
    });
  }
});

function firstNodeWhere(cluster: TestCluster, reached: (id: string) => boolean): string | null {
  return cluster.ids.find(reached) ?? null;
}

function hasLogged(cluster: TestCluster, id: string, event: string): boolean {
  return cluster.logEvents(id, event).length > 0;
}

function hasFile(cluster: TestCluster, id: string, file: string): boolean {
  return existsSync(join(cluster.node(id).dataDir, "pgdata", file));
}

function hasEntry(cluster: TestCluster, id: string, prefix: string): boolean {
  return entries(cluster, id).some((name) => name.startsWith(prefix));
}

/**
 * Lists unexpected entries. A node killed between initdb and recording it cannot prove that it created the directory,
 * so it keeps it.
 */
function leftovers(cluster: TestCluster, id: string): readonly string[] {
  const isExpected = (name: string) =>
    name === "pgdata" ||
    name === "state" ||
    (name.startsWith("pgdata.kept-") && !hasFile(cluster, id, `../${name}/pg_wal/00000002.history`));
  return entries(cluster, id).filter((name) => !isExpected(name));
}

function entries(cluster: TestCluster, id: string): readonly string[] {
  const { dataDir } = cluster.node(id);
  return existsSync(dataDir) ? readdirSync(dataDir) : [];
}
