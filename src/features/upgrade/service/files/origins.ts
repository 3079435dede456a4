/**
 * Up to PostgreSQL 17, max_replication_slots also limits the replication origins. Its successor has a lower default,
 * with which the server would not start, and the operator cannot set it while the old version runs.
 */
import { rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ifExists, readIfExists } from "../../../../platform/exists.js";
import { readDataMajorVersion } from "../../../../postgres/binaries/selection.js";
import { traitsOf } from "../../../../postgres/versions.js";

export const MAX_ORIGINS = "max_active_replication_origins";
const MAX_ORIGINS_DEFAULT = 10;
/** The size of ReplicationStateOnDisk (replication/logical/origin.c). The rest of the file is shorter than that. */
const ORIGIN_BYTES = 16;

export async function raiseOriginLimit(staged: string, oldMajor: number, mode: number): Promise<void> {
  const hasParameter = (major: number) => traitsOf(major).parameters.includes(MAX_ORIGINS);
  if (hasParameter(oldMajor) || !hasParameter((await readDataMajorVersion(staged)) ?? 0)) return;
  const file = await ifExists(stat(join(staged, "pg_logical", "replorigin_checkpoint")));
  const origins = Math.floor((file?.size ?? 0) / ORIGIN_BYTES);
  if (origins <= MAX_ORIGINS_DEFAULT) return;
  const path = join(staged, "postgresql.conf");
  const before = (await readIfExists(path)) ?? "";
  // The file is a link to that of the old version.
  await rm(path, { force: true });
  await writeFile(path, `${before}\n${MAX_ORIGINS} = ${origins + MAX_ORIGINS_DEFAULT}\n`, { mode, flush: true });
}
