import type { Postgres } from "./postgres.js";
import type { Branch, Tip } from "./wal.js";
import { holds, lsnOf, sameTip, towards } from "./wal.js";

/** WAL is sent and written in whole pages. Real pages and records are larger. */
const PAGE_BYTES = 16;
const SEGMENT_BYTES = 128;

/** A partial record after the last complete one. */
interface PartialRecord {
  /** The last complete record. The partial record exists only while the WAL ends here. */
  readonly behind: Tip;
  readonly of: Tip;
  /** The end of its last page. */
  readonly end: number;
}

/** A timeline that PostgreSQL has switched to without receiving any of its records. */
interface EmptyTimeline {
  readonly behind: Tip;
  readonly branch: Branch;
}

/**
 * Models what follows the last complete WAL record (design/postgres.md#trap-26): a partial record or an empty
 * timeline. A partial record that fills its segment prevents a walreceiver from streaming from a server without the
 * complete record. An empty timeline prevents any receiver from streaming from another timeline's leader until
 * PostgreSQL restarts.
 */
export class WalTail {
  private part: PartialRecord | null = null;
  private empty: EmptyTimeline | null = null;

  constructor(private readonly postgres: Postgres) {}

  /** Ends the WAL in the middle of the record that follows `behind` in `log`. */
  tear(behind: Tip | null, log: Tip | null): void {
    if (behind === null || log === null || sameTip(behind, log) || !holds(log, behind)) return;
    const of = towards(behind, log, 1);
    const end = (Math.ceil(lsnOf(of) / PAGE_BYTES) - 1) * PAGE_BYTES;
    if (end <= lsnOf(behind)) return;
    this.part = { behind, of, end };
    const { world } = this.postgres.machine;
    if (of.branch !== behind.branch) world.mark("part_begins_a_timeline");
    if (!fillsSegment(this.part)) return world.mark("part_ends_with_a_page");
    world.mark(end % SEGMENT_BYTES === 0 ? "part_ends_with_a_segment" : "part_in_two_segments");
  }

  /** On connection, a primary sends its timeline history first. A standby also forwards partial records. */
  connected(source: Postgres): void {
    const { pending } = this.postgres;
    if (pending === null) return;
    const branch = source.primary === null ? undefined : source.pending?.branch;
    if (branch !== undefined && !isOn(pending, branch)) this.empty = { behind: pending, branch };
    const { part } = source.walTail;
    if (source.primary === null && part !== null && sameTip(pending, part.behind)) this.part = part;
  }

  /** A restart keeps a partial record, which is on disk, and discards an empty timeline. */
  started(): void {
    this.empty = null;
  }

  cut(): void {
    this.part = null;
  }

  /** The fields reported when replication stops. */
  get reportFields(): { readonly partialRecord?: true; readonly emptyTimelines?: readonly bigint[] } {
    const empty = this.emptyNow();
    return {
      ...(this.partNow() === null ? {} : { partialRecord: true as const }),
      ...(empty === null ? {} : { emptyTimelines: [empty.branch.timeline] }),
    };
  }

  /** Reports a partial record of any length, which the server would forward to its own standbys. */
  get receivedMore(): { readonly receivedMore?: true } {
    return this.part !== null && sameTip(this.postgres.flushed, this.part.behind) ? { receivedMore: true } : {};
  }

  get isPresent(): boolean {
    return this.partNow() !== null || this.emptyNow() !== null;
  }

  /** Whether the receiver would request WAL that this source will never have. */
  blocksStreamingFrom(source: Postgres): boolean {
    const [part, empty] = [this.postgres.replication.isInterim ? null : this.partNow(), this.emptyNow()];
    return (
      (part !== null && !holds(source.flushed, part.of)) || (empty !== null && !isOn(source.pending, empty.branch))
    );
  }

  /** The partial record, if it fills its segment. A shorter one is harmless. */
  private partNow(): PartialRecord | null {
    const { part, postgres } = this;
    return part !== null && sameTip(postgres.flushed, part.behind) && fillsSegment(part) ? part : null;
  }

  private emptyNow(): EmptyTimeline | null {
    const { empty, postgres } = this;
    return empty !== null && sameTip(postgres.flushed, empty.behind) ? empty : null;
  }
}

function fillsSegment({ behind, end }: PartialRecord): boolean {
  return Math.floor(end / SEGMENT_BYTES) > Math.floor(lsnOf(behind) / SEGMENT_BYTES);
}

/** Whether the WAL has reached the timeline, even if it has no record on it. */
function isOn(log: Tip | null, branch: Branch): boolean {
  for (let at = log; at !== null; at = at.branch.parent) if (at.branch === branch) return true;
  return false;
}
