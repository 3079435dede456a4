import { describe, expect, test } from "vitest";
import type { Message } from "../../src/feed/pgoutput.js";
import { Shown } from "../../src/feed/shown.js";

const begin = (lsn: bigint): Message => ({ kind: "begin", lsn, committedAt: new Date(Number(lsn)) });
const table = { schema: "public", name: "t", columns: [] };
const change: Message = { kind: "insert", table, row: {} };
const commit: Message = { kind: "commit" };

const transaction = (lsn: bigint, changes: number) => [begin(lsn), ...Array<Message>(changes).fill(change), commit];

/** Returns how many of `messages` are delivered. */
function handedOut(shown: Shown, messages: readonly Message[]): number {
  return messages.filter((message) => shown.isNew(message)).length;
}

describe("delivery tracking", () => {
  test("a transaction is delivered once even if the next leader resends it", () => {
    const shown = new Shown(0n);
    expect(handedOut(shown, [...transaction(10n, 2), ...transaction(20n, 1)])).toBe(7);
    shown.beginAgain();
    expect(handedOut(shown, [...transaction(10n, 2), ...transaction(20n, 1), ...transaction(30n, 1)])).toBe(3);
  });

  test("delivery resumes inside a transaction after any number of reconnects", () => {
    const shown = new Shown(0n);
    const messages = transaction(10n, 5);
    expect(handedOut(shown, messages.slice(0, 3))).toBe(3);
    shown.beginAgain();
    expect(handedOut(shown, messages.slice(0, 2))).toBe(0);
    shown.beginAgain();
    expect(handedOut(shown, messages)).toBe(4);
    expect(shown.isWhole).toBe(true);
  });

  test("a partial transaction is never continued by another one, which would leave a gap", () => {
    const shown = new Shown(0n);
    handedOut(shown, transaction(10n, 5).slice(0, 3));
    shown.beginAgain();
    expect(() => shown.isNew(begin(20n))).toThrow(expect.objectContaining({ code: "place_lost" }));
  });

  test("transactions up to the consumer's start LSN are skipped", () => {
    expect(handedOut(new Shown(20n), [...transaction(20n, 1), ...transaction(21n, 1)])).toBe(3);
  });

  test("the confirmed LSN advances only over transactions that were read and acknowledged", () => {
    const shown = new Shown(0n);
    handedOut(shown, [...transaction(10n, 1), ...transaction(20n, 1), begin(30n)]);
    expect(shown.oldestMs).toBe(10);
    expect(shown.acknowledged(10n)).toBe(10n);
    expect([shown.oldestMs, shown.allAcknowledged]).toEqual([20, false]);
    // The commit of transaction 30 has not been read yet.
    expect(shown.acknowledged(30n)).toBe(20n);
    handedOut(shown, [commit]);
    expect(shown.acknowledged(30n)).toBe(30n);
    expect([shown.oldestMs, shown.allAcknowledged]).toEqual([null, true]);
  });
});
