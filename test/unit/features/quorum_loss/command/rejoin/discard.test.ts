import { expect, it } from "vitest";
import { defersDiscard } from "../../../../../../src/features/quorum_loss/decide/rejoin.js";

const node = { id: "a1", witness: false };
const steps = ["renew", "discard", "join"] as const;
const incomplete = [
  { node: "a1", complete: false },
  { node: "a2", complete: true },
];

it("keeps the old data of a node that has not saved all its lost commits", () => {
  expect(defersDiscard({ node, steps }, incomplete)).toBe(true);
  expect(defersDiscard({ node, steps }, [])).toBe(true);
  expect(defersDiscard({ node, steps }, [{ node: "a1", complete: true }])).toBe(false);
  expect(defersDiscard({ node: { id: "w1", witness: true }, steps }, incomplete)).toBe(true);
});

it("deletes that data when the command is repeated, and the WAL of a witness at once", () => {
  expect(defersDiscard({ node, steps: ["discard", "join"] }, [])).toBe(false);
  expect(defersDiscard({ node: { id: "a1", witness: true }, steps }, incomplete)).toBe(false);
});
