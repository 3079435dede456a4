/** `quorate backup` on a test cluster, and faults of its repository. */
import { exec } from "node:child_process";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";
import { leaveShape } from "../../../../../src/features/adoption/schema.js";
import { backupJobShape, backupListShape } from "../../../../../src/json_output/backup.js";
import { chooseOsUser, spawnIdentity } from "../../../../../src/platform/process/os_user.js";
import { HEAL_MS, type TestCluster } from "../../../harness/cluster.js";
import { waitFor, waitForValue } from "../../../harness/waiting.js";
import { type BackedUpCluster, runJson } from "../../restore/harness/restore_commit.js";

export async function backupJob(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await runJson(cluster, "backup", ...args);
  expect(stdout, stderr).not.toBe("");
  return { ...backupJobShape.parse(JSON.parse(stdout)), exitCode: code };
}

export async function backupList(cluster: TestCluster) {
  const { code, stdout, stderr } = await runJson(cluster, "backup", "list");
  expect(code, stderr).toBe(0);
  const list = backupListShape.parse(JSON.parse(stdout));
  return { ...list, ranges: list.recoverable === null ? [] : [...(list.recoverable.earlier ?? []), list.recoverable] };
}

export function untilProblem(cluster: TestCluster, problem: string) {
  return cluster.untilStatus(problem, ({ nodes }) =>
    nodes.some(({ troubles }) => troubles?.some(({ code }) => code === problem)),
  );
}

/** Removes the leader's current segment from the archive, and waits for the backup that follows the gap. */
export async function loseSegment({ cluster, repository }: BackedUpCluster, leader: string) {
  const segment = await cluster.queryValue(leader, "select pg_walfile_name(pg_logical_emit_message(false, 'a', ''))");
  await repository.archiveAll(leader);
  const files = await readdir(repository.directory, { recursive: true });
  await rm(join(repository.directory, files.find((path) => path.includes(`${segment}-`))!));
  await repository.archiveAll(leader);
  const lostAt = new Date().toISOString();
  const afterBackup = async () => {
    const list = await backupList(cluster);
    return (list.recoverable?.from ?? "") > lostAt ? list : null;
  };
  return { segment, ...(await waitForValue("a range after the gap", HEAL_MS, afterBackup, 3000)) };
}

/** Converts the leader to a standalone server, and starts it. Returns the warnings. */
export async function leaveAndStart(cluster: TestCluster, leader: string): Promise<string> {
  expect(await runJson(cluster, "pause")).toMatchObject({ code: 0 });
  await cluster.stopSidecar(leader, "SIGTERM");
  await waitFor("PostgreSQL to exit", HEAL_MS, () => cluster.postgresOf(leader).length === 0);
  const { code, stdout, stderr } = await runJson(cluster, "uninstall", leader, "--yes");
  expect(code, stdout + stderr).toBe(0);
  const { next_steps } = leaveShape.parse(JSON.parse(stdout));
  const [, start = "no command"] = /sudo -u \S+ (.+ start)$/m.exec(next_steps.join("\n")) ?? [];
  await promisify(exec)(start, { ...spawnIdentity(await chooseOsUser({})), cwd: "/" });
  return stderr;
}
