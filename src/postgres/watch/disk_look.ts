/** Checks a running server's disks for problems that would break the next clone or start. */
import { join } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { isData } from "../clone/backup_notices.js";
import { isMountPoint } from "../data_directory/data_dir.js";
import { obstacleOf } from "../data_directory/missing_disks.js";
import { keyAt, tablespacesOfOthers } from "../data_directory/other_postgres.js";
import { type OutsidePart, otherLinks, outsideParts, WAL_LINK } from "../data_directory/outside_parts.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { SqlRunner } from "../session/runner.js";

const LOOK_EVERY_MS = 60_000;

/** Checksum failures found by queries or base backups. They are no longer reported after a week. */
export const CORRUPT_PAGES = `
  select coalesce(datname, 'the shared catalogs') as database, checksum_failures::int as pages
  from pg_stat_database
  where checksum_failures > 0 and checksum_last_failure > now() - interval '7 days'
  order by 1`;

type CorruptPagesRow = { database: string; pages: number };

export class DiskLook {
  private lookedMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: Pick<LocalPostgresOptions, "start" | "troubles">) {}

  /** Checks at most once a minute. */
  async look(session: SqlRunner): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_EVERY_MS) return;
    this.lookedMs = nowMs;
    const { dataDir } = this.options.start;
    const corrupt = await session.query<CorruptPagesRow>(CORRUPT_PAGES);
    this.options.troubles("disks", [...(await diskTroubles(dataDir)), ...corrupt.map(corruptPages)]);
  }
}

export async function diskTroubles(dataDir: string): Promise<Trouble[]> {
  const troubles: Trouble[] = [];
  if (await isMountPoint(dataDir))
    troubles.push({
      code: "data_is_mount_point",
      text: `data directory ${dataDir} is a mount point, so it cannot be replaced by a clone`,
      next:
        "stop the sidecar and PostgreSQL, mount the disk at the parent directory, and move the data into a " +
        "subdirectory with this name",
    });
  for (const name of (await otherLinks(dataDir)).keys()) {
    if (!isData(name)) continue;
    troubles.push({
      code: "data_behind_link",
      text: `${join(dataDir, name)} is a symbolic link, which base backups skip, so no node can be cloned from this one`,
      next: "stop the sidecar and PostgreSQL, and replace the link with the directory itself",
    });
  }
  const busy = tablespacesOfOthers(dataDir);
  for (const part of await outsideParts(dataDir)) {
    const trouble = await partTrouble(part, busy);
    if (trouble !== null) troubles.push(trouble);
  }
  return troubles;
}

async function partTrouble(part: OutsidePart, busy: ReadonlySet<string>): Promise<Trouble | null> {
  const { link, path } = part;
  const what = link === WAL_LINK ? "the WAL" : `tablespace ${link.slice(link.indexOf("/") + 1)}`;
  const obstacle = await obstacleOf(part);
  if (obstacle !== null)
    return {
      code: "disk_missing",
      text: `${what} should be in ${path}, but ${obstacle}`,
      next: "repair the disk, then restart PostgreSQL on this node",
    };
  if (!busy.has(keyAt(path) ?? "")) return null;
  return {
    code: "tablespace_shared",
    text:
      `${what} is in ${path}, which another PostgreSQL server on this host also uses; they overwrite each other's ` +
      "pages",
    next: "move its tables to another tablespace and drop it; nodes on the same host cannot share a tablespace path",
  };
}

function corruptPages({ database, pages }: CorruptPagesRow): Trouble {
  return {
    code: "corrupt_pages",
    text: `PostgreSQL found ${pages} corrupt pages in ${database} within the last week`,
    next:
      "switch over to another node and clone this one again; if no node has intact data, restore the table. SELECT " +
      "pg_stat_reset() in that database clears this warning",
  };
}
