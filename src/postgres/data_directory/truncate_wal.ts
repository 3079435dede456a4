/** Ends the WAL of a restored copy at its recovery target: design/backups.md#committing-a-restore */
import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { formatPosition, type Position, type Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "./control_data.js";
import { zeroFrom } from "./diverged_wal.js";
import { readHistory, timelineOfHistoryFile } from "./history_file.js";
import { writePlaceholders } from "./placeholders.js";
import { parseSegmentName, segmentName } from "./segment_name.js";

/**
 * Deletes everything after `position` from the pg_wal of a *stopped* server, so that a standby without a
 * `restore_command` replays to exactly that position. Safe to repeat. Only for WAL that the archive also has.
 */
export async function truncateWal(dataDir: string, position: Position, user: OsUser): Promise<void> {
  const control = await readControlData(dataDir);
  if (control.minRecoveryLsn > position.lsn || control.checkpointLsn >= position.lsn)
    throw new Error(`could not end the WAL of ${dataDir} at ${formatPosition(position)}: later WAL has been replayed`);
  const segmentBytes = BigInt(control.walSegmentBytes);
  const wal = join(dataDir, "pg_wal");
  const last = { timeline: position.timeline, number: (position.lsn - 1n) / segmentBytes };
  const lastName = segmentName(last, segmentBytes);
  const names = (await readdir(wal)).sort();
  // The archive has a segment in which a timeline ends only under the name of a later timeline.
  const substitute = names.find((name) => {
    const segment = parseSegmentName(name, segmentBytes);
    return segment?.number === last.number && segment.timeline >= last.timeline;
  });
  if (substitute !== undefined && substitute !== lastName) {
    await rename(join(wal, substitute), join(wal, lastName));
    await syncDirectory(wal);
  }
  for (const name of names.reverse()) {
    const segment = parseSegmentName(name, segmentBytes);
    if (segment !== null && (segment.timeline > last.timeline || segment.number > last.number)) await remove(wal, name);
  }
  const offset = Number(position.lsn % segmentBytes);
  if (offset > 0) await zeroFrom(join(wal, lastName), offset, control.walSegmentBytes);
  await keepOnlyOwnHistory(dataDir, position.timeline, user);
  await Promise.all([syncDirectory(wal), syncDirectory(join(wal, "archive_status"))]);
}

/**
 * Recovery also fetches the history files of unused and abandoned timelines. A standby would follow them:
 * design/postgres.md#trap-10
 */
async function keepOnlyOwnHistory(dataDir: string, timeline: Term, user: OsUser): Promise<void> {
  const file = await readHistory(dataDir, timeline);
  if (file.kind !== "history")
    throw new Error(
      `could not read the history of timeline ${timeline} in ${dataDir}: ${file.kind === "refused" ? file.reason : file.kind}`,
    );
  const own = [...file.history.ancestors.map((ancestor) => ancestor.timeline), timeline];
  const wal = join(dataDir, "pg_wal");
  for (const name of await readdir(wal)) {
    const other = timelineOfHistoryFile(name);
    if (other !== undefined && !own.includes(other)) await remove(wal, name);
  }
  for (const [index, term] of own.entries()) {
    const held = own[index - 1];
    if (held !== undefined) await writePlaceholders({ dataDir, held, term, user });
  }
}

async function remove(wal: string, name: string): Promise<void> {
  for (const status of ["ready", "done"]) await rm(join(wal, "archive_status", `${name}.${status}`), { force: true });
  await rm(join(wal, name), { force: true });
}
