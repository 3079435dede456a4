/** Removes what recovery from a WAL archive leaves in a data directory, before that directory becomes a node's data. */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { readControlData } from "../data_directory/control_data.js";
import {
  formatHistoryFileFor,
  historyFileName,
  readHistory,
  timelineOfHistoryFile,
} from "../data_directory/history_file.js";
import { writePlaceholders } from "../data_directory/placeholders.js";
import { markDone } from "../server/archive_status.js";

/**
 * Makes the history files of a *stopped* directory describe exactly this history. PostgreSQL copies every history file
 * up to its target from the archive, including those of unused and abandoned timelines. If the node later served such
 * a file, its followers would switch to that timeline (design/postgres.md#trap-10).
 */
export async function cleanHistoryFiles(dataDir: string, history: History, user: OsUser): Promise<void> {
  const wal = join(dataDir, "pg_wal");
  const used = [...history.ancestors.map(({ timeline }) => timeline), history.timeline];
  for (const name of await readdir(wal)) {
    const timeline = timelineOfHistoryFile(name);
    if (timeline === undefined || used.includes(timeline)) continue;
    if ((await readHistory(dataDir, timeline)).kind === "placeholder") continue;
    for (const file of [name, `archive_status/${name}.ready`]) await rm(join(wal, file), { force: true });
  }
  await syncDirectory(wal);
  // No follower can stream older timelines from this directory.
  const { checkpointTimeline } = await readControlData(dataDir);
  for (const [index, timeline] of used.entries()) {
    const parent = used[index - 1];
    if (parent === undefined || timeline < checkpointTimeline) continue;
    await writePlaceholders({ dataDir, held: parent, term: timeline, user });
    if ((await readHistory(dataDir, timeline)).kind === "history") continue;
    const name = historyFileName(timeline);
    const content = await formatHistoryFileFor(dataDir, { timeline, ancestors: history.ancestors.slice(0, index) });
    await writeFileDurably({ path: join(wal, name), content, user });
    await markDone(dataDir, user, [name]);
  }
}

const RECOVERY_PARAMETERS = [
  ...["restore_command", "recovery_end_command", "archive_cleanup_command", "recovery_target"],
  ...["action", "inclusive", "lsn", "name", "time", "timeline", "xid"].map((name) => `recovery_target_${name}`),
];

/** PostgreSQL keeps recovery.signal at a promotion if standby.signal exists too, and would later recover again. */
export async function removeRecoverySettings(dataDir: string, user: OsUser): Promise<void> {
  await writeAutoConf(dataDir, Object.fromEntries(RECOVERY_PARAMETERS.map((name) => [name, null])), user);
  await rm(join(dataDir, "recovery.signal"), { force: true });
  await syncDirectory(dataDir);
}
