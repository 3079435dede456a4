/** Finds the files of unlogged relations by their init forks, without a server. */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import { ifExists, listDirectory } from "../../platform/exists.js";
import { readControlData } from "./control_data.js";

export interface UnloggedRelation {
  /** Relative to the data directory: `base`, or the version directory of a tablespace. */
  readonly tablespace: string;
  readonly database: string;
  /** The name of the first file of the main fork. */
  readonly name: string;
  /** The files that recovery removes: all segments of every fork but the init fork. */
  readonly files: readonly string[];
}

const OID = /^\d+$/;
const INIT_FORK = /^(\d+)_init$/;
const DATA_FORK = /^(\d+)(?:_fsm|_vm)?(?:\.\d+)?$/;

/** The directories that contain those of the databases, `base` first. A location may also serve other major versions. */
export async function tablespaceDirs(dataDir: string): Promise<string[]> {
  const { catalogVersion } = await readControlData(dataDir);
  const dirs = ["base"];
  for (const oid of await listOids(join(dataDir, "pg_tblspc")))
    for (const version of await listDirectory(join(dataDir, "pg_tblspc", oid)))
      if (/^PG_\d+_(\d+)$/.exec(version)?.[1] === String(catalogVersion)) dirs.push(join("pg_tblspc", oid, version));
  return dirs;
}

export async function listUnloggedRelations(dataDir: string): Promise<UnloggedRelation[]> {
  const relations: UnloggedRelation[] = [];
  for (const tablespace of await tablespaceDirs(dataDir))
    for (const database of await listOids(join(dataDir, tablespace))) {
      const entries = await listDirectory(join(dataDir, tablespace, database));
      const names = entries.flatMap((entry) => INIT_FORK.exec(entry)?.[1] ?? []);
      if (names.length === 0) continue;
      const files = Map.groupBy(entries, (entry) => DATA_FORK.exec(entry)?.[1]);
      for (const name of names) relations.push({ tablespace, database, name, files: files.get(name) ?? [] });
    }
  return relations;
}

/** Whether an unlogged table has pages. Only the init fork of a table is empty. The server may be running. */
export async function hasUnloggedRows(dataDir: string): Promise<boolean> {
  const sizeOf = async (path: string) => (await ifExists(stat(path)))?.size;
  for (const { tablespace, database, name } of await listUnloggedRelations(dataDir)) {
    const path = join(dataDir, tablespace, database, name);
    if ((await sizeOf(`${path}_init`)) === 0 && ((await sizeOf(path)) ?? 0) > 0) return true;
  }
  return false;
}

async function listOids(directory: string): Promise<string[]> {
  return (await listDirectory(directory)).filter((name) => OID.test(name));
}
