import { PassThrough } from "node:stream";
import { afterEach, describe, expect, test, vi } from "vitest";
import { Watchers } from "../../../src/grpc/watchers.js";
import { WIRE_LIMITS } from "../../../src/grpc/wire/limits.js";

let watchers: Watchers;
afterEach(() => watchers.close());

/** Subscribes as a node, and returns whether the stream was accepted and is still open. */
function watch(node: string, incarnation: string) {
  const stream = new PassThrough();
  const taken = watchers.add({ node, incarnation }, stream as unknown as Parameters<Watchers["add"]>[1]);
  return { taken, open: () => !stream.writableEnded };
}

describe("watcher limit", () => {
  test("a node that keeps changing its incarnation replaces only its own streams", () => {
    watchers = new Watchers(60_000);
    const other = watch("n2", "a");
    const greedy = Array.from({ length: 2 * WIRE_LIMITS.watchers }, (_, i) => watch("n3", `i${i}`));
    expect(greedy.filter(({ open }) => open())).toEqual(greedy.slice(-2));
    expect([other.taken, other.open(), watch("n4", "a").taken]).toEqual([true, true, true]);
    expect(watchers.size).toBe(4);
  });

  test("a new stream of the same incarnation replaces the old one, and new nodes are rejected at the limit", () => {
    watchers = new Watchers(60_000);
    const [old, renewed] = [watch("n0", "a"), watch("n0", "a")];
    expect([old.open(), renewed.open()]).toEqual([false, true]);
    for (let i = 1; i < WIRE_LIMITS.watchers; i++) expect(watch(`n${i}`, "a").taken).toBe(true);
    expect(watch("late", "a").taken).toBe(false);
    expect(watch("n1", "a").taken).toBe(true);
  });
});

describe("a status update for one node", () => {
  test("is sent only to that node, and every node still receives heartbeats", () => {
    vi.useFakeTimers();
    try {
      watchers = new Watchers(500);
      const received: Record<string, string[]> = { n1: [], n3: [] };
      for (const [node, messages] of Object.entries(received)) {
        const write = (bytes: Buffer, written: () => void) => {
          messages.push(bytes.toString());
          written();
        };
        const stream = { on: () => undefined, end: () => undefined, write };
        watchers.add({ node, incarnation: "a" }, stream as unknown as Parameters<Watchers["add"]>[1]);
      }
      watchers.publish(Buffer.from("all"));
      for (const message of ["a", "b", "c"]) {
        vi.advanceTimersByTime(300);
        watchers.publish(Buffer.from(message), "n1");
      }
      vi.advanceTimersByTime(500);
      expect(received.n1).toEqual(["all", "a", "b", "c", "c"]);
      expect(received.n3).toEqual(["all", "all", "all"]);
    } finally {
      vi.useRealTimers();
    }
  });
});

describe("a node whose data_dir was copied", () => {
  test("is reported after both sidecars have watched for a while, and both streams stay open", () => {
    vi.useFakeTimers();
    try {
      const reported: unknown[] = [];
      watchers = new Watchers(500, { onDuplicates: (nodes) => reported.push(nodes) });
      const from = (address: string) => {
        const stream = new PassThrough();
        watchers.add({ node: "n2", incarnation: "a" }, stream as unknown as Parameters<Watchers["add"]>[1], address);
        return stream;
      };
      const [old, now] = [from("old:7432"), from("new:7432")];
      vi.advanceTimersByTime(19_000);
      expect([reported, old.writableEnded, now.writableEnded]).toEqual([[], false, false]);
      vi.advanceTimersByTime(10_000);
      old.emit("cancelled");
      expect(reported).toEqual([[{ node: "n2", addresses: ["new:7432", "old:7432"] }], []]);
    } finally {
      vi.useRealTimers();
    }
  });
});
