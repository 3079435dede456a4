/** A backup waits for its WAL for as long as the archive advances: design/backups.md#waiting-for-the-archive */

import { setTimeout as sleep } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { errorMessage, errorParts } from "../../platform/errors.js";
import { formatBytes, formatDuration } from "../../platform/format.js";
import { parseSegmentName, segmentName } from "../data_directory/segment_name.js";
import type { BackupRequest, LocalServer, ReadOnlyRepository } from "./repository.js";
import { describeRepository } from "./settings.js";

/** Longer than the archiver's pause after a failure. A second per MB of a segment is added. */
const STALL_MS = 120_000;
export const ARCHIVE_POLL_MS = 1_000;
/** The pause after a listing is this many times its duration. */
const LISTING_PAUSE_FACTOR = 4;

export interface ArchiveWait extends Pick<BackupRequest, "signal" | "onArchiveWait" | "lastArchiveFailure"> {
  readonly repository: Pick<ReadOnlyRepository, "config" | "segments">;
  readonly server: Pick<LocalServer, "archiveQueue">;
  /** Replaces the default for the longest time without progress. */
  readonly stallMs?: number | undefined;
}

/**
 * Resolves when the repository has these segments of one timeline. Progress is a file that the archiver has finished,
 * or a segment that has appeared in the repository, as when it is copied from the other one.
 * @throws Failure `archive_stalled`.
 */
export async function awaitSegments(wait: ArchiveWait, first: string, last: string): Promise<void> {
  const { repository, server, signal } = wait;
  const { segmentBytes } = await server.archiveQueue();
  const stallMs = wait.stallMs ?? STALL_MS + Number(segmentBytes >> 20n) * 1000;
  let missing = segmentsBetween(first, last, segmentBytes);
  let queued: readonly string[] = [];
  let advancedMs = performance.now();
  for (let polls = 0; ; polls++) {
    const { ready } = await server.archiveQueue();
    const stillReady = new Set(ready);
    if (queued.some((name) => !stillReady.has(name))) advancedMs = performance.now();
    // The archiver takes the oldest file first.
    queued = ready.filter((name) => name <= last);
    const listedMs = performance.now();
    let listingError: unknown = null;
    if (queued.length === 0)
      try {
        const prefixes = [...new Set(missing.map((name) => name.slice(0, 16)))];
        const stored = new Set(await repository.segments(signal, prefixes));
        if (missing.some((name) => stored.has(name))) advancedMs = performance.now();
        missing = missing.filter((name) => !stored.has(name));
        if (missing.length === 0) return;
      } catch (error) {
        signal.throwIfAborted();
        // One failed listing must not discard hours of copying.
        listingError = error;
      }
    if (performance.now() - advancedMs >= stallMs)
      throw queued.length > 0
        ? await stalledError(wait, stallMs, ready, segmentBytes)
        : missingError(wait, missing, listingError);
    if (polls > 0) wait.onArchiveWait?.();
    await sleep(Math.max(ARCHIVE_POLL_MS, (performance.now() - listedMs) * LISTING_PAUSE_FACTOR), undefined, {
      signal,
    });
  }
}

/** Runs a tool that waits for the archive without a limit, and ends it if `watch` fails. */
export async function runWatched<T>(
  signal: AbortSignal,
  watch: (signal: AbortSignal) => Promise<void>,
  tool: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const limit = AbortSignal.any([signal, ended.signal]);
  const watching = watch(limit).catch((error: unknown) => ended.abort(error));
  try {
    return await tool(limit);
  } finally {
    ended.abort();
    await watching;
  }
}

function segmentsBetween(first: string, last: string, segmentBytes: bigint): readonly string[] {
  const [from, to] = [parseSegmentName(first, segmentBytes), parseSegmentName(last, segmentBytes)];
  if (from === null || to === null) throw new Error(`invalid range of WAL segments: ${first} to ${last}`);
  return Array.from({ length: Number(to.number - from.number) + 1 }, (_, index) =>
    segmentName({ ...from, number: from.number + BigInt(index) }, segmentBytes),
  );
}

function retryAfter(repair: string): string {
  return `${repair}, then run quorate backup now`;
}

async function stalledError(wait: ArchiveWait, stallMs: number, ready: readonly string[], segmentBytes: bigint) {
  const bytes = ready.filter((name) => parseSegmentName(name, segmentBytes) !== null).length * Number(segmentBytes);
  const failure = await wait
    .lastArchiveFailure?.()
    .catch((error: unknown) => `unknown, because it could not be read: ${errorMessage(error)}`);
  return new Failure(
    "archive_stalled",
    `could not complete the backup: no WAL file has been archived for ${formatDuration(stallMs)}. ` +
      `${ready.length} files (${formatBytes(bytes)}) are waiting, beginning with ${ready[0]}. ` +
      (failure == null ? "The current attempt of archive_command has not ended" : `Last failure: ${failure}`),
    { hint: retryAfter("repair the archive storage or the connection to it") },
  );
}

function missingError({ repository }: ArchiveWait, missing: readonly string[], listingError: unknown) {
  const name = describeRepository(repository.config);
  const detail =
    listingError === null
      ? `${name} lacks ${missing.length} of its WAL segments, beginning with ${missing[0]}, although PostgreSQL has ` +
        "archived them"
      : `its WAL could not be listed: ${errorParts(listingError).reason}`;
  return new Failure("archive_stalled", `could not complete the backup: ${detail}`, {
    hint: retryAfter("check that the repository receives and lists the WAL"),
  });
}
