import { expect, test } from "vitest";
import { appendWal } from "../../../../src/postgres/clone/along_history.js";
import type { PgWalSink } from "../../../../src/postgres/wal_stream/pg_wal_sink.js";

const SECOND = '1\t0/4\tat restore point "a"\n';
const FIFTH = `${SECOND}\n2\t0/A\tno recovery target specified\n`;
const SIXTH = `${FIFTH}\n5\t0/10\tno recovery target specified\n`;
const ends = [
  [1n, 4n],
  [2n, 10n],
  [5n, 16n],
] as const;
const leader = {
  history: { timeline: 6n, ancestors: ends.map(([timeline, end]) => ({ timeline, end })) },
  historyFile: Buffer.from(SIXTH),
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
  await appendWal(sink, 0n, Buffer.from("0123456789abcdef"), leader);
  await appendWal(sink, 16n, Buffer.from("ghijklmnopqrstuv"), leader);
  expect(calls).toEqual(["1: 23", SECOND, "2: 456789", FIFTH, "5: abcdef", SIXTH, "6: ghijklmnopqrstuv"]);
});

test("stores nothing after WAL that has diverged", async () => {
  const { calls, sink } = recordingSink(2n, 11n);
  await expect(appendWal(sink, 0n, Buffer.alloc(16), leader)).rejects.toThrow();
  expect(calls).toEqual([]);
});
