import { expect, test } from "vitest";
import {
  bestFirst,
  type ReadTransactions,
  summarize,
  walProblems,
} from "../../../../../../src/features/quorum_loss/command/lost/merge.js";
import type { LostTransaction, SavedReport } from "../../../../../../src/features/quorum_loss/schema/lost.js";

function report(node: string, timeline: number, end: string, more: Partial<SavedReport> = {}): SavedReport {
  const saved = { saved_at: "", directory: "", transactions: 0, has_catalog: true, problems: [], wal_from: "0/0" };
  const positions = { branch: { timeline: 4, lsn: "0/1" }, end: { timeline, lsn: end } };
  return { format: 1, node, incarnation: node, removed_in_term: 5, ...saved, ...positions, ...more };
}

/** One insert, whose transaction ID equals its LSN. */
function commit(xid: number, second = xid): LostTransaction {
  const table = { table: "public.t", oid: 1, partition_of: null, inserts: 1, updates: 0, deletes: 0, truncates: 0 };
  const at = { committed_at: `2026-01-01T00:00:0${second}.000000Z`, timeline: 4, lsn: `0/${xid}` };
  return { xid, ...at, database: "d", database_oid: 1, ddl: false, partial: false, tables: [{ ...table, ddl: false }] };
}

test("counts a shared transaction once, and the transactions of each branch", async () => {
  const [behind, old, elected] = [report("a1", 4, "0/3"), report("a2", 4, "0/9"), report("a3", 5, "0/5")];
  const lists = new Map([
    [behind, [commit(2)]],
    [old, [commit(2), commit(3), commit(4), commit(6)]],
    [elected, [commit(2), commit(3), commit(4, 8)]],
  ]);
  const read: ReadTransactions = async function* (each) {
    yield* lists.get(each) ?? [];
    return undefined;
  };
  const { summary, ranges } = await summarize(bestFirst([behind, old, elected]), read);
  expect(summary).toMatchObject({ transactions: 5, tables: [{ inserts: 5 }], last_commit: commit(4, 8).committed_at });
  expect([behind, old, elected].map((each) => ranges.get(each))).toEqual([undefined, [[4n, 6n]], [[2n, 4n]]]);
});

test("reports recycled WAL unless another node has that range", () => {
  const recycled = report("a1", 4, "0/9", { wal_from: "0/5", problems: [{ code: "wal_recycled", text: "" }] });
  expect(walProblems([recycled, report("a2", 4, "0/4")])).toMatchObject([{ node: "a1", code: "wal_recycled" }]);
  expect(walProblems([recycled, report("a2", 4, "0/6")])).toEqual([]);
});
