import { EventEmitter } from "node:events";
import type { Client } from "pg";
import { describe, expect, test } from "vitest";
import { Durability } from "../../../../../src/features/feed/service/durability.js";

/** A session on the leader whose commits return when the test calls `returns`. */
class FakeSession extends EventEmitter {
  readonly #open: ((rows: readonly object[]) => void)[] = [];
  proofs = 0;

  query(): Promise<{ rows: readonly object[] }> {
    this.proofs += 1;
    return new Promise((resolve) => this.#open.push((rows) => resolve({ rows })));
  }

  async returns(lsn: string, names = 'ANY 1 ("n2@7")'): Promise<void> {
    // The statement starts a few event loop iterations after it is requested.
    await new Promise((resolve) => setImmediate(resolve));
    this.#open.shift()?.([{ lsn, names }]);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function setUp() {
  const session = new FakeSession();
  const durability = new Durability(session as unknown as Client);
  const settled: string[] = [];
  const wait = (lsn: bigint) =>
    void durability.waitFor(lsn).then(
      () => settled.push(`${lsn} is durable`),
      (error: Error) => settled.push(error.message),
    );
  return { session, durability, settled, wait };
}

describe("a transaction is delivered after a later commit has been acknowledged", () => {
  test("one commit covers all earlier transactions", async () => {
    const { session, settled, wait } = setUp();
    for (const lsn of [0x10n, 0x20n, 0x30n]) wait(lsn);
    expect(settled).toEqual([]);
    await session.returns("0/30");
    // The record starts at 0/30, so the quorum is only known to have the WAL before it.
    expect(settled).toEqual(["16 is durable", "32 is durable"]);
    await session.returns("0/40");
    expect(settled).toEqual(["16 is durable", "32 is durable", "48 is durable"]);
    wait(0x3fn);
    await session.returns("0/99");
    expect([settled.at(-1), session.proofs]).toEqual(["63 is durable", 2]);
  });

  test("a cancelled synchronous replication wait does not confirm durability", async () => {
    const { session, settled, wait } = setUp();
    wait(0x10n);
    await new Promise((resolve) => setImmediate(resolve));
    session.emit("notice", { message: "canceling wait for synchronous replication due to user request" });
    await session.returns("0/20");
    expect(settled).toEqual([]);
    await expect.poll(() => session.proofs).toBe(2);
    await session.returns("0/30");
    expect(settled).toEqual(["16 is durable"]);
  });

  test("a transaction ID wraparound warning does not stop the stream", async () => {
    const { session, settled, wait } = setUp();
    wait(0x10n);
    await new Promise((resolve) => setImmediate(resolve));
    const message = 'database "shop" must be vacuumed within 39000000 transactions';
    session.emit("notice", { message, routine: "GetNewTransactionId" });
    await session.returns("0/20");
    expect(settled).toEqual(["16 is durable"]);
  });

  test("any other warning that recurs on every commit is reported instead of retried forever", async () => {
    const { session, settled, wait } = setUp();
    wait(0x10n);
    for (let proofs = 1; settled.length === 0; proofs++) {
      await expect.poll(() => session.proofs, { interval: 5 }).toBe(proofs);
      session.emit("notice", { message: "an extension is old" });
      await session.returns("0/20");
    }
    expect(settled).toEqual([expect.stringContaining("an extension is old")]);
  });

  test("a server without synchronous standbys is rejected", async () => {
    const { session, settled, wait } = setUp();
    wait(0x10n);
    await session.returns("0/20", "");
    expect(settled).toEqual([expect.stringContaining("synchronous_standby_names")]);
  });
});
