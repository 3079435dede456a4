import type { Term } from "../../core/wal/position.js";

/** The name of a complete segment in pg_wal. */
const SEGMENT = /^([0-9A-F]{8})([0-9A-F]{8})([0-9A-F]{8})$/;

export interface Segment {
  readonly timeline: Term;
  /** Counted from LSN 0. */
  readonly number: bigint;
}

/** PostgreSQL splits the segment number into two halves at 4 GB boundaries. */
export function segmentName({ timeline, number }: Segment, segmentBytes: bigint): string {
  const perFile = 0x1_0000_0000n / segmentBytes;
  return `${hex(timeline)}${hex(number / perFile)}${hex(number % perFile)}`;
}

/** Returns null if the name is not that of a complete segment. */
export function parseSegmentName(name: string, segmentBytes: bigint): Segment | null {
  const [, timeline = "", high = "", low = ""] = SEGMENT.exec(name) ?? [];
  if (timeline === "") return null;
  const perFile = 0x1_0000_0000n / segmentBytes;
  return { timeline: BigInt(`0x${timeline}`), number: BigInt(`0x${high}`) * perFile + BigInt(`0x${low}`) };
}

export function hex(value: bigint): string {
  return value.toString(16).toUpperCase().padStart(8, "0");
}
