import { describe, expect, test } from "vitest";
import type { Outcome } from "../../../src/local_cluster/ledger.js";
import { findLostRows, isClean, verifyRows } from "../../../src/local_cluster/verify.js";

function ledgerOf(numbers: Partial<Record<Outcome, readonly number[]>>) {
  return { get: (outcome: Outcome) => numbers[outcome] ?? [] };
}

describe("verification of the ledger", () => {
  test("passes if every node has all acknowledged rows, regardless of unknown outcomes", () => {
    const nodes = [
      { id: "n1", rows: [1, 2, 3] },
      { id: "n2", rows: [3, 2, 1] },
    ];
    const result = verifyRows(ledgerOf({ acked: [1, 2], unknown: [3, 4], refused: [5] }), nodes);
    expect(result).toEqual({
      lost: 0,
      duplicated: 0,
      phantom: 0,
      nodes: [
        { id: "n1", rows: 3 },
        { id: "n2", rows: 3 },
      ],
    });
    expect(isClean(result)).toBe(true);
  });

  test("a row that is missing on any node is lost, and counted once", () => {
    const nodes = [
      { id: "n1", rows: [1, 2] },
      { id: "n2", rows: [1] },
      { id: "n3", rows: [1] },
    ];
    expect(verifyRows(ledgerOf({ acked: [1, 2] }), nodes).lost).toBe(1);
    expect([...findLostRows([1, 2], nodes)]).toEqual([2]);
  });

  test("a row that exists twice is duplicated", () => {
    const result = verifyRows(ledgerOf({ acked: [1] }), [{ id: "n1", rows: [1, 1] }]);
    expect(result).toMatchObject({ lost: 0, duplicated: 1, phantom: 0 });
    expect(isClean(result)).toBe(false);
  });

  test("a refused row that exists is a phantom", () => {
    const result = verifyRows(ledgerOf({ refused: [7] }), [{ id: "n1", rows: [7] }]);
    expect(result).toMatchObject({ lost: 0, duplicated: 0, phantom: 1 });
    expect(isClean(result)).toBe(false);
  });

  test("fails if no node was read", () => {
    expect(isClean(verifyRows(ledgerOf({}), []))).toBe(false);
  });
});
