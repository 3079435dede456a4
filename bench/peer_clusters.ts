import { join } from "node:path";
import { Failure } from "../src/core/failure.js";
import { connect, disconnect } from "../src/local_cluster/client.js";
import { failOver } from "../src/local_cluster/failover.js";
import { type Fault, kill } from "../src/local_cluster/fault.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { HOST, LOW_MEMORY_SETTINGS, type NodePlan, planNodes, portsNeeded } from "../src/local_cluster/plan.js";
import { readEntry } from "../src/local_cluster/proc_files.js";
import { until } from "../src/local_cluster/waiting.js";
import type { Writer } from "../src/local_cluster/writer.js";
import { abortAfter } from "../src/platform/polling.js";
import { chooseOsUser } from "../src/platform/process/os_user.js";
import { readPostmasterPid } from "../src/postgres/data_directory/postmaster_pid.js";
import { type Bench, type ClusterOptions, leaderIn, startCluster } from "./bench.js";
import { PatroniCluster } from "./patroni.js";
import { rounded } from "./statistics.js";
import { measureSwitchover, type SwitchoverResult } from "./switchover.js";

/** A cluster managed by Quorate or Patroni, whose leader the benchmark kills. */
export interface Peer {
  readonly nodes: readonly NodePlan[];
  /** The interval at which the manager checks PostgreSQL and renews its lease. Faults are spread over this interval. */
  readonly cycleMs: number;
  /** Waits until all other nodes follow the leader, and returns it. */
  healthy(): Promise<NodePlan>;
  /** Injects the fault into the leader, and resolves when the clients write again. */
  failOver(fault: BenchFault, leader: NodePlan, writer: Writer): Promise<Outage>;
  /** Restarts whatever the fault killed and nothing else restarts. */
  restartKilled(): void;
}

export type BenchFault = Fault | "switchover";

/** Only Quorate reports a term and phases. */
type Outage = Pick<SwitchoverResult, "outage_ms"> & Partial<SwitchoverResult>;

export const PATRONI_NAMES = ["patroni", "patroni_quick"] as const;
type PatroniName = (typeof PATRONI_NAMES)[number];

/** The default and the minimum timeouts, according to Patroni's documentation. */
export const PATRONI: Readonly<Record<PatroniName, PatroniTimes>> = {
  patroni: { ttl: 30, loop_wait: 10, retry_timeout: 10, primary_start_timeout: 300, synchronous_mode: false },
  // With a start timeout of 0, Patroni fails over after a crash instead of restarting in place. Only synchronous mode
  // then preserves acknowledged rows.
  patroni_quick: { ttl: 20, loop_wait: 1, retry_timeout: 3, primary_start_timeout: 0, synchronous_mode: true },
};

const RECOVERY_TIMEOUT_MS = 180_000;
const OUTAGE_MAX_MS = 120_000;

export async function quoratePeer(bench: Bench, options: ClusterOptions): Promise<Peer> {
  const { signal } = bench;
  const cluster = await startCluster(bench, options);
  return {
    nodes: cluster.plan.nodes,
    cycleMs: 0,
    healthy: () => leaderIn(cluster),
    async failOver(fault, _leader, writer) {
      try {
        if (fault === "switchover") return await measureSwitchover(cluster, writer, signal);
        return await failOver({ cluster, writer, fault, signal });
      } catch (error) {
        if (!signal.aborted) bench.log(await cluster.logTails());
        throw error;
      }
    },
    restartKilled() {
      for (const { id } of cluster.plan.nodes) if (cluster.pidOf(id) === null) cluster.start(id);
    },
  };
}

interface PatroniTimes {
  readonly ttl: number;
  readonly loop_wait: number;
  readonly retry_timeout: number;
  readonly primary_start_timeout: number;
  readonly synchronous_mode: boolean;
}

export async function patroniPeer(bench: Bench, peer: PatroniName): Promise<Peer> {
  const scope = peer.replace("_", "-");
  const times = PATRONI[peer];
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
  const killed: string[] = [];
  return {
    nodes,
    cycleMs: times.loop_wait * 1000,
    healthy() {
      return until(
        async () => {
          const name = await cluster.healthy(signal);
          const node = nodes.find(({ id }) => id === name);
          return node !== undefined && (await hasStreamingStandbys(node, nodes.length - 1, times.synchronous_mode))
            ? node
            : null;
        },
        { what: `the followers in ${scope} to stream`, deadlineMs: RECOVERY_TIMEOUT_MS, everyMs: 200, signal },
      );
    },
    async failOver(fault, leader, writer) {
      if (fault === "switchover") throw new Error("unreachable: switchovers are not compared with Patroni");
      const manager = readEntry(cluster.pidOf(leader.id));
      const postmaster = readEntry((await readPostmasterPid(join(leader.dataDir, "pgdata")))?.pid ?? 0);
      if (manager === null || postmaster === null)
        throw new Failure("demo_failed", `${leader.id} exited before the fault`);
      const { atMs } = await kill(fault, { manager, postmaster, dir: leader.dataDir }, signal);
      if (fault === "node") killed.push(leader.id);
      const deadline = abortAfter(OUTAGE_MAX_MS, signal);
      const firstMs = await writer.firstAckSince(atMs, deadline).catch(() => {
        throw new Failure("demo_failed", `${scope} accepted no write for ${OUTAGE_MAX_MS / 1000} s`);
      });
      return { outage_ms: rounded(firstMs - atMs, 1) };
    },
    restartKilled() {
      for (const id of killed.splice(0)) cluster.startNode(id);
    },
  };
}

/** Queries PostgreSQL directly, because Patroni's member list can be stale. */
export async function hasStreamingStandbys(node: NodePlan, followers: number, synchronous: boolean): Promise<boolean> {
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
