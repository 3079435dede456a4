/** Looks at the disks of a running Postgres for what the next clone or start will prove wrong. */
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

/** Postgres counts the corrupt pages that a query or a base backup has met. The sidecar forgets them after a week. */
export const CORRUPT_PAGES = `
  select coalesce(datname, 'the shared catalogs') as database, checksum_failures::int as pages
  from pg_stat_database
  where checksum_failures > 0 and checksum_last_failure > now() - interval '7 days'
  order by 1`;

type CorruptPagesRow = { database: string; pages: number };

export class DiskLook {
  private lookedMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: Pick<LocalPostgresOptions, "start" | "troubles">) {}

  /** Looks at most once a minute. */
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
      text: `${dataDir} is a mount point, so no clone can take its place`,
      next: "stop this node and its Postgres, mount the disk one folder higher, and put the data into a folder of this name",
    });
  for (const name of (await otherLinks(dataDir)).keys()) {
    if (!isData(name)) continue;
    troubles.push({
      code: "data_behind_link",
      text: `${join(dataDir, name)} is a link, and Postgres leaves it out of every base backup: no node can be cloned from here`,
      next: "stop this node and its Postgres, and put the directory itself in the place of the link",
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
      text: `${what} should be in ${path}, and ${obstacle}`,
      next: "mend the disk, then restart Postgres of this node",
    };
  if (!busy.has(keyAt(path) ?? "")) return null;
  return {
    code: "tablespace_shared",
    text: `${what} is in ${path}, where another Postgres of this machine writes as well: each overwrites the pages of the other`,
    next: "move its tables to another tablespace and drop it; nodes on one machine cannot have tablespaces under one path",
  };
}

function corruptPages({ database, pages }: CorruptPagesRow): Trouble {
  return {
    code: "corrupt_pages",
    text: `Postgres found ${pages} corrupt pages in ${database} within the last week`,
    next: "let another node lead and rebuild this one; if no copy is whole, restore the table. SELECT pg_stat_reset() in that database ends this notice",
  };
}
