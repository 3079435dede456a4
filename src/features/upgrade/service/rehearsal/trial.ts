/** Tries the rehearsed catalogs with this host's settings, libraries and collations. */

import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { deadlineAfter, pollUntil } from "../../../../platform/polling.js";
import type { Binaries } from "../../../../postgres/binaries/binaries.js";
import { PID_FILE, readPostmasterPid } from "../../../../postgres/data_directory/postmaster_pid.js";
import { endWithSidecar } from "../../../../postgres/private_server/launch.js";
import { PRIVATE_PORT } from "../../../../postgres/private_server/options.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { readStartErrors } from "../../../../postgres/server/log_files.js";
import { spawnPostgres } from "../../../../postgres/server/process.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { LocalConnector } from "../../../../postgres/session/local_connector.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";
import { makeSocketDir, socketDirFor } from "../../../../postgres/session/socket_dir.js";
import { validateConfiguration } from "../../../../postgres/validation/validate_configuration.js";
import type { OutdatedExtension } from "../../schema.js";
import { configureTemporary } from "../files/programs.js";
import { scratchPaths } from "../files/scratch.js";
import { inDatabase, readServerFacts, type ServerFacts } from "../inventory.js";
import { checkOptionalFiles, tryDatabaseFiles, tryPreloads } from "./named_files.js";

const POLL_MS = 20;
const CONNECT_TIMEOUT_MS = 60_000;

/** pg_upgrade records the new versions of predefined collations, so no later check would notice a difference. */
const COLLATION_VERSIONS = `
  select 'default' as name, pg_database_collation_actual_version(oid) as version
    from pg_database where datname = current_database()
  union all
  select oid::regcollation::text, pg_collation_actual_version(oid) from pg_collation
   where collprovider <> 'd' and oid in (select unnest(indcollation::oid[]) from pg_index
                                         union select unnest(partcollation::oid[]) from pg_partitioned_table)`;
const OUTDATED_EXTENSIONS = `
  select current_database() as database, name, installed_version as version, default_version as available
    from pg_available_extensions where installed_version <> default_version order by name`;

type CollationVersion = { name: string; version: string | null };

/** The caller removes the staged directory, which ends its server. */
export async function tryStaged(live: Instance, start: SafeStartOptions, binaries: Binaries, signal: AbortSignal) {
  await trySettings({ ...start, binaries, dataDir: scratchPaths(start.dataDir).staged });
  const server = await readServerFacts(live);
  const open = await startTrialServer({ ...start, binaries }, server, signal);
  const outdated: OutdatedExtension[] = [];
  const warnings: string[] = [];
  for (const database of server.databaseNames) {
    signal.throwIfAborted();
    const before = await inDatabase(live, database, (session) => session.query<CollationVersion>(COLLATION_VERSIONS));
    const session = await open(database);
    try {
      warnings.push(...(await tryDatabaseFiles(session, JSON.stringify(database))));
      await compareCollations(session, JSON.stringify(database), before);
      if (database === server.databaseNames[0]) warnings.push(...(await checkOptionalFiles(live, session)));
      outdated.push(...(await session.query<OutdatedExtension>(OUTDATED_EXTENSIONS)));
    } finally {
      await session.close();
    }
  }
  const usable = (database: string | null) => server.databaseNames.find((name) => name === database) ?? "template1";
  await tryPreloads(live, (database) => open(usable(database)));
  return { outdated_extensions: outdated, warnings };
}

async function trySettings(start: SafeStartOptions): Promise<void> {
  // The validation then allows for the shared memory that the running server holds.
  await writeFile(join(start.dataDir, PID_FILE), "");
  const refusals = await validateConfiguration(start);
  if (refusals.length === 0) return;
  const reasons = refusals.map(({ key, detail, text }) => `${["postgres", ...key].join(".")}: ${detail ?? text}`);
  throw new Failure(
    "setting_refused",
    `PostgreSQL ${start.binaries.major} rejects the configuration: ${reasons.join("; ")}`,
    { hint: "install what is missing, or remove these settings" },
  );
}

async function startTrialServer(
  { binaries, user, dataDir }: SafeStartOptions,
  server: ServerFacts,
  signal: AbortSignal,
) {
  const { work, staged } = scratchPaths(dataDir);
  // The configuration files are links to those of the running server.
  for (const name of [PID_FILE, "standby.signal", "postgresql.conf", "postgresql.auto.conf", "pg_hba.conf"])
    await rm(join(staged, name), { force: true });
  await makeSocketDir(work, user);
  const [socketDir, logFile] = [socketDirFor(work), join(work, "trial.log")];
  await configureTemporary({ binaries, dir: staged }, server.settings);
  // Binary upgrade mode starts no background workers, such as those of subscriptions.
  const args = ["-b", "-k", socketDir, "-p", String(PRIVATE_PORT)];
  const child = await spawnPostgres({ binaries, user, dataDir: staged, args, logFile });
  endWithSidecar(child);
  const isOver = async () => child.exitStatus() !== null || (await readPostmasterPid(staged))?.status === "ready";
  await pollUntil(deadlineAfter(Number.POSITIVE_INFINITY), POLL_MS, isOver, signal);
  if (child.exitStatus() !== null)
    throw new Failure(
      "would_not_start",
      `could not start PostgreSQL ${binaries.version}: ${await readStartErrors(staged, logFile, 0)}`,
    );
  const login = { socketDir, port: PRIVATE_PORT, superuser: server.installUser, major: binaries.major };
  const connector = new LocalConnector({ ...login, warn: () => undefined });
  return (database: string) => connector.open({ database, connectTimeoutMs: CONNECT_TIMEOUT_MS });
}

async function compareCollations(session: SqlRunner, database: string, before: readonly CollationVersion[]) {
  for (const { name, version } of await session.query<CollationVersion>(COLLATION_VERSIONS)) {
    const old = before.find((each) => each.name === name)?.version ?? null;
    if (old !== null && old !== version)
      throw new Failure(
        "collation_mismatch",
        `collation ${JSON.stringify(name)} of database ${database} would change from version ${old} to ${version}, ` +
          "which can corrupt indexes",
        { hint: "install a build with the same collation library, or use quorate migrate" },
      );
  }
}
