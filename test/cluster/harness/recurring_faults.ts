/** Faults that a leader change does not repair: they are the same on every node, or follow the workload. */
import { chmod, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { Periodic } from "../../../src/platform/periodic.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

export const RECURRING_SETTINGS = { allow_in_place_tablespaces: "on", max_prepared_transactions: 2 };

const pgdata = (cluster: TestCluster, id: string) => join(cluster.node(id).dataDir, "pgdata");

/** As systemd's `RemoveIPC` does. Test clusters keep these segments in the data directory. */
export async function deleteSharedMemory(cluster: TestCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    const directory = join(pgdata(cluster, id), "pg_dynshmem");
    for (const name of await readdir(directory)) await rm(join(directory, name), { force: true });
  }
}

export function untilProblem(cluster: TestCluster, code: string, id?: string) {
  return cluster.untilStatus(`${code} on ${id ?? "a node"}`, ({ nodes }) =>
    nodes.some((node) => (id ?? node.id) === node.id && node.troubles?.some((problem) => problem.code === code)),
  );
}

/**
 * Makes a tablespace unreadable on whichever node leads, as if the workload damaged it.
 * @returns a function that ends the fault and drops the tablespace.
 */
export async function breakEachPrimary(cluster: TestCluster): Promise<() => Promise<void>> {
  const leader = await cluster.leader();
  await cluster.queryValue(leader, "create tablespace follows location ''");
  const oid = await cluster.queryValue(leader, "select oid from pg_tablespace where spcname = 'follows'");
  await untilReplayed(cluster, leader);
  const breakOn = async (broken: string | null) => {
    for (const id of cluster.ids)
      await chmod(join(pgdata(cluster, id), "pg_tblspc", oid ?? ""), id === broken ? 0o000 : 0o700);
  };
  const follow = async () => {
    const status = await cluster.status();
    await breakOn(status?.established === true ? status.leader : null);
  };
  // A clone replaces the directory, and the next run finds it again.
  const timer = new Periodic(() => follow().catch(() => undefined), { intervalMs: 200 }).start();
  return async () => {
    await timer.stop();
    await breakOn(null);
    await cluster.queryValue(await cluster.leader(), "drop tablespace follows");
  };
}

export async function untilReplayed(cluster: TestCluster, leader: string): Promise<void> {
  const lsn = await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()");
  for (const id of cluster.others(leader))
    await waitFor(`${id} to replay ${lsn}`, HEAL_MS, async () => {
      return (await cluster.queryValue(id, `select pg_last_wal_replay_lsn() >= '${lsn}'`)) === "true";
    });
}

/** The automatic actions against faults of the leader, from all logs. */
export function leaderActions(cluster: TestCluster): number {
  const codes: readonly unknown[] = ["probe_failed", "client_path_failed", "postgres_failed", "switchover"];
  return cluster.logs().filter(({ mark, data }) => mark === "stepped_down" && codes.includes(data.code)).length;
}
