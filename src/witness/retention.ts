/** How much of the log a witness keeps: what the data node that is furthest behind lacks. */

import { statfs } from "node:fs/promises";
import type { Lsn } from "../core/log/lsn.js";
import { formatMegabytes } from "../platform/format.js";
import { inSteps } from "../postgres/watch/room_left.js";
import type { WitnessOptions } from "./options.js";
import type { WalLog } from "./wal_log.js";

const LOOK_EVERY_MS = 2_000;
/** Below this, WAL that exceeds `rejoin.keep_wal` goes, even if a node lacks it. */
const AMPLE_BYTES = 2 ** 30;
/** Below so many segments the oldest WAL goes in any case: commits may need this witness while the node is away that lacks it. */
const ROOM_SEGMENTS = 8n;
/** A former leader may have to go back somewhat before it follows. And after a crash the end of the log is read again. */
const MARGIN_SEGMENTS = 4;

type Given = "dir" | "lowestCopy" | "streamingCopies" | "keepBytes" | "holdRoom" | "report" | "troubles" | "warn";

export interface RetentionOptions extends Pick<WitnessOptions, Given> {
  /** The bytes that are free on the disk of the log. */
  readonly free?: () => Promise<number>;
}

export class Retention {
  private lookedMs = Number.NEGATIVE_INFINITY;
  private toldBytes = -1;

  constructor(private readonly options: RetentionOptions) {}

  /**
   * Never rejects.
   * @param grows whether a leader sends WAL. Else it may be lost, and this log the only place of acknowledged commits.
   */
  async look(log: WalLog, grows: boolean): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_EVERY_MS) return;
    this.lookedMs = nowMs;
    const { free = () => freeAt(this.options.dir) } = this.options;
    try {
      const margin = BigInt(MARGIN_SEGMENTS * log.segmentBytes);
      const lowest = this.options.lowestCopy();
      const end = log.position?.lsn ?? log.from;
      if (lowest !== null) await log.forget(least(lowest, end) - margin);
      // What a node lacks that gets WAL stays, even if this witness has to stop: commits wait for that node then.
      const helped = this.options.streamingCopies().filter((lsn) => lsn >= log.from);
      const last = helped.reduce(least, end) - margin;
      if (grows && (await free()) < AMPLE_BYTES) await log.forget(least(end - BigInt(this.options.keepBytes), last));
      const segment = BigInt(log.segmentBytes);
      const lacking = ROOM_SEGMENTS - BigInt(await free()) / segment;
      if (grows && lacking > 0n) await log.forget(least(log.from + lacking * segment, last));
      this.tell(await free());
      if (lacking <= 0n) await this.options.holdRoom();
    } catch (error) {
      this.options.warn("the log of the witness cannot be shortened", error);
    }
  }

  private tell(free: number): void {
    const freeBytes = inSteps(free);
    // It never leads, so no election asks whether it has room.
    if (freeBytes !== this.toldBytes) this.options.report({ kind: "room_seen", room: { freeBytes, lacking: false } });
    this.toldBytes = freeBytes;
    const isShort = free < AMPLE_BYTES;
    const text = `the disk of ${this.options.dir} has ${formatMegabytes(free)} left: the witness gives up its oldest WAL, and a node that is away may be unable to take over`;
    const next = "make room there, but remove no file of the witness";
    this.options.troubles("witness_room", isShort ? [{ code: "witness_room", text, next }] : []);
  }
}

function least(a: Lsn, b: Lsn): Lsn {
  return a < b ? a : b;
}

async function freeAt(dir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dir);
  return bavail * bsize;
}
