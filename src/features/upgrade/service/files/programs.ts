/** Runs PostgreSQL's programs on temporary directories. */

import { readFile, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { postgresEnvironment } from "../../../../platform/process/child_environment.js";
import { runProgram } from "../../../../platform/process/run_program.js";
import { redactText } from "../../../../platform/telemetry/redact.js";
import type { Binaries } from "../../../../postgres/binaries/binaries.js";
import { runSingleUser } from "../../../../postgres/binaries/single_user.js";
import { applyChanges } from "../../../../postgres/data_directory/auto_conf.js";
import { PRIVATE_CLUSTER_NAME } from "../../../../postgres/private_server/options.js";
import { sqlOptions } from "../../../../postgres/session/startup_options.js";
import { parametersFor } from "../../../../postgres/versions.js";
import type { Inventory } from "../inventory.js";
import { MAX_ORIGINS } from "./origins.js";

export interface Installation {
  readonly binaries: Binaries;
  readonly dir: string;
}

const OUTPUT_CHARS = 1500;
const JOBS_MAX = 8;
/** pg_ctl would give a start or a shutdown checkpoint only 60 s. The caller ends work that does not advance. */
const PG_CTL_TIMEOUT_S = 86_400;

function run(
  { binaries, dir }: Installation,
  name: string,
  args: readonly string[],
  signal: AbortSignal,
  { variables = {} } = {},
) {
  const env = { ...postgresEnvironment(process.env), ...variables };
  const options = { cwd: dirname(dir), env, processGroup: true, signal, input: "" };
  return runProgram(join(binaries.binDir, name), args, options);
}

async function requireSuccess(name: string, running: ReturnType<typeof run>): Promise<void> {
  const { failure, stderr } = await running;
  if (failure !== null) throw new Error(`${name} failed with ${failure}: ${stderr.slice(-OUTPUT_CHARS).trim()}`);
}

export function resetWal(cluster: Installation, args: readonly string[], signal: AbortSignal): Promise<void> {
  return requireSuccess("pg_resetwal", run(cluster, "pg_resetwal", [...args, cluster.dir], signal));
}

/**
 * A directory with empty relations may run only like this, or in binary upgrade mode. Otherwise a vacuum against
 * wraparound could find a table empty, and advance its relfrozenxid.
 */
export function runWithoutServer(
  { binaries, dir }: Installation,
  { database = "template1", sql = "", settings = {} as Readonly<Record<string, string | number>> },
  signal: AbortSignal,
): Promise<void> {
  const all = { exit_on_error: "on", search_path: "pg_catalog", default_transaction_read_only: "off", ...settings };
  const args = Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
  const options = { cwd: dirname(dir), env: postgresEnvironment(process.env), processGroup: true, signal };
  return requireSuccess("postgres", runSingleUser({ binaries, dataDir: dir }, { database, args, sql }, options));
}

/** Writes the configuration of a temporary server. The mode of its socket directory replaces a password. */
export async function configureTemporary({ binaries, dir }: Installation, settings: Inventory["settings"]) {
  const own = {
    cluster_name: PRIVATE_CLUSTER_NAME,
    listen_addresses: "",
    huge_pages: "off",
    dynamic_shared_memory_type: "mmap",
    fsync: "off",
    jit: "off",
    event_triggers: "off",
  };
  const origins = settings.max_replication_slots === undefined ? {} : { [MAX_ORIGINS]: settings.max_replication_slots };
  const text = applyChanges("", parametersFor(binaries.major, { ...origins, ...settings, ...own }));
  await writeFile(join(dir, "postgresql.conf"), text, { mode: 0o600 });
  await writeFile(join(dir, "pg_hba.conf"), "local all all trust\n", { mode: 0o600 });
}

interface PgUpgrade {
  readonly old: Installation;
  readonly next: Installation;
  readonly installUser: string;
  readonly socketDir: string;
}

/** Returns the warnings. */
export async function runPgUpgrade({ old, next, installUser, socketDir }: PgUpgrade, signal: AbortSignal) {
  const jobs = String(Math.min(JOBS_MAX, availableParallelism()));
  const clusters = ["-b", old.binaries.binDir, "-B", next.binaries.binDir, "-d", old.dir, "-D", next.dir];
  const args = ["--link", "--retain", "--no-sync", "-j", jobs, "-U", installUser, "-s", socketDir, ...clusters];
  // pg_dump, pg_restore, psql and vacuumdb inherit this. The settings of roles and databases apply in both clusters.
  const variables = { PGOPTIONS: sqlOptions(old.binaries.major, {}), PGCTLTIMEOUT: String(PG_CTL_TIMEOUT_S) };
  const { failure, stdout, stderr } = await run(next, "pg_upgrade", args, signal, { variables });
  if (failure === null) return readWarnings(stdout, next.dir);
  const detail = await explainFailure(stdout + stderr, next.dir);
  throw new Failure("pg_upgrade_failed", `pg_upgrade failed on a copy of the catalogs:\n${detail}`);
}

/** A check prints its title and status, and then any text. The file that it names is replaced by the contents. */
function readWarnings(output: string, dir: string): Promise<string[]> {
  const warnings = output.match(/(?<=\bwarning\n).*?(?=^[^\n]* (ok|warning|notice)$|$(?!\n))|^WARNING:[^\n]*/gms) ?? [];
  return Promise.all(
    warnings.map(async (text) => {
      const [line, name] = /^.*(pg_upgrade_output\.d\/[\w./]+\.txt)$/m.exec(text) ?? [];
      if (line === undefined || name === undefined) return text.trim();
      const list = await readFile(join(dir, name), "utf8");
      return text.replace(line, () => list).replace(/^\n+|\n+$/g, "");
    }),
  );
}

export function printable(text: string): string {
  return redactText(text).replaceAll(/[^\P{Cc}\n]/gu, " ");
}

/** The output refers to files that are about to be removed, so this includes their relevant parts. */
async function explainFailure(output: string, dir: string): Promise<string> {
  const parts = [output.replace(/^.* ok\n/s, "").slice(-OUTPUT_CHARS)];
  for (const name of new Set(output.match(/pg_upgrade_output\.d\/[\w./]+\.(log|txt)/g))) {
    const text = await readFile(join(dir, name), "utf8");
    const from = name.endsWith(".txt") ? 0 : text.search(/^.*(from TOC entry|ERROR:|FATAL:|error:)/m);
    parts.push(from < 0 ? text.slice(-OUTPUT_CHARS) : text.slice(from, from + OUTPUT_CHARS));
  }
  return printable(parts.map((part) => part.trim()).join("\n"));
}
