import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { PostgresReport } from "../../core/messages/postgres.js";
import { SKIPPED } from "../../platform/duties.js";
import { hasCode } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { OPTIONAL_WORK } from "../session/local_connector.js";
import { oneRow } from "../session/runner.js";
import { DATABASES, type DatabaseRow, UNLOGGED_TABLES, type UnloggedTablesRow } from "../sql/databases.js";

const CHECK_INTERVAL_MS = 60_000;
/** The init fork of an unlogged relation, which replaces its contents at startup. */
const INIT_FORK = /^\d+_init$/;

/** Counts a leader's non-empty unlogged tables, which a leader change or a crash empties. */
export class UnloggedTableMonitor {
  private checkedMs = Number.NEGATIVE_INFINITY;
  private lastReported = 0;
  /** By database OID. A database that cannot be read keeps its last count. */
  private counts = new Map<string, number>();

  constructor(private readonly report: (report: PostgresReport) => void) {}

  /** Checks at most once a minute. */
  async check(instance: Instance): Promise<typeof SKIPPED | undefined> {
    const nowMs = performance.now();
    if (nowMs - this.checkedMs < CHECK_INTERVAL_MS) return SKIPPED;
    this.checkedMs = nowMs;
    const counts = new Map<string, number>();
    const errors: unknown[] = [];
    for (const { oid, name } of await instance.background.query<DatabaseRow>(DATABASES)) {
      try {
        // Most databases have none, and checking their files avoids a connection to each.
        if (await mayHaveUnloggedTables(instance.start.dataDir, oid))
          counts.set(oid, await countUnloggedTables(instance, name));
      } catch (error) {
        errors.push(error);
        counts.set(oid, this.counts.get(oid) ?? 0);
      }
    }
    this.counts = counts;
    const tables = [...counts.values()].reduce((sum, count) => sum + count, 0);
    if (tables !== this.lastReported) this.report({ kind: "findings", findings: { unloggedTables: tables } });
    this.lastReported = tables;
    if (errors.length > 0) throw errors[0];
    return undefined;
  }
}

function countUnloggedTables(instance: Instance, database: string): Promise<number> {
  return instance.withSession(async (session) => (await oneRow<UnloggedTablesRow>(session, UNLOGGED_TABLES)).tables, {
    ...OPTIONAL_WORK,
    database,
  });
}

/** Whether a database may have unlogged tables, judging by its file names. */
export async function mayHaveUnloggedTables(dataDir: string, database: string): Promise<boolean> {
  const tablespaces = join(dataDir, "pg_tblspc");
  const dirs = [join(dataDir, "base", database)];
  for (const oid of await listDirectory(tablespaces))
    for (const version of await listDirectory(join(tablespaces, oid)))
      if (version.startsWith("PG_")) dirs.push(join(tablespaces, oid, version, database));
  for (const dir of dirs) if ((await listDirectory(dir)).some((name) => INIT_FORK.test(name))) return true;
  return false;
}

async function listDirectory(dir: string): Promise<string[]> {
  try {
    return await readdir(dir);
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR")) return [];
    throw error;
  }
}
