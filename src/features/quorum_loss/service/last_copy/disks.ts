/** A copy of `pgdata` alone lacks the disks of its tablespaces and WAL. A promotion without them cannot be undone. */
import { join } from "node:path";
import { privileged } from "../../../../platform/deployment.js";
import { shellQuote } from "../../../../platform/shell_quote.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { WAL_LINK } from "../../../../postgres/data_directory/external_dirs.js";
import { findMissingDisk } from "../../../../postgres/data_directory/missing_disks.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import type { Obstacle } from "../../schema/last_copy.js";

export async function findDiskObstacle({ dataDir, binaries, user }: SafeStartOptions): Promise<Obstacle | null> {
  const missing = await findMissingDisk(dataDir);
  if (missing === null) return null;
  const { link, path, reason, hint, isAbsent } = missing;
  if (!isAbsent) return { code: "disk_missing", reason, next_step: hint };
  const { catalogVersion } = await readControlData(dataDir);
  const [directory, loss] =
    link === WAL_LINK
      ? ["archive_status", "with only the WAL of the archive and the other nodes"]
      : [`PG_${binaries.major}_${catalogVersion}`, "without the tables and indexes of that tablespace"];
  const paths = [path, join(path, directory)].map(shellQuote).join(" ");
  return {
    code: "disk_missing",
    reason,
    next_step:
      `${hint}. If the disk is lost, restore a backup, or continue ${loss} after ` +
      `\`${privileged(`install -d -m 700 -o ${user.name} ${paths}`)}\``,
  };
}
