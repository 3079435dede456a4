import { describe, expect, test } from "vitest";
import { StandbySnapshot } from "../../../src/postgres/data_directory/standby_snapshot.js";

function running(overflowed: boolean, nextXid: number, oldestXid: number, count = 1) {
  const data = Buffer.alloc(24);
  data.writeInt32LE(count, 0);
  data.writeUInt8(Number(overflowed), 8);
  data.writeUInt32LE(nextXid, 12);
  data.writeUInt32LE(oldestXid, 16);
  return { rmgr: 8, info: 0x10, data };
}

const SHUTDOWN_CHECKPOINT = { rmgr: 0, info: 0x00, data: null };
const ONLINE_CHECKPOINT = { rmgr: 0, info: 0x10, data: null };
const OVERFLOWED = running(true, 100, 10);

describe("StandbySnapshot", () => {
  test.for([
    ["no list of transactions", [ONLINE_CHECKPOINT], "initialized"],
    ["only overflowed lists", [OVERFLOWED, ONLINE_CHECKPOINT, running(true, 200, 100)], "pending"],
    ["a complete list before an overflowed one", [running(false, 9, 9), OVERFLOWED], "ready"],
    ["a complete list after an overflowed one", [OVERFLOWED, running(false, 200, 10)], "ready"],
    ["a shutdown checkpoint", [OVERFLOWED, SHUTDOWN_CHECKPOINT], "ready"],
    ["the end of all transactions in the first list", [OVERFLOWED, running(true, 200, 101)], "ready"],
    ["the same across a wraparound", [running(true, 2 ** 32 - 5, 2 ** 32 - 99), running(true, 200, 7)], "ready"],
    [
      "a transaction that spans a wraparound",
      [running(true, 7, 2 ** 32 - 99), running(true, 9, 2 ** 32 - 99)],
      "pending",
    ],
  ] as const)("after %s", ([, records, state]) => {
    const snapshot = new StandbySnapshot();
    for (const record of records) snapshot.replay(record);
    expect(snapshot.state).toBe(state);
  });
});
