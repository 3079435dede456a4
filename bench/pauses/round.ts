/** One leader change, as the clients of each route see it. */
import { join } from "node:path";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { readControlData } from "../../src/postgres/data_directory/control_data.js";
import { commandOf } from "../build.js";
import { ReconnectingClient } from "../rto/clients.js";
import { firstRow, lsnOf, type Node } from "../rto/cluster.js";
import { type Pgbench, startUpdates } from "../rto/pgbench.js";
import { Clients, COMMIT_LIMIT_MS } from "../transients/clients.js";
import type { Deployment, Roles } from "../transients/deployment.js";
import { type Outcome, ROWS, type Row } from "./report.js";

const WRITERS = { everyMs: 10, retryMs: 100 };
const IDLE_MS = 1000;
/** A second interruption within this time counts too. */
const AFTER_MS = 500;
const POLL_MS = 50;
const NEXT_XID = "select pg_snapshot_xmax(pg_current_snapshot())::text::float8 as xid";

interface Load {
  readonly size_kb: number;
  readonly rate: number;
  /** How long the load runs before the event. */
  readonly seconds: number;
}

export async function measureRound(deployment: Deployment, row: Row, load: Load): Promise<Outcome> {
  const { cluster } = deployment;
  const { bench } = cluster;
  const { event, isLoaded } = ROWS[row];
  const before = await deployment.healthy();
  await cluster.withSession(before.primary, (client) => client.query("truncate written"));
  const uris = new Map(deployment.primaryUris(before));
  const clients = new Clients(bench, WRITERS);
  let pgbench: Pgbench | null = null;
  try {
    for (const [path, uri] of uris) clients.addWriter(path, uri);
    await clients.committing();
    if (isLoaded) pgbench = startUpdates(bench, uris.get("pooler") ?? before.primary, load.size_kb * 1024, load.rate);
    const tps = await warmUp(deployment, before.primary, isLoaded ? load.seconds * 1000 : IDLE_MS);
    const began_at = new Date().toISOString();
    clients.beginMeasurement();
    const timings = await EVENTS[event](deployment, before, clients);
    await clients.committing();
    await pause(AFTER_MS, bench.signal);
    await clients.committing();
    const wait_ms = clients.longestWaits();
    const errors = (await clients.lostSessions()).flatMap(({ path, error }) => (path === "pooler" ? [error] : []));
    const pooler_errors = uris.has("pooler") ? [...errors, pgbench?.errors() ?? ""].filter((text) => text !== "") : [];
    const [acked, failed] = [clients.ackedRows(), clients.failedRows()];
    clients.stop();
    await pgbench?.stop();
    await deployment.bootCrashed();
    const after = await deployment.healthy();
    const { rows } = await cluster.withSession(after.primary, (client) => client.query<{ n: number }>("table written"));
    const present = new Set(rows.map(({ n }) => n));
    return {
      began_at,
      wait_ms,
      ...timings,
      tps: isLoaded ? tps : null,
      terms: after.term - before.term,
      copied: (await deployment.system.copiedNodes?.()) ?? [],
      pooler_errors,
      unknown: failed.filter((n) => present.has(n)).length,
      acked: acked.length,
      lost: acked.filter((n) => !present.has(n)).length,
    };
  } finally {
    clients.stop();
    await pgbench?.stop();
    await deployment.bootCrashed();
  }
}

/** Resolves with the transactions per second. Each round hits another phase of the timers. */
function warmUp({ cluster }: Deployment, primary: Node, ms: number): Promise<number> {
  return cluster.withSession(primary, async (client) => {
    const [first, startMs] = [await firstRow<{ xid: number }>(client, NEXT_XID), performance.now()];
    await pause(ms + 500 * Math.random(), cluster.bench.signal);
    const last = await firstRow<{ xid: number }>(client, NEXT_XID);
    return Math.round((1000 * (last.xid - first.xid)) / (performance.now() - startMs));
  });
}

type Timings = Pick<Outcome, "cluster_ms" | "rejoin_ms" | "replay_bytes">;
type Event = (deployment: Deployment, before: Roles, clients: Clients) => Promise<Timings>;

const EVENTS: Readonly<Record<(typeof ROWS)[Row]["event"], Event>> = { switchover, crash, restart };

/** Patroni accepts only its synchronous standby. */
async function switchover(
  { cluster, system }: Deployment,
  { primary, standbys }: Roles,
  clients: Clients,
): Promise<Timings> {
  const target = standbys.at(-1);
  if (target === undefined || system.switchOverTo === undefined) throw new Error("this system cannot switch over");
  const startMs = performance.now();
  await system.switchOverTo(primary, target);
  const cluster_ms = Math.round(performance.now() - startMs);
  const { redoLsn } = await readControlData(join(primary.dataDir, "pgdata"));
  await clients.committing();
  return cluster.withSession(target, async (client) => {
    const lsn = await lsnOf(client, "pg_current_wal_flush_lsn()");
    const sql = `select exists (select from pg_stat_replication where client_addr = '${primary.host.address}'
      and state = 'streaming' and flush_lsn - '0/0' >= ${lsn}) as acknowledges`;
    const acknowledges = async () => (await firstRow<{ acknowledges: boolean }>(client, sql)).acknowledges || null;
    const wait = { deadlineMs: COMMIT_LIMIT_MS, everyMs: POLL_MS, signal: cluster.bench.signal };
    await until(acknowledges, { ...wait, what: "the former primary to acknowledge commits" });
    const rejoin_ms = Math.round(performance.now() - clients.longestWaitBeganMs("direct"));
    return { cluster_ms, rejoin_ms, replay_bytes: Math.max(0, lsn - Number(redoLsn)) };
  });
}

async function crash(deployment: Deployment, { primary, standbys }: Roles): Promise<Timings> {
  const startMs = performance.now();
  await deployment.crash(primary);
  const probe = new ReconnectingClient(standbys, () => "insert into written values (0)", POLL_MS);
  const wait = {
    what: "a commit on a new primary",
    deadlineMs: COMMIT_LIMIT_MS,
    signal: deployment.cluster.bench.signal,
  };
  const { atMs } = await until(() => probe.commits[0], wait).finally(() => probe.stop());
  return { cluster_ms: Math.round(atMs - startMs), rejoin_ms: null, replay_bytes: null };
}

async function restart({ cluster, build }: Deployment, { primary }: Roles): Promise<Timings> {
  const startMs = performance.now();
  await primary.host.run(...commandOf(build.program), "restart", "--all", "--yes", "-c", cluster.home.config);
  return { cluster_ms: Math.round(performance.now() - startMs), rejoin_ms: null, replay_bytes: null };
}
