import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type pg from "pg";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { fetchClusterStatus } from "../../test/cluster/harness/cluster_status.js";
import { ROLE } from "../rto/clients.js";
import { CLUSTER, firstRow, type Node, SIDECAR_PORT } from "../rto/cluster.js";
import { ensure, killPostmaster, partition, prepareCrash, switchover } from "../rto/faults.js";
import { VIRTUAL_IP } from "../rto/network.js";
import type { Application } from "./application.js";
import type { Fault, Result } from "./matrix.js";
import { holdsVirtualIp, type Site } from "./routes.js";
import { Workload } from "./workload.js";

/** A client that takes longer counts as hung. */
export const LIMIT_MS = 60_000;
/** Enough writes for drivers to begin preparing their statement. */
const WARM_UP_MS = 3000;

/** Applies the fault to n1, the first host of every list, and never repairs it. */
export async function measureRecovery(
  site: Site,
  applications: readonly Application[],
  fault: Fault,
  partitionMs: number,
): Promise<readonly Result[]> {
  const { cluster, signal } = site;
  const finished = new AbortController();
  const workloads = applications.map((application) => new Workload(application, finished.signal));
  try {
    await warmUp(site, workloads, fault);
    let faultMs = Number.NaN;
    const verify = await inject(site, fault, () => {
      faultMs = performance.now();
    });
    await writeFile(faultFile(site), "");
    await survivingLeader(site);
    await pause(fault === "partition" || fault === "follower" ? partitionMs : partitionMs / 3, signal);
    for (const workload of workloads) workload.stop();
    await settle(site, () => workloads.every((workload) => workload.longestWait(faultMs).ms !== null));

    const seen = workloads.map((workload) => ({ workload, acked: workload.acknowledged() }));
    const newPrimary = await survivingLeader(site);
    await verify({ newPrimary });
    const { rows } = await (await cluster.session(newPrimary)).query<{ id: string }>("select id from written");
    const present = new Set(rows.map(({ id }) => id));
    return seen.map(({ workload, acked }) => {
      const { application, errors } = workload;
      const { client, ms } = workload.longestWait(faultMs);
      const lost = acked.filter((id) => !present.has(id)).length;
      return {
        driver: application.driver,
        route: application.route,
        column: fault,
        failure: ms === null ? `the ${client} client did not recover (last error: ${errors.at(-1) ?? "none"})` : null,
        writes: { wait_ms: ms, slowest_client: client, errors: errors.length, acked: acked.length, lost },
      };
    });
  } finally {
    finished.abort();
    const lines = workloads.flatMap((workload) => workload.errors.map((error) => `${nameOf(workload)}: ${error}\n`));
    await writeFile(join(cluster.home.logs, "client-errors.log"), lines.join(""));
  }
}

const faultFile = ({ cluster }: Site) => join(cluster.home.dir, "fault");
const nameOf = ({ application }: Workload) => `${application.route}, ${application.driver}`;

async function warmUp(site: Site, workloads: readonly Workload[], fault: Fault): Promise<void> {
  const { cluster, signal } = site;
  const first = cluster.node("n1");
  await settle(site, () => workloads.every((workload) => workload.isWriting()));
  for (const workload of workloads)
    ensure(workload.isWriting(), `${nameOf(workload)} could not write before the fault: ${workload.errors.at(-1)}`);
  // A pooler would rightly refuse a switchover during such a query.
  if (fault === "crash" || fault === "partition") {
    for (const workload of workloads) void workload.waitForReply();
    const withPsql = workloads.filter(({ application }) => application.driver === "libpq");
    for (const workload of withPsql) void workload.continueTransaction(faultFile(site));
    await untilSleeping(await cluster.session(first), workloads.length + withPsql.length, signal);
  }
  await pause(WARM_UP_MS * (1 + Math.random() / 2), signal);
  const { leader } = await cluster.healthy();
  ensure((leader === first.id) === (fault !== "follower"), "the leader changed before the fault");
  for (const workload of workloads)
    ensure(workload.errors.length === 0, `${nameOf(workload)} failed before the fault: ${workload.errors[0]}`);
  if (workloads.some(({ application }) => application.route === "virtual-ip"))
    ensure(await holdsVirtualIp(first.host), "the virtual IP moved before the fault");
}

async function inject({ cluster, services, signal }: Site, fault: Fault, begin: () => void) {
  const node = cluster.node("n1");
  const target = { cluster, leader: node, limitMs: LIMIT_MS, signal, begin };
  if (fault === "switchover") return switchover(target);
  if (fault === "crash") {
    const verify = await prepareCrash(target)();
    await services.kill(node.host);
    // The firewall does not stop ARP replies.
    await node.host.run("ip", "address", "flush", "dev", "eth0", "to", VIRTUAL_IP);
    return verify;
  }
  const verify = await partition(target);
  // After a restart, an isolated follower no longer accepts clients.
  if (fault === "follower") await killPostmaster({ ...target, begin: () => undefined });
  return verify;
}

function survivingLeader({ cluster, signal }: Site): Promise<Node> {
  const others = cluster.nodes.slice(1);
  const nodes = others.map(({ id, host }) => ({ id, host: host.address, port: SIDECAR_PORT }));
  const leader = async () => {
    const status = await fetchClusterStatus({ cluster: CLUSTER, nodes });
    return others.find(({ id }) => id === status?.leader);
  };
  return until(leader, { what: "a leader other than n1", deadlineMs: LIMIT_MS, everyMs: 1000, signal });
}

/** Returns at the limit instead of failing, so that one hung client does not hide the results of the others. */
export async function settle({ services, signal }: Site, isDone: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + LIMIT_MS;
  do {
    await pause(100, signal);
    services.requireRunning();
  } while (!isDone() && performance.now() < deadlineMs);
}

export async function untilSleeping(primary: pg.Client, queries: number, signal: AbortSignal): Promise<void> {
  const sql = `select count(*)::int from pg_stat_activity where usename = '${ROLE}'
    and (wait_event in ('PgSleep', 'advisory') or state = 'idle in transaction')`;
  const sleeping = async () => (await firstRow<{ count: number }>(primary, sql)).count >= queries || null;
  await until(sleeping, { what: `${queries} queries to wait on the primary`, deadlineMs: LIMIT_MS, signal });
}
