/** Checks a running server's disks for problems that would break the next clone or start. */

import { join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { SKIPPED } from "../../platform/duties.js";
import { isRequiredPath } from "../clone/backup_notices.js";
import { isMountPoint } from "../data_directory/data_dir.js";
import { type ExternalDir, listExternalDirs, listOtherLinks, WAL_LINK } from "../data_directory/external_dirs.js";
import { checkExternalDir } from "../data_directory/missing_disks.js";
import { tablespacesOfOtherServers, withKeyIn } from "../data_directory/other_postgres.js";
import type { LocalPostgresOptions } from "../local_options.js";

const CHECK_INTERVAL_MS = 60_000;
const RETRY_INTERVAL_MS = 5_000;

export class DiskMonitor {
  private checkedMs = Number.NEGATIVE_INFINITY;
  /** Kept while the other servers cannot be inspected. */
  private shared: readonly Problem[] = [];

  constructor(private readonly options: Pick<LocalPostgresOptions, "start" | "reportProblems">) {}

  /** Checks at most once a minute. */
  async check(): Promise<typeof SKIPPED | undefined> {
    const nowMs = performance.now();
    if (nowMs - this.checkedMs < CHECK_INTERVAL_MS) return SKIPPED;
    // A failed check is repeated sooner, because `quorate reinit` waits for the first result.
    this.checkedMs = nowMs - CHECK_INTERVAL_MS + RETRY_INTERVAL_MS;
    const { dataDir } = this.options.start;
    const problems = await diskProblems(dataDir);
    const isDataSuspect = problems.some(({ code }) => code === "disk_missing");
    try {
      this.shared = await sharedDiskProblems(dataDir);
    } finally {
      this.options.reportProblems("disks", [...problems, ...this.shared], { isDataSuspect });
    }
    this.checkedMs = nowMs;
    return undefined;
  }
}

export async function diskProblems(dataDir: string): Promise<Problem[]> {
  const problems: Problem[] = [];
  if (await isMountPoint(dataDir))
    problems.push({
      code: "data_is_mount_point",
      text: `data directory ${dataDir} is a mount point, so it cannot be replaced by a clone`,
      next:
        "stop the sidecar and PostgreSQL, mount the disk at the parent directory, and move the data into a " +
        "subdirectory with this name",
    });
  for (const name of (await listOtherLinks(dataDir)).keys()) {
    if (!isRequiredPath(name)) continue;
    problems.push({
      code: "data_behind_link",
      text: `${join(dataDir, name)} is a symbolic link, which base backups skip, so no node can be cloned from this one`,
      next: "stop the sidecar and PostgreSQL, and replace the link with the directory itself",
    });
  }
  for (const part of await listExternalDirs(dataDir)) {
    const blocker = await checkExternalDir(part);
    if (blocker === null) continue;
    problems.push({
      code: "disk_missing",
      text: `${labelOf(part)} should be in ${part.path}, but ${blocker}`,
      next: "repair the disk, then restart PostgreSQL on this node",
    });
  }
  return problems;
}

/** @throws if the disk of a server on this host does not respond. */
export async function sharedDiskProblems(dataDir: string): Promise<Problem[]> {
  const parts = await listExternalDirs(dataDir);
  if (parts.length === 0) return [];
  const usedByOthers = await tablespacesOfOtherServers(dataDir);
  return (await withKeyIn(parts, usedByOthers)).map((part) => ({
    code: "tablespace_shared",
    text:
      `${labelOf(part)} is in ${part.path}, which another PostgreSQL server on this host also uses; they overwrite ` +
      "each other's pages",
    next: "move its tables to another tablespace and drop it; nodes on the same host cannot share a tablespace path",
  }));
}

function labelOf({ link }: ExternalDir): string {
  return link === WAL_LINK ? "the WAL" : `tablespace ${link.slice(link.indexOf("/") + 1)}`;
}
