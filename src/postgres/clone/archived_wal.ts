/** Supplies the interim receiver with WAL that the leader has removed: design/clones.md#wal-from-the-archive */

import { randomBytes } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { ReadOnlyRepository } from "../backup_repository/repository.js";
import { guardedRestoreCommand } from "../backup_repository/restore_command.js";
import { runTool } from "../backup_repository/tool_process.js";
import { segmentName } from "../data_directory/segment_name.js";
import { pageHeader } from "../data_directory/wal_records.js";
import { segmentTimeline } from "../data_directory/wal_scan.js";
import type { LeaderState } from "./leader_wal.js";

/** PostgreSQL removes files with this prefix after a crash. */
const TEMPORARY = "pg_wal/xlogtemp.quorate_archive";
const SYSTEM_IDENTIFIER_OFFSET = 24;

export interface ArchivedWal {
  readonly repository: ReadOnlyRepository;
  readonly dataDir: string;
  readonly user: OsUser;
  readonly leader: Pick<LeaderState, "history" | "systemIdentifier">;
  readonly signal: AbortSignal;
}

/** Returns the segment of the leader's history that contains `lsn`, or null if it is not archived. */
export async function fetchSegment(archive: ArchivedWal, lsn: Lsn, segmentBytes: number): Promise<Buffer | null> {
  const { repository, dataDir, user, leader, signal } = archive;
  const size = BigInt(segmentBytes);
  const number = lsn / size;
  const name = segmentName({ timeline: segmentTimeline(leader.history, number, size), number }, size);
  // The tool of an earlier receiver may still be exiting.
  const path = `${TEMPORARY}.${randomBytes(6).toString("hex")}`;
  const command = guardedRestoreCommand(leader.history, size, await repository.fetchCommand()).replace(
    /%([fp%])/g,
    (_, letter: string) => (letter === "f" ? name : letter === "p" ? path : "%"),
  );
  try {
    const args = ["-c", `cd "$1" || exit 255; ${command}`, "sh", dataDir];
    const { status, stderr } = await runTool({ program: "/bin/sh", args, user, signal });
    if (status === 1) return null;
    if (status !== 0) throw new Failure("wal_fetch_failed", `could not fetch ${name}: ${stderr.trim() || status}`);
    const bytes = await readFile(join(dataDir, path));
    if (
      bytes.length !== segmentBytes ||
      pageHeader(bytes, 0, { magic: null, address: number * size, beginsSegment: true }) === null ||
      bytes.readBigUInt64LE(SYSTEM_IDENTIFIER_OFFSET) !== leader.systemIdentifier
    )
      throw new Failure("wal_fetch_failed", `the archived file ${name} is not this cluster's WAL segment`);
    return bytes;
  } finally {
    await rm(join(dataDir, path), { force: true });
  }
}
