/** Finds the gaps in the WAL archive along a history: design/backups.md#scheduled-backups */

import { setImmediate as nextTurn } from "node:timers/promises";
import type { History } from "../../core/wal/history.js";
import { type Lsn, minLsn } from "../../core/wal/lsn.js";
import { segmentName } from "../data_directory/segment_name.js";
import { segmentTimeline } from "../data_directory/wal_scan.js";
import type { ReadOnlyRepository } from "./repository.js";

/** Each check lists this many directories with a gap again, and this many others in rotation. */
const RELISTED = 2;
/** The sidecar's event loop runs between two batches of names. */
const BATCH = 5000;
const DIRECTORY_BYTES = 2n ** 32n;

/** Consecutive segments that the archive lacks. */
export interface Gap {
  readonly from: Lsn;
  readonly to: Lsn;
  readonly firstSegment: string;
  readonly lastSegment: string;
}

export interface WalSpan {
  readonly history: History;
  readonly segmentBytes: bigint;
  readonly from: Lsn;
  readonly to: Lsn;
}

/** The segments whose names share the first 16 digits. Bit N of a set stands for segment number `base + N`. */
interface Directory {
  readonly prefix: string;
  readonly base: bigint;
  readonly needed: bigint;
}

export class ArchiveContinuity {
  private listed = new Map<string, { readonly needed: bigint; readonly present: bigint }>();
  private turn = 0;

  constructor(private readonly repository: Pick<ReadOnlyRepository, "segments">) {}

  /** Lists the directories that have grown since the last call, and a fixed number of others. Oldest gap first. */
  async findGaps(span: WalSpan, signal: AbortSignal): Promise<Gap[]> {
    const all = directoriesOf(span);
    const { listed } = this;
    const grown = all.filter(({ prefix, needed }) => (needed & ~(listed.get(prefix)?.needed ?? 0n)) !== 0n);
    // A former leader may still fill a gap, and anyone may remove a segment.
    const incomplete = all.filter((directory) => this.missingIn(directory) !== 0n).slice(-RELISTED);
    const rotated = Array.from({ length: RELISTED }, () => all[this.turn++ % all.length] ?? []).flat();
    const found = new Map([...grown, ...incomplete, ...rotated].map(({ prefix }) => [prefix, 0n]));
    for (const [index, name] of (await this.repository.segments(signal, [...found.keys()])).entries()) {
      if (index % BATCH === BATCH - 1) await nextTurn();
      const prefix = name.slice(0, 16);
      found.set(prefix, (found.get(prefix) ?? 0n) | (1n << BigInt(`0x${name.slice(-3)}`)));
    }
    const presentIn = (prefix: string) => found.get(prefix) ?? listed.get(prefix)?.present ?? 0n;
    this.listed = new Map(all.map(({ prefix, needed }) => [prefix, { needed, present: presentIn(prefix) }]));
    return this.gapsIn(all, span);
  }

  private missingIn({ prefix, needed }: Directory): bigint {
    return needed & ~(this.listed.get(prefix)?.present ?? 0n);
  }

  private gapsIn(directories: readonly Directory[], span: WalSpan): Gap[] {
    const runs: { readonly first: bigint; end: bigint }[] = [];
    for (const directory of directories) {
      const bits = this.missingIn(directory).toString(2);
      for (const { index, 0: run } of [...bits.matchAll(/1+/g)].reverse()) {
        const end = directory.base + BigInt(bits.length - index);
        const [first, previous] = [end - BigInt(run.length), runs.at(-1)];
        if (previous?.end === first) previous.end = end;
        else runs.push({ first, end });
      }
    }
    return runs.map(({ first, end }) => ({
      from: first * span.segmentBytes,
      to: end * span.segmentBytes,
      firstSegment: nameOf(first, span),
      lastSegment: nameOf(end - 1n, span),
    }));
  }
}

function nameOf(number: bigint, { history, segmentBytes }: WalSpan): string {
  return segmentName({ timeline: segmentTimeline(history, number, segmentBytes), number }, segmentBytes);
}

function directoriesOf(span: WalSpan): Directory[] {
  const { history, segmentBytes, from, to } = span;
  const [capacity, last] = [DIRECTORY_BYTES / segmentBytes, (to - 1n) / segmentBytes];
  const branches = history.ancestors.map(({ end }) => end / segmentBytes);
  const directories: Directory[] = [];
  for (let number = from / segmentBytes; number <= last;) {
    const base = number - (number % capacity);
    const end = minLsn(minLsn(base + capacity, last + 1n), branches.find((each) => each > number) ?? last + 1n);
    const needed = (1n << (end - base)) - (1n << (number - base));
    directories.push({ prefix: nameOf(number, span).slice(0, 16), base, needed });
    number = end;
  }
  return directories;
}
