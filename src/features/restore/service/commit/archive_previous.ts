/**
 * Archives the last WAL of a state that a restore has replaced. Its leader was fenced before it could do so, and
 * `quorate restore --timeline` needs that WAL once the previous data has been removed.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Position } from "../../../../core/wal/position.js";
import { describeFailed, ownRepositories, readEach } from "../../../../postgres/backup_repository/read_each.js";
import type { Repository } from "../../../../postgres/backup_repository/repository.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { parseSegmentName } from "../../../../postgres/data_directory/segment_name.js";
import { archiveContent, archiveHistory } from "../../../../postgres/monitoring/archive_files.js";
import { isInHistory } from "../../../../postgres/server/archive_status.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";

const STAGING_DIR = "quorate_abandoned";

interface PreviousWal {
  readonly start: SafeStartOptions;
  readonly dir: string;
  readonly end: Position;
  readonly signal: AbortSignal;
}

/** Archives only what each repository lacks. As with all WAL, one of two is enough. Safe to repeat. */
export async function archivePreviousWal(
  wal: PreviousWal,
  warn: (text: string, error: unknown) => void,
): Promise<void> {
  const repositories = ownRepositories(wal.start);
  const reachable = await readEach(repositories, wal.signal, (each, signal) => each.timelines(signal));
  const failed = [...reachable.failed];
  for (const { repository } of reachable.read)
    await archiveTo(repository, wal).catch((error: unknown) => failed.push({ repository, error }));
  wal.signal.throwIfAborted();
  if (failed[0] === undefined) return;
  if (failed.length === repositories.length) throw failed[0].error;
  warn(`only one repository has the last WAL of the replaced data: ${describeFailed(failed[0])}`, failed[0].error);
}

async function archiveTo(repository: Repository, { start, dir, end, signal }: PreviousWal): Promise<void> {
  const target = { repository, dataDir: start.dataDir, user: start.user, staging: STAGING_DIR, signal };
  const file = await readHistory(dir, end.timeline);
  if (file.kind !== "history") throw new Error(`could not read the history file of timeline ${end.timeline} in ${dir}`);
  const { history } = file;
  await archiveHistory(target, history, start.binaries.major);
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
    await archiveContent(target, name, content);
  }
}
