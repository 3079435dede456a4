/** Runs `quorate restore --commit` and `--undo` on a test cluster, and inspects their effects. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, expect } from "vitest";
import { removePreviousShape, restoreCommitShape } from "../../../../../src/features/restore/schema.js";
import { historyShape } from "../../../../../src/json_output/inspection_schemas.js";
import { dataNodes } from "../../../../../src/local_cluster/plan.js";
import { type CustomizeNodes, HEAL_MS, TestCluster } from "../../../harness/cluster.js";
import { type CommandResult, quorate } from "../../../harness/command.js";
import { expectReplayed } from "../../../harness/recordings.js";
import { waitFor } from "../../../harness/waiting.js";
import { addRepository, type RepositoryKind, type TestRepository } from "../../backup/harness/backup_repository.js";

export interface BackedUpCluster {
  readonly cluster: TestCluster;
  readonly repository: TestRepository;
}

/** One cluster with a first backup for all tests of a suite. After a failed test, it is replaced. */
export function sharedBackedUpCluster(
  kind: RepositoryKind,
  customizeNodes?: CustomizeNodes,
  beforeStart?: (cluster: TestCluster) => Promise<unknown>,
): () => BackedUpCluster {
  let shared: BackedUpCluster | null = null;
  let isSuspect = false;
  beforeEach(async ({ onTestFailed }) => {
    onTestFailed(() => {
      isSuspect = true;
      process.stderr.write(`sidecar logs:\n${shared?.cluster.logTail()}\n`);
    });
    if (shared !== null && !isSuspect) return;
    await shared?.cluster.destroy();
    const cluster = await TestCluster.create(3, { walSegment: "1MB" }, customizeNodes);
    cluster.losesCommits = true;
    // An expiration would also remove the oldest history files.
    shared = { cluster, repository: await addRepository(cluster, kind, { retention: { full: 100 } }) };
    isSuspect = false;
    await beforeStart?.(cluster);
    cluster.startAll();
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
  });
  afterAll(async () => {
    if (shared !== null) await expectReplayed(shared.cluster).finally(() => shared?.cluster.destroy());
  });
  return () => {
    if (shared === null) throw new Error("cluster was not bootstrapped");
    return shared;
  };
}

export function runJson(cluster: TestCluster, ...args: string[]): Promise<CommandResult> {
  return quorate([...args, "-c", cluster.home.config, "--json"], 3 * HEAL_MS);
}

/** For `--commit` and `--undo`. */
export async function replaceData(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await runJson(cluster, "restore", ...args);
  const parsed = restoreCommitShape.safeParse(JSON.parse(stdout || "null"));
  if (!parsed.success) throw new Error(`unexpected output of quorate restore ${args.join(" ")}: ${stdout}${stderr}`);
  return { ...parsed.data, code, stderr };
}

export async function expectReplaced(cluster: TestCluster, ...args: string[]) {
  const { restore, ...result } = await replaceData(cluster, ...args, "--yes");
  expect(result, result.stderr).toMatchObject({ code: 0, ok: true, changed: true });
  if (restore === null) throw new Error("a successful restore has no record");
  return { ...result, restore };
}

export async function prepareCopy(cluster: TestCluster, ...target: string[]): Promise<void> {
  const { code, stdout, stderr } = await runJson(cluster, "restore", ...target);
  expect(code, stdout + stderr).toBe(0);
}

export async function removeAllPrevious(cluster: TestCluster) {
  const { code, stdout, stderr } = await runJson(cluster, "restore", "--remove-previous", "--yes");
  expect(code, stdout + stderr).toBe(0);
  for (const id of dataNodeIds(cluster)) expect(directoriesOf(cluster, id, "previous"), id).toEqual([]);
  return removePreviousShape.parse(JSON.parse(stdout));
}

export function dataNodeIds(cluster: TestCluster): string[] {
  return dataNodes(cluster.plan.nodes).map(({ id }) => id);
}

export function directoriesOf(cluster: TestCluster, id: string, kind: "previous" | "restored"): string[] {
  const { dataDir } = cluster.node(id);
  return readdirSync(dataDir, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name.startsWith(`pgdata.${kind}.`))
    .map(({ name }) => join(dataDir, name));
}

/** Waits until the cluster is healthy and every data node returns this value. Returns the leader. */
export async function expectEverywhere(cluster: TestCluster, sql: string, expected: string | null): Promise<string> {
  const { leader } = await cluster.untilHealthy();
  expect(await cluster.queryValue(leader, sql)).toBe(expected);
  for (const id of dataNodeIds(cluster))
    await waitFor(`${id} to return ${expected}`, HEAL_MS, async () => (await cluster.queryValue(id, sql)) === expected);
  return leader;
}

export async function historyOn(cluster: TestCluster, id: string) {
  const { stdout, stderr } = await runJson(cluster, "history", "--node", id);
  expect(stdout, stderr).not.toBe("");
  return historyShape.parse(JSON.parse(stdout));
}
