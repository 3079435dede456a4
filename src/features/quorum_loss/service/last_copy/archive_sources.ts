/** Finds out how far a WAL archive continues the directory that is kept. */
import { Failure } from "../../../../core/failure.js";
import { contains, type History } from "../../../../core/wal/history.js";
import type { Lsn } from "../../../../core/wal/lsn.js";
import type { Term } from "../../../../core/wal/position.js";
import { formatMicros } from "../../../../platform/format.js";
import { abortAfter } from "../../../../platform/polling.js";
import { noteProgress } from "../../../../platform/progress.js";
import { highestTimelineOf } from "../../../../postgres/backup_repository/read_each.js";
import type { ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { historyAt, parseHistoryFile } from "../../../../postgres/data_directory/history_file.js";
import { parseSegmentName, segmentName } from "../../../../postgres/data_directory/segment_name.js";
import {
  scanWal,
  segmentTimeline,
  type TransactionEnd,
  transactionEnd,
  type WalSource,
} from "../../../../postgres/data_directory/wal_scan.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { withArchive } from "../../../restore/archive_reader.js";
import type { WalExtent } from "../../decide/last_copy.js";
import { compareWithOwn } from "./comparison.js";
import type { OwnWal } from "./own_wal.js";

/** An idle cluster commits once a minute. */
const SEGMENTS_SEARCHED = 8n;

export interface ArchivedRange extends WalExtent {
  readonly relation: "ahead" | "covered" | "diverged" | "gap";
  readonly lastCommit: string | null;
  /** Replay that ends before this LSN has missed a commit. The last segment may end within a record. */
  readonly mustReach: Lsn;
}

export interface ArchiveSurvey {
  readonly highestTimeline: Term;
  /** The highest name. Null in an empty archive. */
  readonly lastSegment: string | null;
  /** The end of the archive. If the directory cannot reach it, also the furthest WAL that it can reach. */
  readonly ranges: readonly ArchivedRange[];
}

interface Survey {
  readonly start: SafeStartOptions;
  readonly repository: ReadOnlyRepository;
  readonly own: OwnWal;
  readonly signal: AbortSignal;
}

/** @param firstResponseMs the repository may have been lost with the nodes. */
export async function surveyArchive(survey: Survey, firstResponseMs: number): Promise<ArchiveSurvey> {
  const { start, repository, own, signal } = survey;
  const timelines = await repository.timelines(abortAfter(firstResponseMs, signal));
  const size = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
  const names = timelines.withWal.length === 0 ? [] : await repository.segments(signal);
  const archived = new Set(names);
  const ranges: ArchivedRange[] = [];
  for (const timeline of [...timelines.withWal].reverse()) {
    if (ranges.length > 0 && timeline < own.end.timeline) break;
    const last = parseSegmentName(
      names.findLast((name) => parseSegmentName(name, size)?.timeline === timeline) ?? "",
      size,
    );
    if (last === null) continue;
    const history = await archivedHistory(survey, timeline);
    const isContinuation = contains(history, own.end);
    if (ranges.length > 0 && !isContinuation) continue;
    const first = own.end.lsn / size;
    let next = first;
    while (archived.has(nameIn(history, next, size))) next++;
    const whole = await inspectRange(survey, history, last.number);
    const hasGap = whole.relation === "ahead" && next <= last.number;
    ranges.push(hasGap ? { ...whole, relation: "gap" } : whole);
    if (hasGap && next > first) ranges.push(await inspectRange(survey, history, next - 1n));
    if (isContinuation) break;
  }
  return { highestTimeline: highestTimelineOf([{ value: timelines }]), lastSegment: names.at(-1) ?? null, ranges };
}

function nameIn(history: History, number: bigint, size: bigint): string {
  return segmentName({ timeline: segmentTimeline(history, number, size), number }, size);
}

async function archivedHistory({ repository, own, signal }: Survey, timeline: Term): Promise<History> {
  if (timeline === 1n) return { timeline, ancestors: [] };
  const bytes = await repository.historyFile(timeline, signal);
  const file = bytes === null ? null : parseHistoryFile(timeline, bytes);
  if (file?.kind === "history") return file.history;
  if (own.files?.history.timeline === timeline) return own.files.history;
  throw new Failure("wal_fetch_failed", `the archive has no valid history file for timeline ${timeline}`);
}

function inspectRange({ start, repository, own, signal }: Survey, full: History, last: bigint): Promise<ArchivedRange> {
  const { binaries, user, stateDir, dataDir: controlDir } = start;
  return withArchive({ binaries, user, stateDir, signal, repository, history: full, controlDir }, async (archive) => {
    const wal = { ...archive, read: (name: string) => archive.read(name).finally(noteProgress) };
    const size = BigInt(wal.segmentBytes);
    const lsn = (last + 1n) * size;
    const history = historyAt(full, lsn - 1n);
    const extent = { history, end: { timeline: history.timeline, lsn } };
    const relation = await compareWithOwn(own, extent, (number) => wal.read(nameIn(history, number, size)));
    const commit = await lastTransaction(wal, last);
    return {
      ...extent,
      relation,
      lastCommit: commit && formatMicros(commit.micros),
      mustReach: (commit?.lsn ?? 0n) + 1n,
    };
  });
}

async function lastTransaction(wal: WalSource, last: bigint): Promise<TransactionEnd | null> {
  const size = BigInt(wal.segmentBytes);
  let found = null as TransactionEnd | null;
  for (let number = last; found === null && number > 0n && last - number < SEGMENTS_SEARCHED; number--)
    await scanWal(wal, number * size, (record) => {
      found = transactionEnd(record, wal.major) ?? found;
      return record.end >= (number + 1n) * size;
    });
  return found;
}
