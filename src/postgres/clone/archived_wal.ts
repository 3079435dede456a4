/** Supplies the interim receiver with WAL that the leader has removed: docs/development/postgres.md#wal-from-the-archive */
import { randomBytes } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ReadOnlyRepository } from "../../backup/repository.js";
import { guardedRestoreCommand } from "../../backup/restore_command.js";
import { runTool } from "../../backup/tool_process.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { CodedError } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { historyAt } from "../data_directory/history_file.js";
import { segmentName } from "../data_directory/segment_name.js";
import { pageHeader } from "../data_directory/wal_records.js";
import type { PgWalSink } from "../wal_stream/pg_wal_sink.js";
import type { LeaderState } from "./leader_wal.js";

/** PostgreSQL removes files with this prefix after a crash. */
const TEMPORARY = "pg_wal/xlogtemp.quorate_archive";
const SYSTEM_IDENTIFIER_OFFSET = 24;

export interface ArchivedWal {
  readonly repository: ReadOnlyRepository;
  readonly dataDir: string;
  readonly user: OsUser;
  readonly leader: LeaderState;
  readonly signal: AbortSignal;
}

/** Returns the segment of the leader's history that contains `lsn`, or null if it is not archived. */
export async function fetchSegment(archive: ArchivedWal, lsn: Lsn, segmentBytes: number): Promise<Buffer | null> {
  const { repository, dataDir, user, leader, signal } = archive;
  const size = BigInt(segmentBytes);
  const number = lsn / size;
  const name = segmentName({ timeline: historyAt(leader.history, (number + 1n) * size - 1n).timeline, number }, size);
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
    if (status !== 0) throw new CodedError("wal_fetch_failed", `could not fetch ${name}: ${stderr.trim() || status}`);
    const bytes = await readFile(join(dataDir, path));
    if (
      bytes.length !== segmentBytes ||
      pageHeader(bytes, 0, { magic: null, address: number * size, beginsSegment: true }) === null ||
      bytes.readBigUInt64LE(SYSTEM_IDENTIFIER_OFFSET) !== leader.systemIdentifier
    )
      throw new CodedError("wal_fetch_failed", `the archived file ${name} is not this cluster's WAL segment`);
    return bytes;
  } finally {
    await rm(join(dataDir, path), { force: true });
  }
}

/** Stores the rest of the segment in which the sink ends, and switches timelines as streaming would. */
export async function appendSegment(sink: PgWalSink, segment: Buffer, leader: LeaderState): Promise<void> {
  const { ancestors } = leader.history;
  const start = sink.flushedTo - (sink.flushedTo % BigInt(segment.length));
  const end = start + BigInt(segment.length);
  while (sink.flushedTo < end) {
    const index = ancestors.findIndex(({ timeline }) => timeline === sink.timeline);
    const switchPoint = ancestors[index]?.end ?? end;
    if (switchPoint < sink.flushedTo) throw new Error("the local WAL is not in the leader's timeline history");
    if (switchPoint > sink.flushedTo) {
      const until = switchPoint < end ? switchPoint : end;
      await sink.append(sink.timeline, [segment.subarray(Number(sink.flushedTo - start), Number(until - start))]);
      continue;
    }
    const timeline = ancestors[index + 1]?.timeline ?? leader.history.timeline;
    const history = { timeline, ancestors: ancestors.slice(0, index + 1) };
    await sink.branch(history, switchPoint, firstEntries(leader.historyFile, index + 1));
  }
}

/** A history file begins with that of its parent. The bytes matter, since this node may later archive the file. */
function firstEntries(historyFile: Buffer, count: number): Buffer {
  const text = historyFile.toString("latin1");
  const last = [...text.matchAll(/^[ \t]*\d.*\n/gm)][count - 1];
  return last === undefined ? historyFile : historyFile.subarray(0, last.index + last[0].length);
}
