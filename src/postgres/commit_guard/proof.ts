/** Tests the module on a temporary server: design/replication.md#commit-guard */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { deadlineAfter, pollUntil, withTimeout } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { Binaries } from "../binaries/binaries.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { endWithSidecar } from "../private_server/launch.js";
import { PRIVATE_CLUSTER_NAME, PRIVATE_PORT } from "../private_server/options.js";
import { fence, releaseSharedMemory } from "../server/fence.js";
import { initdb } from "../server/initdb.js";
import { readStartErrors } from "../server/log_files.js";
import { spawnPostgres } from "../server/process.js";
import { NO_SYNC_STANDBY } from "../server/settings.js";
import { makeServerDir, serverPaths } from "../server/start_options.js";
import { Session } from "../session/session.js";
import { makeSocketDir, removeSocketDir } from "../session/socket_dir.js";
import { libraryEntry } from "./location.js";

export interface ProofOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** The module's file. */
  readonly path: string;
  /** Created and removed by the test. */
  readonly dir: string;
  readonly signal?: AbortSignal;
}

const TIMEOUT_MS = 30_000;
const POLL_MS = 10;
/** The module logs this SQLSTATE when it takes over a wait. */
const TAKEN_OVER = "01Q01";
const WAITING = "select from pg_stat_activity where pid = $1 and wait_event = 'SyncRep'";

const PARAMETERS = {
  cluster_name: PRIVATE_CLUSTER_NAME,
  listen_addresses: "",
  port: String(PRIVATE_PORT),
  shared_buffers: "1MB",
  max_connections: "10",
  huge_pages: "off",
  dynamic_shared_memory_type: "mmap",
  fsync: "off",
  restart_after_crash: "off",
  logging_collector: "off",
  log_destination: "stderr",
  log_line_prefix: "[%p] %e ",
  synchronous_standby_names: NO_SYNC_STANDBY,
};

/** @throws the reason unless a cancelled and a terminated commit stay invisible until their wait is released. */
export async function proveCommitGuard(options: ProofOptions): Promise<void> {
  const { binaries, user, dir, signal } = options;
  const dataDir = join(await makeServerDir(dir, user), "data");
  const removeData = async () => {
    await fence({ dataDir });
    await releaseSharedMemory(dataDir);
    await rm(dataDir, { recursive: true, force: true });
  };
  try {
    await removeData();
    await removeSocketDir({ stateDir: dir, port: PRIVATE_PORT });
    signal?.throwIfAborted();
    await initdb({ binaries, user, dataDir, superuser: "postgres", walSegmentSizeMb: 1, sync: false });
    signal?.throwIfAborted();
    await withTimeout(runServer(options, dataDir), TIMEOUT_MS, () => {
      throw new Error(`the test did not finish within ${TIMEOUT_MS / 1000} s`);
    });
  } finally {
    await removeData();
    await removeSocketDir({ stateDir: dir, port: PRIVATE_PORT });
    await rm(dir, { recursive: true, force: true });
  }
}

/** The sessions end with the server. */
async function runServer({ binaries, user, path, dir, signal }: ProofOptions, dataDir: string): Promise<void> {
  const { socketDir } = serverPaths(dir);
  const logFile = join(dataDir, "server.log");
  await makeSocketDir(dir, user);
  // The mode of the socket directory replaces a password.
  await writeFileDurably({ path: join(dataDir, "pg_hba.conf"), content: "local all all trust\n", user, sync: "none" });
  const paths = { unix_socket_directories: socketDir, shared_preload_libraries: libraryEntry(path) };
  await writeAutoConf(dataDir, { ...PARAMETERS, ...paths }, user);
  const server = await spawnPostgres({ binaries, user, dataDir, args: [], logFile });
  endWithSidecar(server);

  const until = async (condition: () => Promise<boolean>) => {
    const isOver = async () => server.exitStatus() !== null || (await condition());
    await pollUntil(deadlineAfter(Number.POSITIVE_INFINITY), POLL_MS, isOver, signal);
    const exit = server.exitStatus();
    if (exit !== null)
      throw new Error(`PostgreSQL exited: ${exit.signal ?? (await readStartErrors(dataDir, logFile, 0))}`);
  };
  await until(async () => (await readPostmasterPid(dataDir))?.status === "ready");
  const open = () => Session.open({ socketDir, port: PRIVATE_PORT, superuser: "postgres", major: binaries.major });
  const observer = await open();
  const count = async (sql: string, ...values: unknown[]) => (await observer.query(sql, values)).length;
  const visibleRows = () => count("select from public.commits");
  // Until the checkpointer has read synchronous_standby_names, older minor versions do not wait.
  await observer.query("set synchronous_commit = local; create table public.commits (); checkpoint");

  const outcomes: Promise<string | null>[] = [];
  for (const interrupt of ["pg_cancel_backend", "pg_terminate_backend"]) {
    const writer = await open();
    const pid = writer.backendPid;
    await writer.query("set log_min_messages = panic");
    outcomes.push(writer.query("insert into public.commits default values").then(() => null, errorMessage));
    await until(async () => (await count(WAITING, pid)) > 0);
    await observer.query(`select ${interrupt}($1)`, [pid]);
    await until(async () => {
      const isTakenOver = (await readFile(logFile, "utf8")).includes(`[${pid}] ${TAKEN_OVER} `);
      const isWaiting = isTakenOver && (await count(WAITING, pid)) > 0;
      if ((await visibleRows()) > 0) throw new Error(`${interrupt} made an unreplicated commit visible`);
      return isWaiting;
    });
  }

  await writeAutoConf(dataDir, { synchronous_standby_names: "" }, user);
  await observer.query("select pg_reload_conf()");
  await until(async () => (await visibleRows()) === outcomes.length);
  const [cancelled] = await Promise.all(outcomes);
  if (cancelled !== null) throw new Error(`a cancelled commit failed after its wait: ${cancelled}`);
}
