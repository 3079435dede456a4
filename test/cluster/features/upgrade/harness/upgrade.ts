import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { expect, type TestContext } from "vitest";
import { TESTED_PAIRS } from "../../../../../src/features/upgrade/decide.js";
import type { StatusJson } from "../../../../../src/json_output/schemas.js";
import { type ClusterPlan, dataNodes } from "../../../../../src/local_cluster/plan.js";
import { type Binaries, findBinaries } from "../../../../../src/postgres/binaries/binaries.js";
import { skipUnless } from "../../../../support/runner/skip.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import { type CustomizeNodes, HEAL_MS, TestCluster } from "../../../harness/cluster.js";
import { quorate } from "../../../harness/command.js";
import { dedicatedCluster } from "../../../harness/scenarios.js";
import { testUser } from "../../../server_harness/instance.js";

export interface Pair {
  readonly old: Binaries;
  readonly next: Binaries;
}

const selected = await clusterBinaries();
/** QUORATE_TEST_UPGRADE_PATH lists further directories of binaries, as PATH does. */
const listed = (process.env.QUORATE_TEST_UPGRADE_PATH ?? "").split(delimiter).filter(Boolean);
const installations = await Promise.all([
  selected,
  ...listed.map((configured) => findBinaries({ configured, user: testUser })),
  ...[...new Set(TESTED_PAIRS.flat())].map((major) =>
    findBinaries({ sources: ["distribution"], major, user: testUser }).catch(() => null),
  ),
]);

export function findPair(from: number, to: number): Pair | null {
  const [old, next] = [from, to].map((major) =>
    installations.find((each) => each?.major === major && existsSync(join(each.binDir, "pg_upgrade"))),
  );
  return old && next ? { old, next } : null;
}

const [widest] = TESTED_PAIRS.flatMap(([from, to]) => findPair(from, to) ?? []).sort(
  (a, b) => b.next.major - b.old.major - (a.next.major - a.old.major),
);
export const PAIR: Pair = widest ?? { old: selected, next: selected };
export const NEEDS_PAIR = skipUnless(
  widest !== undefined,
  "two versions with pg_upgrade are needed (QUORATE_TEST_UPGRADE_PATH)",
);

interface Layout {
  readonly nodes?: number;
  readonly pair?: Pair;
  readonly plan?: Partial<ClusterPlan>;
  readonly customize?: CustomizeNodes;
}

/** A cluster of the old version that has not been started. */
export async function oldCluster(
  context: Pick<TestContext, "task">,
  { nodes = 3, pair = PAIR, plan, customize }: Layout = {},
) {
  const binaries = { binDir: pair.old.binDir, upgradeBinDir: pair.next.binDir };
  return dedicatedCluster(context, await TestCluster.create(nodes, { ...binaries, ...plan }, customize));
}

export function upgradeArguments(cluster: TestCluster, to: number, more: readonly string[]): string[] {
  return ["upgrade", "--to", String(to), "-c", cluster.home.config, "-o", "json", ...more];
}

export const CONSENT = ["--yes", "--without-backup"];

export async function upgrade(cluster: TestCluster, more = CONSENT, to = PAIR.next.major) {
  const { code, stdout, stderr } = await quorate(upgradeArguments(cluster, to, more), 2 * HEAL_MS);
  return { code, stderr, error: /^error code: (\w+)/m.exec(stderr)?.[1], json: JSON.parse(stdout || "null") };
}

export async function expectRefused(cluster: TestCluster, error: string, args = CONSENT, to?: number): Promise<string> {
  const result = await upgrade(cluster, args, to);
  expect(result, result.stderr).toMatchObject({ code: 4, error });
  return result.stderr;
}

export async function expectUpgraded(cluster: TestCluster, more = CONSENT, to = PAIR.next.major) {
  const { code, stderr, json } = await upgrade(cluster, more, to);
  expect([code, json], stderr).toMatchObject([0, { outcome: "upgraded", pending_nodes: [] }]);
  return json;
}

export async function majorOf(cluster: TestCluster, id: string): Promise<number> {
  return Math.floor(Number(await cluster.queryValue(id, "show server_version_num")) / 10_000);
}

/** Waits until the cluster is healthy and has no files left over, and returns the one version of all its nodes. */
export async function expectWhole(cluster: TestCluster): Promise<number | undefined> {
  // An upgrade outlives its command, and the cluster is healthy until the primary stops.
  await cluster.untilStatus("a leader that runs no job", (status) => {
    const { established, orders = [] } = status as StatusJson;
    return established && orders.every(({ job }) => job === undefined);
  });
  await cluster.untilHealthy();
  const majors = await Promise.all(dataNodes(cluster.plan.nodes).map(({ id }) => majorOf(cluster, id)));
  expect(new Set(majors).size, majors.join()).toBe(1);
  const leftovers = async () =>
    (await Promise.all(cluster.plan.nodes.map(({ dataDir }) => readdir(dataDir))))
      .flat()
      .filter((name) => /\.(old|quorate_upgrade|quorate_staged)$/.test(name));
  await expect.poll(leftovers, { timeout: HEAL_MS, interval: 200 }).toEqual([]);
  return majors[0];
}

export function countEvents(cluster: TestCluster, mark: string): number {
  return cluster.logs().filter((entry) => entry.mark === mark).length;
}
