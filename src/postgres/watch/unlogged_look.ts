import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { PostgresReport } from "../../core/messages/postgres.js";
import { hasCode } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { oneRow } from "../session/runner.js";
import { DATABASES, type DatabaseRow, UNLOGGED_TABLES, type UnloggedTablesRow } from "../sql/databases.js";

const LOOK_EVERY_MS = 60_000;
/** The init fork of an unlogged relation, which replaces its contents at startup. */
const EMPTY_COPY = /^\d+_init$/;

/** Counts a leader's non-empty unlogged tables, which every restart empties. */
export class UnloggedLook {
  private lookedMs = Number.NEGATIVE_INFINITY;
  private told = 0;

  constructor(private readonly report: (report: PostgresReport) => void) {}

  /** Checks at most once a minute. */
  async look(instance: Instance): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_EVERY_MS) return;
    this.lookedMs = nowMs;
    let tables = 0;
    for (const { oid, name } of await instance.observer.query<DatabaseRow>(DATABASES)) {
      // Most databases have none, and checking their files avoids a connection to each.
      if (await mayHaveSome(instance.start.dataDir, oid)) tables += await countIn(instance, name);
    }
    if (tables !== this.told) this.report({ kind: "found", findings: { unloggedTables: tables } });
    this.told = tables;
  }
}

function countIn(instance: Instance, database: string): Promise<number> {
  return instance.fresh(async (session) => (await oneRow<UnloggedTablesRow>(session, UNLOGGED_TABLES)).tables, {
    database,
  });
}

/** Whether a database may have unlogged tables, judging by its file names. */
export async function mayHaveSome(dataDir: string, database: string): Promise<boolean> {
  const tablespaces = join(dataDir, "pg_tblspc");
  const folders = [join(dataDir, "base", database)];
  for (const oid of await namesIn(tablespaces))
    for (const version of await namesIn(join(tablespaces, oid)))
      if (version.startsWith("PG_")) folders.push(join(tablespaces, oid, version, database));
  for (const folder of folders) if ((await namesIn(folder)).some((name) => EMPTY_COPY.test(name))) return true;
  return false;
}

async function namesIn(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR")) return [];
    throw error;
  }
}
