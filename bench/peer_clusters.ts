import { join } from "node:path";
import { connect, disconnect } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import type { LocalStatusNode } from "../src/local_cluster/cluster_status.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { type Fault, injectFault, type KillResult, kill } from "../src/local_cluster/fault.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { HOST, LOW_MEMORY_SETTINGS, type NodePlan, planNodes, portsNeeded } from "../src/local_cluster/plan.js";
import { readEntry } from "../src/local_cluster/proc_files.js";
import { LocalClusterError, until } from "../src/local_cluster/waiting.js";
import { chooseOsUser } from "../src/platform/os_user.js";
import { readPostmasterPid } from "../src/postgres/data_directory/postmaster_pid.js";
import { type Bench, startCluster } from "./bench.js";
import { PatroniCluster } from "./patroni.js";

/** A cluster managed by Quorate or Patroni, whose leader the benchmark kills. */
export interface Peer {
  readonly nodes: readonly NodePlan[];
  /** The interval at which the manager checks PostgreSQL and renews its lease. Faults are spread over this interval. */
  readonly cycleMs: number;
  /** Waits until all other nodes follow the leader, and returns it. */
  healthy(): Promise<string>;
  /** Kills the leader that `healthy` last returned. */
  injectFault(fault: Fault): Promise<KillResult>;
  /** Restarts whatever the fault killed and nothing else restarts. */
  restartKilled(fault: Fault): void;
}

const RECOVERY_TIMEOUT_MS = 180_000;

export async function quoratePeer(bench: Bench): Promise<Peer> {
  const cluster: LocalCluster = await startCluster(bench);
  let leader: LocalStatusNode | null = null;
  return {
    nodes: cluster.plan.nodes,
    cycleMs: 0,
    async healthy() {
      leader = leaderOf(await cluster.untilHealthy("a healthy cluster", RECOVERY_TIMEOUT_MS));
      return leader.id;
    },
    injectFault(fault) {
      if (leader === null) throw new LocalClusterError("the leader is unknown: call healthy() first");
      if (fault === "node") cluster.expectDeath(leader.id);
      return injectFault(fault, bench.home, leader, bench.signal);
    },
    restartKilled(fault) {
      if (fault === "node" && leader !== null) cluster.start(leader.id);
    },
  };
}

export interface PatroniTimes {
  readonly ttl: number;
  readonly loop_wait: number;
  readonly retry_timeout: number;
  readonly primary_start_timeout: number;
  readonly synchronous_mode: boolean;
}

/** @param scope a name that is unique among the benchmark's clusters. */
export async function patroniPeer(bench: Bench, scope: string, times: PatroniTimes): Promise<Peer> {
  const { home, binaries, signal } = bench;
  const nodes = planNodes(home, 3, await freePorts(portsNeeded(3))).map((node) => {
    const id = `${scope}-${node.id}`;
    return { ...node, id, dataDir: join(home.dir, id) };
  });
  const cluster = await PatroniCluster.start({
    home,
    scope,
    nodes,
    binDir: binaries.binDir,
    user: await chooseOsUser({}),
    dynamic: { ...times },
    shared: LOW_MEMORY_SETTINGS,
    local: {},
  });
  let leader: NodePlan | null = null;
  return {
    nodes,
    cycleMs: times.loop_wait * 1000,
    async healthy() {
      leader = await until(
        async () => {
          const name = await cluster.healthy(signal);
          const node = nodes.find(({ id }) => id === name);
          return node !== undefined && (await hasStreamingStandbys(node, nodes.length - 1, times.synchronous_mode))
            ? node
            : null;
        },
        { what: `the followers in ${scope} to stream`, deadlineMs: RECOVERY_TIMEOUT_MS, everyMs: 200, signal },
      );
      return leader.id;
    },
    async injectFault(fault) {
      if (leader === null) throw new LocalClusterError("the leader is unknown: call healthy() first");
      const manager = readEntry(cluster.pidOf(leader.id));
      const postmaster = readEntry((await readPostmasterPid(join(leader.dataDir, "pgdata")))?.pid ?? 0);
      if (manager === null || postmaster === null) throw new LocalClusterError(`${leader.id} exited before the fault`);
      return kill(fault, { manager, postmaster, dir: leader.dataDir }, signal);
    },
    restartKilled(fault) {
      if (fault === "node" && leader !== null) cluster.startNode(leader.id);
    },
  };
}

/** Queries PostgreSQL directly, because Patroni's member list can be stale. */
async function hasStreamingStandbys(node: NodePlan, followers: number, synchronous: boolean): Promise<boolean> {
  const client = await connect({ host: HOST, port: node.pgPort }).catch(() => null);
  if (client === null) return false;
  try {
    const { rows } = await client.query<{ streaming: number; sync: number }>(
      "select count(*)::int as streaming, count(*) filter (where sync_state = 'sync')::int as sync from pg_stat_replication where state = 'streaming'",
    );
    return rows[0]?.streaming === followers && (!synchronous || rows[0].sync > 0);
  } catch {
    return false;
  } finally {
    disconnect(client);
  }
}
