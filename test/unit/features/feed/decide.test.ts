import { describe, expect, test } from "vitest";
import { DeliveryTracker } from "../../../../src/features/feed/decide.js";
import type { Message } from "../../../../src/features/feed/service/pgoutput.js";

const begin = (lsn: bigint): Message => ({ kind: "begin", lsn, committedAt: new Date(Number(lsn)) });
const table = { schema: "public", name: "t", columns: [] };
const change: Message = { kind: "insert", table, row: {} };
const commit: Message = { kind: "commit" };

const transaction = (lsn: bigint, changes: number) => [begin(lsn), ...Array<Message>(changes).fill(change), commit];

/** Returns how many of `messages` are delivered. */
function countDelivered(tracker: DeliveryTracker, messages: readonly Message[]): number {
  return messages.filter((message) => tracker.isNew(message)).length;
}

describe("delivery tracking", () => {
  test("a transaction is delivered once even if the next leader resends it", () => {
    const tracker = new DeliveryTracker(0n);
    expect(countDelivered(tracker, [...transaction(10n, 2), ...transaction(20n, 1)])).toBe(7);
    tracker.onReconnect();
    expect(countDelivered(tracker, [...transaction(10n, 2), ...transaction(20n, 1), ...transaction(30n, 1)])).toBe(3);
  });

  test("delivery resumes inside a transaction after any number of reconnects", () => {
    const tracker = new DeliveryTracker(0n);
    const messages = transaction(10n, 5);
    expect(countDelivered(tracker, messages.slice(0, 3))).toBe(3);
    tracker.onReconnect();
    expect(countDelivered(tracker, messages.slice(0, 2))).toBe(0);
    tracker.onReconnect();
    expect(countDelivered(tracker, messages)).toBe(4);
    expect(tracker.isBetweenTransactions).toBe(true);
  });

  test("a partial transaction is never continued by another one, which would leave a gap", () => {
    const tracker = new DeliveryTracker(0n);
    countDelivered(tracker, transaction(10n, 5).slice(0, 3));
    tracker.onReconnect();
    expect(() => tracker.isNew(begin(20n))).toThrow(expect.objectContaining({ code: "place_lost" }));
  });

  test("transactions up to the consumer's start LSN are skipped", () => {
    expect(countDelivered(new DeliveryTracker(20n), [...transaction(20n, 1), ...transaction(21n, 1)])).toBe(3);
  });

  test("the confirmed LSN advances only over transactions that were read and acknowledged", () => {
    const tracker = new DeliveryTracker(0n);
    countDelivered(tracker, [...transaction(10n, 1), ...transaction(20n, 1), begin(30n)]);
    expect(tracker.oldestMs).toBe(10);
    expect(tracker.acknowledge(10n)).toBe(10n);
    expect([tracker.oldestMs, tracker.allAcknowledged]).toEqual([20, false]);
    // The commit of transaction 30 has not been read yet.
    expect(tracker.acknowledge(30n)).toBe(20n);
    countDelivered(tracker, [commit]);
    expect(tracker.acknowledge(30n)).toBe(30n);
    expect([tracker.oldestMs, tracker.allAcknowledged]).toEqual([null, true]);
  });
});
