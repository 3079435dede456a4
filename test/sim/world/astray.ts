import type { Postgres } from "./postgres.js";
import type { Branch, Tip } from "./wal.js";
import { holds, lsnOf, sameTip, towards } from "./wal.js";

/** WAL goes over the wire, and to disk, in whole pages. Those of Postgres are larger, and so are its records. */
const PAGE_BYTES = 16;
const SEGMENT_BYTES = 128;

/** What is there of the record behind the last whole one. */
interface Part {
  /** The last whole record. The part is there as long as the log ends with it. */
  readonly behind: Tip;
  readonly of: Tip;
  /** The end of its last page. */
  readonly end: number;
}

/** A timeline that Postgres has taken over, while its log ends before the first record. */
interface Empty {
  readonly behind: Tip;
  readonly branch: Branch;
}

/**
 * What a log has beyond its last whole record (docs/development/postgres.md#trap-26): a part of one more record, or a timeline without
 * any. A part that fills its segment keeps a walreceiver from streaming from a server without the whole record. An empty
 * timeline keeps any receiver from one that leads another, until Postgres starts again.
 */
export class Astray {
  private part: Part | null = null;
  private empty: Empty | null = null;

  constructor(private readonly postgres: Postgres) {}

  /** The log ends within the record that follows in the other one. */
  tear(behind: Tip | null, log: Tip | null): void {
    if (behind === null || log === null || sameTip(behind, log) || !holds(log, behind)) return;
    const of = towards(behind, log, 1);
    const end = (Math.ceil(lsnOf(of) / PAGE_BYTES) - 1) * PAGE_BYTES;
    if (end <= lsnOf(behind)) return;
    this.part = { behind, of, end };
    const { world } = this.postgres.machine;
    if (of.branch !== behind.branch) world.mark("part_begins_a_timeline");
    if (!isLong(this.part)) return world.mark("part_ends_with_a_page");
    world.mark(end % SEGMENT_BYTES === 0 ? "part_ends_with_a_segment" : "part_in_two_segments");
  }

  /** It has connected: the history of a primary's timeline comes first. A standby sends parts of records as well. */
  connected(source: Postgres): void {
    const { pending } = this.postgres;
    if (pending === null) return;
    const branch = source.primary === null ? undefined : source.pending?.branch;
    if (branch !== undefined && !isOn(pending, branch)) this.empty = { behind: pending, branch };
    const { part } = source.astray;
    if (source.primary === null && part !== null && sameTip(pending, part.behind)) this.part = part;
  }

  /** Postgres starts. What it has of a record is on disk; a timeline without a record is forgotten. */
  started(): void {
    this.empty = null;
  }

  cut(): void {
    this.part = null;
  }

  /** What a standstill reports of it. */
  get told(): { readonly partialRecord?: true; readonly emptyTimelines?: readonly bigint[] } {
    const empty = this.emptyNow();
    return {
      ...(this.partNow() === null ? {} : { partialRecord: true as const }),
      ...(empty === null ? {} : { emptyTimelines: [empty.branch.timeline] }),
    };
  }

  /** A part of any length, which it would send on to its own standbys. */
  get receivedMore(): { readonly receivedMore?: true } {
    return this.part !== null && sameTip(this.postgres.flushed, this.part.behind) ? { receivedMore: true } : {};
  }

  get isHere(): boolean {
    return this.partNow() !== null || this.emptyNow() !== null;
  }

  /** Whether it asks this server for WAL that is not there, and will never be. */
  keepsFrom(source: Postgres): boolean {
    const [part, empty] = [this.postgres.replication.isInterim ? null : this.partNow(), this.emptyNow()];
    return (
      (part !== null && !holds(source.flushed, part.of)) || (empty !== null && !isOn(source.pending, empty.branch))
    );
  }

  /** A part that fills its segment: a shorter one does no harm. */
  private partNow(): Part | null {
    const { part, postgres } = this;
    return part !== null && sameTip(postgres.flushed, part.behind) && isLong(part) ? part : null;
  }

  private emptyNow(): Empty | null {
    const { empty, postgres } = this;
    return empty !== null && sameTip(postgres.flushed, empty.behind) ? empty : null;
  }
}

function isLong({ behind, end }: Part): boolean {
  return Math.floor(end / SEGMENT_BYTES) > Math.floor(lsnOf(behind) / SEGMENT_BYTES);
}

/** Whether the log has reached the timeline, even without a record of it. */
function isOn(log: Tip | null, branch: Branch): boolean {
  for (let at = log; at !== null; at = at.branch.parent) if (at.branch === branch) return true;
  return false;
}
