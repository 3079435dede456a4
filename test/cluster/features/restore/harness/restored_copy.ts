/** `quorate restore` and `quorate psql --restored` on a test cluster. */
import { readdir } from "node:fs/promises";
import { expect } from "vitest";
import { restoreShape } from "../../../../../src/json_output/restore.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { quorate } from "../../../harness/command.js";

export function restoreCommand(cluster: TestCluster, ...args: string[]) {
  return quorate(["restore", ...args, "-c", cluster.home.config, "--json"]);
}

/** For a command that prints a result, which may be a failure. */
export async function restore(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await restoreCommand(cluster, ...args);
  const parsed = restoreShape.safeParse(stdout === "" ? null : JSON.parse(stdout));
  if (!parsed.success) throw new Error(`quorate restore ${args.join(" ")} exited with ${code}: ${stderr}`);
  return { ...parsed.data, exitCode: code, stderr };
}

/** Expects a copy on every node that was asked, all at one position, and returns the first. */
export async function restoreTo(cluster: TestCluster, ...args: string[]) {
  const result = await restore(cluster, ...args);
  expect(result, result.stderr).toMatchObject({ ok: true, exitCode: 0, warnings: [] });
  const copy = result.nodes[0]?.copy;
  if (copy == null) throw new Error(`no copy: ${result.stderr}`);
  for (const node of result.nodes) expect(node.copy).toEqual({ ...copy, directory: node.copy?.directory });
  return copy;
}

export function psqlRestored(cluster: TestCluster, id: string, sql: string) {
  return quorate(["psql", "--restored", "--node", id, "-c", cluster.home.config, "--", "-XAtc", sql]);
}

export async function queryCopy(cluster: TestCluster, id: string, sql: string): Promise<string> {
  const { code, stdout, stderr } = await psqlRestored(cluster, id, sql);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

/** The directories and the marker of the node's restored copy. */
export async function copyFiles(cluster: TestCluster, id: string): Promise<string[]> {
  return (await readdir(cluster.node(id).dataDir)).filter((name) => name.includes(".restored"));
}
