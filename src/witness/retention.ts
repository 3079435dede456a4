/** WAL retention on a witness, which keeps what the data node that is furthest behind still needs. */

import { statfs } from "node:fs/promises";
import type { Lsn } from "../core/log/lsn.js";
import { formatMegabytes } from "../platform/format.js";
import { inSteps } from "../postgres/watch/room_left.js";
import type { WitnessOptions } from "./options.js";
import type { WalLog } from "./wal_log.js";

const LOOK_EVERY_MS = 2_000;
/** With less free space than this, WAL beyond `rejoin.keep_wal` is removed even if a node still needs it. */
const AMPLE_BYTES = 2 ** 30;
/**
 * With free space for fewer segments than this, the oldest WAL is removed regardless of nodes that are down: commits
 * may depend on this witness in the meantime.
 */
const ROOM_SEGMENTS = 8n;
/** A former leader may have to rewind before it follows, and the last segments are read again after a crash. */
const MARGIN_SEGMENTS = 4;

type Given = "dir" | "lowestCopy" | "streamingCopies" | "keepBytes" | "holdRoom" | "report" | "troubles" | "warn";

export interface RetentionOptions extends Pick<WitnessOptions, Given> {
  /** Returns the free bytes on the disk of the WAL. */
  readonly free?: () => Promise<number>;
}

export class Retention {
  private lookedMs = Number.NEGATIVE_INFINITY;
  private toldBytes = -1;

  constructor(private readonly options: RetentionOptions) {}

  /**
   * Never rejects.
   * @param grows whether a leader is sending WAL. If not, the leader may be lost, and this WAL may be the only copy of
   * acknowledged commits.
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
      // Keep the WAL that a streaming node needs even if this witness then has to stop: commits wait for that node
      // instead.
      const helped = this.options.streamingCopies().filter((lsn) => lsn >= log.from);
      const last = helped.reduce(least, end) - margin;
      if (grows && (await free()) < AMPLE_BYTES) await log.forget(least(end - BigInt(this.options.keepBytes), last));
      const segment = BigInt(log.segmentBytes);
      const lacking = ROOM_SEGMENTS - BigInt(await free()) / segment;
      if (grows && lacking > 0n) await log.forget(least(log.from + lacking * segment, last));
      this.tell(await free());
      if (lacking <= 0n) await this.options.holdRoom();
    } catch (error) {
      this.options.warn("could not remove old WAL on the witness", error);
    }
  }

  private tell(free: number): void {
    const freeBytes = inSteps(free);
    // A witness is never a candidate, so elections ignore its disk space.
    if (freeBytes !== this.toldBytes) this.options.report({ kind: "room_seen", room: { freeBytes, lacking: false } });
    this.toldBytes = freeBytes;
    const isShort = free < AMPLE_BYTES;
    const text =
      `only ${formatMegabytes(free)} free on the disk of ${this.options.dir}: the witness is removing its oldest ` +
      "WAL, so a node that is down may be unable to take over";
    const next = "free space on that disk without deleting any of the witness's files";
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
