import { expect, test } from "vitest";
import { appendSegment } from "../../../src/postgres/clone/archived_wal.js";
import type { PgWalSink } from "../../../src/postgres/wal_stream/pg_wal_sink.js";

const SECOND = '1\t0/4\tat restore point "a"\n';
const FIFTH = `${SECOND}\n2\t0/A\tno recovery target specified\n`;
const SIXTH = `${FIFTH}\n5\t0/10\tno recovery target specified\n`;
const ends = [
  [1n, 4n],
  [2n, 10n],
  [5n, 16n],
] as const;
const leader = {
  systemIdentifier: 1n,
  history: { timeline: 6n, ancestors: ends.map(([timeline, end]) => ({ timeline, end })) },
  historyFile: Buffer.from(SIXTH),
  flushed: { timeline: 6n, lsn: 100n },
};

function recordingSink(timeline: bigint, flushedTo: bigint) {
  const calls: string[] = [];
  const sink = {
    timeline,
    flushedTo,
    append: async (to: bigint, chunks: readonly Buffer[]) => {
      calls.push(`${to}: ${Buffer.concat(chunks)}`);
      sink.flushedTo += BigInt(Buffer.concat(chunks).length);
    },
    branch: async (history: { timeline: bigint }, _: bigint, file: Buffer) => {
      calls.push(String(file));
      sink.timeline = history.timeline;
    },
  };
  return { calls, sink: sink as unknown as PgWalSink };
}

test("switches timelines within a segment and at its boundary, with the leader's own history files", async () => {
  const { calls, sink } = recordingSink(1n, 2n);
  for (const segment of ["0123456789abcdef", "ghijklmnopqrstuv"])
    await appendSegment(sink, Buffer.from(segment), leader);
  expect(calls).toEqual(["1: 23", SECOND, "2: 456789", FIFTH, "5: abcdef", SIXTH, "6: ghijklmnopqrstuv"]);
});

test("stores nothing after WAL that has diverged", async () => {
  const { calls, sink } = recordingSink(2n, 11n);
  await expect(appendSegment(sink, Buffer.alloc(16), leader)).rejects.toThrow();
  expect(calls).toEqual([]);
});
