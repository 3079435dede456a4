/** For initdb's default segment size of 16 MB. */
const SEGMENTS_PER_LOG = 256n;

interface Timeline {
  readonly id: number;
  readonly firstSegment: bigint;
}

/**
 * Returns the file that a restore uses for each segment from `first` to `last`: that of the newest timeline that has
 * it.
 * @param history the history file of the timeline of `last`, or "" for the first timeline.
 */
export function segmentsBetween(first: string, last: string, history: string): readonly string[] {
  const timelines = timelinesOf(history, Number.parseInt(last.slice(0, 8), 16));
  const names: string[] = [];
  for (let number = numberOf(first); number <= numberOf(last); number++) {
    const timeline = timelines.findLast(({ firstSegment }) => firstSegment <= number);
    names.push([timeline?.id ?? 1, number / SEGMENTS_PER_LOG, number % SEGMENTS_PER_LOG].map(hex).join(""));
  }
  return names;
}

/** Each line of a history file names a timeline and the LSN at which the next one branched off. */
function timelinesOf(history: string, id: number): readonly Timeline[] {
  const timelines: Timeline[] = [];
  let firstSegment = 0n;
  for (const [, parent = "", high = "", low = ""] of history.matchAll(/^(\d+)\s+([0-9A-F]+)\/([0-9A-F]+)/gm)) {
    timelines.push({ id: Number(parent), firstSegment });
    firstSegment = BigInt(`0x${high}`) * SEGMENTS_PER_LOG + (BigInt(`0x${low}`) >> 24n);
  }
  return [...timelines, { id, firstSegment }];
}

function numberOf(segment: string): bigint {
  return BigInt(`0x${segment.slice(8, 16)}`) * SEGMENTS_PER_LOG + BigInt(`0x${segment.slice(16)}`);
}

function hex(value: number | bigint): string {
  return value.toString(16).toUpperCase().padStart(8, "0");
}
