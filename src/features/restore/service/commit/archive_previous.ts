/**
 * Archives the last WAL of a state that a restore has replaced. Its leader was fenced before it could do so, and
 * `quorate restore --timeline` needs that WAL once the previous data has been removed.
 */
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Position } from "../../../../core/wal/position.js";
import { chownToUser } from "../../../../platform/os_user.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { formatHistoryFile, historyFileName, readHistory } from "../../../../postgres/data_directory/history_file.js";
import { parseSegmentName } from "../../../../postgres/data_directory/segment_name.js";
import { runArchiveCommand } from "../../../../postgres/monitoring/archive_command.js";
import { isInHistory } from "../../../../postgres/server/archive_status.js";
import { archiveCommandOf } from "../../../../postgres/server/archiving.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import type { Repository } from "../../../../repository/repository.js";

/** A tool may accept only files in the node's own pg_wal. */
const STAGING_DIR = "quorate_abandoned";

interface PreviousWal {
  readonly start: SafeStartOptions;
  readonly repository: Repository;
  readonly dir: string;
  readonly end: Position;
  readonly signal: AbortSignal;
}

/** Archives only what the repository lacks. Safe to repeat. */
export async function archivePreviousWal(wal: PreviousWal): Promise<void> {
  const { repository, dir, end, signal } = wal;
  const file = await readHistory(dir, end.timeline);
  if (file.kind !== "history") throw new Error(`could not read the history file of timeline ${end.timeline} in ${dir}`);
  const { history } = file;
  const { withHistory } = await repository.timelines(signal);
  for (const [index, { timeline }] of [...history.ancestors, history].entries()) {
    if (index === 0 || withHistory.includes(timeline)) continue;
    const text = formatHistoryFile(
      { timeline, ancestors: history.ancestors.slice(0, index) },
      wal.start.binaries.major,
    );
    await archive(wal, historyFileName(timeline), Buffer.from(text));
  }
  const archived = new Set(await repository.segments(signal));
  const segmentBytes = BigInt((await readControlData(dir)).walSegmentBytes);
  for (const name of (await readdir(join(dir, "pg_wal"))).sort()) {
    const segment = parseSegmentName(name, segmentBytes);
    if (segment === null || archived.has(name) || !isInHistory(name, history, segmentBytes)) continue;
    const validBytes = end.lsn - segment.number * segmentBytes;
    if (validBytes <= 0n) continue;
    const content = await readFile(join(dir, "pg_wal", name));
    // The rest of the last segment is from an earlier use of the file, or a partial record.
    if (validBytes < segmentBytes) content.fill(0, Number(validBytes));
    await archive(wal, name, content);
  }
}

async function archive({ start, signal }: PreviousWal, name: string, content: Buffer): Promise<void> {
  const { dataDir, user } = start;
  const command = archiveCommandOf(start.userSettings);
  if (command === null) throw new Error("no archive_command is configured");
  const staging = join(dataDir, "pg_wal", STAGING_DIR);
  const path = join(staging, name);
  await rm(staging, { recursive: true, force: true });
  // Not recursive: a data directory that a swap has just moved must stay missing.
  await mkdir(staging, { mode: 0o700 });
  try {
    await writeFile(path, content, { mode: 0o600 });
    for (const created of [staging, path]) await chownToUser(user, created);
    const failure = await runArchiveCommand({ command, dataDir, user, path, signal });
    if (failure !== null) throw new Error(`${name}: ${failure}`);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}
