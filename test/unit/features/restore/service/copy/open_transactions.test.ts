import { expect, test } from "vitest";
import { OpenTransactions } from "../../../../../../src/features/restore/service/copy/open_transactions.js";
import { RMGR } from "../../../../../../src/postgres/data_directory/record_formats.js";

const [INPLACE, DELETE, COMMIT] = [0x70, 0x10, 0x00];

/** The body of a record that changes a page of pg_database (access/xlogrecord.h). */
function heapBody(block: number, payload: "tuple" | "image" | "none", data: readonly number[]): Buffer {
  const header = { tuple: [0x20, 8, 0], image: [0x10, 0, 0, 8, 0, 0, 0, 0x02], none: [0, 0, 0] }[payload];
  return Buffer.concat([
    Buffer.from([0, ...header]),
    Buffer.from(Uint32Array.of(1664, 0, 1262, block).buffer),
    Buffer.from([255, data.length]),
    Buffer.alloc(payload === "none" ? 0 : 8),
    Buffer.from(data),
  ]);
}

test.each([
  { payload: "tuple", block: 0, row: 5, drop: 100n },
  { payload: "image", block: 0, row: 5, drop: 100n },
  { payload: "tuple", block: 1, row: 5, drop: undefined },
  { payload: "tuple", block: 0, row: 6, drop: undefined },
] as const)("DROP DATABASE begins at the in-place update of the row that it deletes: %o", (each) => {
  const open = new OpenTransactions(15);
  const record = (start: bigint, xid: number, info: number) => ({ start, end: start + 100n, xid, info, data: null });
  open.add({ ...record(100n, 0, INPLACE), rmgr: RMGR.heap }, heapBody(each.block, each.payload, [each.row, 0]));
  open.add({ ...record(200n, 750, DELETE), rmgr: RMGR.heap }, heapBody(0, "none", [0, 0, 0, 0, 5, 0, 0, 0]));
  open.add({ ...record(300n, 751, COMMIT), rmgr: RMGR.transaction, data: Buffer.alloc(8) }, null);
  expect(open.unavoidableDrop(0n)?.lsn).toBe(each.drop);
});
