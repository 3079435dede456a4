import { expect, it } from "vitest";
import { stepsOf } from "../../../../../../src/features/quorum_loss/decide/rejoin.js";

const spare = { id: "n4", observer: false };
const outside = { isRemoved: false, isMember: false };
const stopped = { reason: "followed_removed_node", old_data: [] };
const renewed = { reason: null, old_data: ["pgdata.force_removed.0123456789abcdef"] };

it("renews and adds a stopped spare node only if it is named", () => {
  expect(stepsOf(spare, stopped, outside, { nodes: ["n4"] })).toEqual(["renew", "join"]);
  expect(stepsOf(spare, stopped, outside, { nodes: [], discardOldData: true })).toEqual([]);
  expect(stepsOf({ ...spare, observer: true }, stopped, outside, { nodes: [] })).toEqual(["renew"]);
});

it("resumes the return of a spare node, but does not add a node whose old data is only to be deleted", () => {
  expect(stepsOf(spare, renewed, outside, { nodes: ["n4"] })).toEqual(["join"]);
  expect(stepsOf(spare, renewed, { ...outside, isMember: true }, { nodes: ["n4"] })).toEqual([]);
  expect(stepsOf(spare, renewed, outside, { nodes: ["n4"], discardOldData: true })).toEqual(["discard"]);
});
