import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import type pg from "pg";
import { ADMIN_CALLS, sendAdminRequest } from "../../src/grpc/admin_request_client.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { until } from "../../src/local_cluster/waiting.js";
import { killAll, killOne, listPostgresOf } from "../../test/cluster/harness/processes.js";
import { MB } from "./bulk_load.js";
import type { ReconnectingClient } from "./clients.js";
import { CLUSTER, lsnOf, type NamespaceCluster, type Node, PG_PORT, SIDECAR_PORT } from "./cluster.js";
import type { Row } from "./matrix.js";
import { SUBNET } from "./network.js";
import { positionsOf } from "./replay_sampler.js";

const SEGMENT = 16 * MB;
const LARGE_RECORD = 256 * MB;
const LARGE_RECORD_MS = 60_000;
const INSUFFICIENT_PRIVILEGE = "42501";

export interface Target {
  readonly cluster: NamespaceCluster;
  readonly leader: Node;
  readonly primary: pg.Client;
  readonly standbys: readonly pg.Client[];
  readonly clients: readonly ReconnectingClient[];
  readonly limitMs: number;
  readonly signal: AbortSignal;
  /** Called at the instant at which the fault begins. */
  begin(): void;
}

export interface Outcome {
  readonly newPrimary: Node;
  /** The LSN at which the old primary's timeline ends. */
  readonly switchPoint: number;
}

/** Runs after writes have resumed, and throws if the fault was not the one that the row names. */
type Verify<Seen = Pick<Outcome, "newPrimary">> = (outcome: Seen) => void | Promise<void>;

type NodeTarget = Omit<Target, "primary" | "standbys" | "clients">;

export const FAULTS: Readonly<Record<Row, (target: Target) => Promise<Verify<Outcome>>>> = {
  postmaster: killPostmaster,
  crash: (target) => prepareCrash(target)(),
  record: crashInsideRecord,
  partition,
  disk: hangDisk,
  connections: refuseConnections,
  switchover,
};

export function ensure(condition: boolean, problem: string): void {
  if (!condition) throw new Error(`invalid measurement: ${problem}`);
}

export async function killPostmaster({ cluster, leader, begin }: NodeTarget): Promise<Verify> {
  const [postmaster] = listPostgresOf(leader.dataDir);
  if (postmaster === undefined) throw new Error(`PostgreSQL is not running on ${leader.id}`);
  begin();
  await killOne(postmaster);
  return () => ensure(cluster.sidecarPid(leader) !== null, "the sidecar exited with its postmaster");
}

/** Lists the processes in advance, so that the crash itself takes no time. */
export function prepareCrash({ cluster, leader, begin }: NodeTarget): () => Promise<Verify> {
  const processes = cluster.processesOf(leader);
  return async () => {
    begin();
    for (const entry of processes) sendSignal(entry, "SIGSTOP");
    // Before the kill: the kernel would close the sockets, which a crashed host does not do.
    await leader.host.block([SUBNET]);
    await killAll(() => cluster.processesOf(leader));
    return async () => {
      ensure(cluster.processesOf(leader).length === 0, "a process survived the crash");
      ensure((await leader.host.droppedPackets()) > 0, "the crashed host dropped no packet");
    };
  };
}

async function crashInsideRecord(target: Target): Promise<Verify<Outcome>> {
  const { cluster, leader, primary, standbys, signal } = target;
  const writer = await cluster.session(leader);
  const crash = prepareCrash(target);
  const wait = { deadlineMs: LARGE_RECORD_MS, everyMs: 5, signal };
  let writerError = "no error";
  let inserted = await lsnOf(primary, "pg_current_wal_insert_lsn()");
  // This statement never returns, because of the crash.
  writer
    .query(`select pg_logical_emit_message(false, 'rto', repeat(repeat('x', 1024), ${LARGE_RECORD / 1024}))`)
    .catch((error) => {
      writerError = String(error);
    });
  // The insert position jumps by the whole record at once.
  const startsBefore = await until(
    async () => {
      const before = inserted;
      inserted = await lsnOf(primary, "pg_current_wal_insert_lsn()");
      return inserted - before >= LARGE_RECORD ? inserted - LARGE_RECORD : null;
    },
    { ...wait, what: () => `the large record to begin (${writerError})` },
  );
  const received = await until(
    async () => {
      const least = Math.min(...(await Promise.all(standbys.map(positionsOf))).map((at) => at.received));
      return least >= startsBefore + SEGMENT ? least : null;
    },
    { ...wait, what: "both standbys to receive a segment of the large record" },
  );
  const verifyCrash = await crash();
  return async (outcome) => {
    await verifyCrash(outcome);
    ensure(received - outcome.switchPoint >= SEGMENT, "the standbys held no partial record that spans segments");
  };
}

/** Clients still reach the isolated primary, so an acknowledgement without a quorum would count as a lost row. */
export async function partition({ cluster, leader, begin }: NodeTarget): Promise<Verify> {
  begin();
  await leader.host.block(cluster.nodes.filter((node) => node !== leader).map(({ host }) => host.address));
  return async ({ newPrimary }) => {
    ensure((await leader.host.droppedPackets()) > 0, "the partition dropped no packet");
    ensure(cluster.sidecarPid(leader) !== null, "the isolated sidecar exited");
    ensure(newPrimary !== leader, "the isolated node is still the primary");
  };
}

async function hangDisk({ cluster, leader, begin }: Target): Promise<Verify> {
  begin();
  await cluster.disks.hang(leader.dataDir);
  let result = "pending";
  writeFile(join(leader.dataDir, "probe"), "probe", { flush: true }).then(
    () => {
      result = "completed";
    },
    (error: unknown) => {
      result = String(error);
    },
  );
  return () => ensure(result === "pending", `a synced write to the disk did not hang: ${result}`);
}

/** Every new backend reads the relation map. Running sessions, replication included, are not affected. */
async function refuseConnections({ leader, primary, clients, begin }: Target): Promise<Verify> {
  await chmod(join(leader.dataDir, "pgdata/global/pg_filenode.map"), 0);
  begin();
  for (const client of clients) client.reconnect();
  const [code] = await Promise.all([
    connect({ host: leader.host.address, port: PG_PORT }, LONG_CONNECT_TIMEOUT_MS).then(
      disconnect,
      (error: { code?: string }) => error.code,
    ),
    primary.query("select 1"),
  ]);
  ensure(code === INSUFFICIENT_PRIVILEGE, `a new connection was not refused for the unreadable file (code ${code})`);
  return ({ newPrimary }) => ensure(newPrimary !== leader, "the damaged node is still the primary");
}

export async function switchover({ leader, limitMs, signal, begin }: NodeTarget): Promise<Verify> {
  const { id, host } = leader;
  const to = { id, host: host.address, port: SIDECAR_PORT, cluster: CLUSTER, deadlineMs: limitMs, tls: null };
  begin();
  const reply = await sendAdminRequest(
    to,
    ADMIN_CALLS.switchover,
    { to: null, deadlineMs: limitMs, cause: "bench:rto" },
    signal,
  );
  if (!reply.ok) throw new Error(`the switchover request failed: ${reply.reason}`);
  if (reply.result.kind !== "done") throw new Error(`the switchover failed: ${inspect(reply.result)}`);
  return ({ newPrimary }) => ensure(newPrimary !== leader, "the primary did not change");
}
