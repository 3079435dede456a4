/** Starts each of the compared systems on three hosts, with its default timings. */
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { ADMIN_CALLS, sendAdminRequest } from "../../src/grpc/admin_request_client.js";
import { isHealthy } from "../../src/local_cluster/cluster_status.js";
import { abortAfter } from "../../src/platform/polling.js";
import { chooseOsUser, chownToUser } from "../../src/platform/process/os_user.js";
import { fetchClusterStatus } from "../../test/cluster/harness/cluster_status.js";
import { copyDataDir, runInitdb, startPostgres } from "../baseline_cluster.js";
import { type Build, commandOf } from "../build.js";
import { PatroniCluster } from "../patroni.js";
import {
  addThreeHosts,
  CLUSTER,
  LIMIT_MS,
  type NamespaceCluster,
  type Node,
  type Overrides,
  SETTINGS,
  SIDECAR_PORT,
  startThreeHosts,
} from "../rto/cluster.js";
import { SUBNET } from "../rto/network.js";

/** `beside` is a second build of Quorate. */
export type SystemName = "quorate" | "beside" | "plain" | "patroni";

const REST_TIMEOUT_MS = 3000;
/** The default of `quorate switchover`. */
const SWITCHOVER_DEADLINE_MS = 10_000;
const ETCD_PORTS = [2379, 2380];

export interface System {
  /** The leader and its term, or null until all these nodes are healthy. Patroni's term is the timeline. */
  leader(running: readonly Node[]): Promise<{ readonly id: string; readonly term: number } | null>;
  /** Starts everything that runs on a host. */
  boot(node: Node): Promise<void>;
  /** Plain PostgreSQL has none. */
  readonly sidecar?: {
    pid(node: Node): number | null;
    start(node: Node): Promise<void>;
    /** Those on which the sidecars coordinate. */
    readonly ports: readonly number[];
  };
  /** Only Quorate implements this. */
  switchOver?(primary: Node): Promise<unknown>;
  /** Sends the request from this process, since a command would take CPU time from the nodes. */
  switchOverTo?(primary: Node, target: Node): Promise<void>;
  /** The nodes that were rewound or cloned in the current term. */
  copiedNodes?(): Promise<readonly string[]>;
}

export interface Setup {
  start(cluster: NamespaceCluster, hostOffset: number, build: Build, overrides: Overrides): Promise<System>;
  readonly hostOffset: number;
  readonly proxied: boolean;
}

export const SYSTEMS: Readonly<Record<SystemName, Setup>> = {
  quorate: { start: startQuorate, hostOffset: 0, proxied: true },
  beside: { start: startQuorate, hostOffset: 10, proxied: true },
  plain: { start: startPlain, hostOffset: 20, proxied: false },
  patroni: { start: startPatroni, hostOffset: 30, proxied: false },
};

async function startQuorate(
  cluster: NamespaceCluster,
  hostOffset: number,
  { program }: Build,
  overrides: Overrides,
): Promise<System> {
  await startThreeHosts(cluster, program, false, { ...overrides, hostOffset });
  return quorateSystem(cluster, program);
}

export function quorateSystem(cluster: NamespaceCluster, program: string): System {
  const start = (node: Node) => cluster.start([node], program);
  return {
    boot: start,
    sidecar: { pid: (node) => cluster.sidecarPid(node), start, ports: [SIDECAR_PORT] },
    switchOver: ({ host }) => host.run(...commandOf(program), "switchover", "--yes", "-c", cluster.home.config),
    async switchOverTo({ id, host, port }, target) {
      const to = { id, host: host.address, port, cluster: CLUSTER, deadlineMs: LIMIT_MS, tls: cluster.tls };
      const request = { to: target.id, deadlineMs: SWITCHOVER_DEADLINE_MS, cause: "benchmark" };
      const reply = await sendAdminRequest(to, ADMIN_CALLS.switchover, request, cluster.bench.signal);
      if (!reply.ok || reply.result.kind !== "done")
        throw new Error(`could not switch over: ${inspect(reply, { depth: 4 })}`);
    },
    async copiedNodes() {
      const { nodes, term } = await cluster.healthy();
      return nodes.flatMap(({ id, rejoin }) => (rejoin?.term === term && rejoin.method !== "stream" ? [id] : []));
    },
    async leader(running) {
      for (const node of running.filter((each) => cluster.sidecarPid(each) === null)) {
        cluster.bench.log(`the sidecar on ${node.host.address} has exited; restarting it, as systemd would`);
        await start(node);
      }
      const addresses = running.map(({ id, host, port }) => ({ id, host: host.address, port }));
      const status = await fetchClusterStatus({ cluster: CLUSTER, nodes: addresses }, cluster.tls);
      if (status === null || status.leader === null || status.term === null) return null;
      const nodes = status.nodes.filter(({ id }) => running.some((node) => node.id === id));
      return isHealthy({ ...status, nodes }) ? { id: status.leader, term: status.term } : null;
    },
  };
}

async function startPlain(cluster: NamespaceCluster, hostOffset: number): Promise<System> {
  const primary = await addThreeHosts(cluster, false, { hostOffset });
  const standbys = cluster.nodes.filter((node) => node !== primary);
  const user = await chooseOsUser({});
  const pgdata = ({ dataDir }: Node) => join(dataDir, "pgdata");
  await runInitdb(cluster.bench, user, pgdata(primary), { checksums: true, segmentMb: 16 });
  await appendFile(join(pgdata(primary), "pg_hba.conf"), `host all,replication all ${SUBNET} trust\n`);
  for (const standby of standbys) {
    await copyDataDir(pgdata(standby), pgdata(primary), user);
    await writeFile(join(pgdata(standby), "standby.signal"), "");
    await chownToUser(user, join(pgdata(standby), "standby.signal"));
  }
  const boot = (node: Node) => {
    const settings = {
      ...SETTINGS,
      listen_addresses: node.host.address,
      port: String(node.pgPort),
      wal_keep_size: "1GB",
      synchronous_standby_names: `ANY 1 (${standbys.map(({ id }) => id).join(", ")})`,
      primary_conninfo: `host=${primary.host.address} port=${primary.pgPort} user=postgres application_name=${node.id}`,
    };
    return startPostgres({ ...cluster.bench, home: cluster.home }, user, pgdata(node), settings, node.host);
  };
  for (const node of cluster.nodes) await boot(node);
  return { boot, leader: async () => ({ id: primary.id, term: 1 }) };
}

async function startPatroni(
  cluster: NamespaceCluster,
  hostOffset: number,
  _: Build,
  { settings }: Overrides,
): Promise<System> {
  await addThreeHosts(cluster, false, { hostOffset });
  const patroni = await PatroniCluster.start({
    home: cluster.home,
    scope: CLUSTER,
    nodes: cluster.nodes,
    binDir: cluster.bench.binaries.binDir,
    user: await chooseOsUser({}),
    dynamic: { synchronous_mode: true },
    shared: { ...SETTINGS, ...settings },
    local: {},
  });
  const statusOf = async ({ id }: Node) => {
    const response = await fetch(`${patroni.urlOf(id)}/primary`, { signal: abortAfter(REST_TIMEOUT_MS) });
    const { state, timeline } = (await response.json()) as { state: string; timeline: number };
    return { id, term: timeline, state, leads: response.ok };
  };
  return {
    sidecar: { pid: ({ id }) => patroni.pidOf(id), start: async ({ id }) => patroni.startNode(id), ports: ETCD_PORTS },
    async switchOverTo(primary, target) {
      const body = JSON.stringify({ leader: primary.id, candidate: target.id });
      const response = await fetch(`${patroni.urlOf(primary.id)}/switchover`, { method: "POST", body });
      if (!response.ok) throw new Error(`could not switch over: ${await response.text()}`);
    },
    async boot({ id, host }) {
      await patroni.startEtcd(host);
      patroni.startNode(id);
    },
    async leader(running) {
      const members = await Promise.all(running.map(statusOf));
      return members.every(({ state }) => state === "running") ? (members.find(({ leads }) => leads) ?? null) : null;
    },
  };
}
