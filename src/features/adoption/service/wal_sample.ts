/**
 * Checks that two nodes have the same WAL, not just WAL of the same length. A disk copy that was once started
 * independently has the primary's system identifier, timeline and possibly position, but different rows.
 */
import { createHash, type Hash } from "node:crypto";
import { open, stat } from "node:fs/promises";
import { join } from "node:path";
import type { SampleComparison, WalSample } from "../../../core/messages/unmanaged.js";
import type { Lsn } from "../../../core/wal/lsn.js";
import type { Position, Term } from "../../../core/wal/position.js";
import { hasCode } from "../../../platform/errors.js";
import { exists } from "../../../platform/exists.js";
import { segmentName } from "../../../postgres/data_directory/segment_name.js";

/** WAL differs everywhere after the point of divergence, so it is enough to compare the end. */
const SAMPLE_BYTES = 16n << 20n;

interface Wal {
  readonly dataDir: string;
  readonly segmentBytes: bigint;
}

interface WalRange {
  readonly timeline: Term;
  readonly from: Lsn;
  readonly to: Lsn;
}

/** Returns digests of the WAL that precedes this position, or null if even the last segment is missing. */
export async function takeWalSample(wal: Wal, { timeline, lsn: to }: Position): Promise<WalSample | null> {
  const { segmentBytes } = wal;
  const first = to > SAMPLE_BYTES ? to - SAMPLE_BYTES : 0n;
  let from = to;
  // Segments from before a timeline switch have different names.
  while (from > first && (await exists(pathOf(wal, timeline, (from - 1n) / segmentBytes))))
    from = ((from - 1n) / segmentBytes) * segmentBytes;
  if (from === to) return null;
  const part = { timeline, from: from < first ? first : from, to };
  const whole = createHash("sha256");
  const parts: string[] = [];
  for (const range of splitBySegment(wal, part)) {
    const bytes = await readRange(wal, range);
    if (bytes === null) return null;
    whole.update(bytes);
    parts.push(digestOf(createHash("sha256").update(bytes)));
  }
  return { ...part, digest: digestOf(whole), parts };
}

/**
 * Compares the sample with the same range of the local WAL, which ends at `end`. Servers remove old segments
 * independently, so only segments that both have are compared. These include the sample's last segment unless the other
 * node is far behind.
 */
export async function compareWalSample(
  wal: Wal,
  end: Position,
  sample: WalSample,
): Promise<SampleComparison["result"]> {
  if (sample.timeline !== end.timeline || sample.to > end.lsn) return "differs";
  const whole = createHash("sha256");
  let [common, missing] = [0, 0];
  for (const [i, range] of splitBySegment(wal, sample).entries()) {
    const bytes = await readRange(wal, range);
    if (bytes === null) {
      missing++;
      continue;
    }
    whole.update(bytes);
    const sampleDigest = sample.parts?.[i];
    if (sampleDigest === undefined) continue;
    if (sampleDigest !== digestOf(createHash("sha256").update(bytes))) return "differs";
    common++;
  }
  if (missing === 0) return digestOf(whole) === sample.digest ? "same" : "differs";
  return common > 0 ? "same" : "gone";
}

function splitBySegment({ segmentBytes }: Wal, { timeline, from, to }: WalRange): readonly WalRange[] {
  const parts: WalRange[] = [];
  for (let at = from; at < to;) {
    const end = (at / segmentBytes + 1n) * segmentBytes;
    parts.push({ timeline, from: at, to: end < to ? end : to });
    at = end;
  }
  return parts;
}

function digestOf(hash: Hash): string {
  return hash.digest("hex").slice(0, 32);
}

/** Reads a range within one segment. Returns null if the segment is missing or was removed concurrently. */
function readRange(wal: Wal, { timeline, from, to }: WalRange): Promise<Buffer | null> {
  const segment = from / wal.segmentBytes;
  return read(pathOf(wal, timeline, segment), Number(from - segment * wal.segmentBytes), Number(to - from));
}

async function read(path: string, position: number, length: number): Promise<Buffer | null> {
  try {
    const handle = await open(path, "r");
    try {
      const bytes = Buffer.alloc(length);
      const { bytesRead } = await handle.read(bytes, 0, length, position);
      // PostgreSQL may have recycled the segment during the read.
      const same = (await stat(path)).ino === (await handle.stat()).ino;
      return bytesRead === length && same ? bytes : null;
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

function pathOf({ dataDir, segmentBytes }: Wal, timeline: Term, number: bigint): string {
  return join(dataDir, "pg_wal", segmentName({ timeline, number }, segmentBytes));
}
