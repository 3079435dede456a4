/** The source server, the commands and the clients of the migration benchmarks. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { HOST } from "../src/local_cluster/plan.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { until } from "../src/local_cluster/waiting.js";
import { chooseOsUser } from "../src/platform/process/os_user.js";
import { CutoverClients } from "../test/cluster/features/migration/harness/cutover_clients.js";
import { runInitdb, startPostgres } from "./baseline_cluster.js";
import type { Bench } from "./bench.js";

export const SETTINGS = { wal_level: "logical", shared_buffers: "256MB", max_wal_size: "4GB", max_connections: 100 };
export const DATABASE = "shop";
export const RECOVERY_TIMEOUT_MS = 120_000;
const RETRY_MS = 5;

/** Starts the source server. The benchmark's `destroyLocalCluster` stops it. */
export async function startSourceServer(bench: Bench): Promise<ConnectTarget> {
  const user = await chooseOsUser({});
  const root = join(bench.home.dir, "plain");
  await mkdir(root, { mode: 0o711 });
  const dataDir = join(root, "old");
  const [port = 0] = await freePorts(1);
  await runInitdb(bench, user, dataDir, { checksums: false, segmentMb: 16 });
  const settings = Object.fromEntries(Object.entries(SETTINGS).map(([name, value]) => [name, String(value)]));
  await startPostgres(bench, user, dataDir, { ...settings, port: String(port), listen_addresses: HOST });
  const address = { host: HOST, port };
  const what = {
    what: "the source server to accept connections",
    deadlineMs: RECOVERY_TIMEOUT_MS,
    signal: bench.signal,
  };
  disconnect(await until(() => connect(address).catch(() => null), what));
  return address;
}

/** Runs `quorate migrate`, and returns its standard output. */
export async function runMigrationCommand(
  { signal, log }: Bench,
  cluster: LocalCluster,
  commandArgs: readonly string[],
  exitCode = 0,
): Promise<string> {
  log(`quorate migrate ${commandArgs.join(" ")}`);
  const args = [quorateCommand(), "migrate", ...commandArgs, "-c", cluster.paths.config];
  const command = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"], signal });
  const [output, [code]] = await Promise.all([text(command.stdout), once(command, "exit")]);
  if (code !== exitCode)
    throw new Error(`${output}quorate migrate ${commandArgs[0]} exited with ${code}, not ${exitCode}`);
  return output.trimEnd();
}

export interface Workload {
  readonly user: string;
  readonly pauseMs: number;
  /** Runs in the transaction of each numbered row. */
  readonly statement: () => string;
  /** Whether an error leaves the connection usable. */
  readonly isRejection: (error: unknown) => boolean;
}

/** Each client inserts numbered rows into the table `written`, on whichever server accepts them. */
export class Writers extends CutoverClients {
  constructor(ports: readonly number[], clients: number, workload?: Workload) {
    const pauseMs = workload?.pauseMs ?? 0;
    super({
      ports: () => ports,
      login: { database: DATABASE, user: workload?.user ?? "postgres" },
      clients,
      transaction: (id) => `insert into public.written values (${id}); ${workload?.statement() ?? ""}`,
      pauseMs,
      retryMs: RETRY_MS + pauseMs,
      isRejection: workload?.isRejection,
    });
  }

  /** Counts the rows acknowledged so far that are missing on this server. */
  async missingAt(port: number): Promise<number> {
    const acked = [...this.acked];
    const client = await connect({ host: HOST, port, database: DATABASE }, LONG_CONNECT_TIMEOUT_MS);
    const { rows } = await client.query<{ id: string }>("select id from public.written");
    disconnect(client);
    const present = new Set(rows.map(({ id }) => Number(id)));
    return acked.filter((id) => !present.has(id)).length;
  }
}
