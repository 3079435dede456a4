import { expect, test } from "vitest";
import type { Ruleset } from "../../../../../src/core/ruleset/ruleset.js";
import { type Standby, testNodes } from "../../../../../src/features/backup/decide/test_nodes.js";
import { member } from "../../../core/rulesets.js";

/** A higher digit means more free space. */
function standby(node: string): Standby {
  return {
    node,
    voter: true,
    room: { freeBytes: Number(node.at(-1)), lacking: false },
    ...(node === "w9" ? { witness: { from: null } } : {}),
  };
}

test.for([
  ["n1 n2 n3", "n2 n3 observer1", "observer1 n3 n2"],
  ["n1 n2 n3", "n2 observer1", "observer1"],
  ["n1 n2 n3", "", ""],
  ["n1 n2 n3 n4 n5", "n2 n3 n4", "n4 n3 n2"],
  ["n1 n2 w9", "n2 w9", "n2"],
  ["n1 n2 w9", "n2", ""],
  ["n1 n2 w9", "w9", ""],
  ["n1 n2", "n2", "n2"],
  ["n1", "", "n1"],
] as const)(
  "with the members [%s] and [%s] streaming from n1, a test may run on [%s]",
  ([ids, streaming, expected]) => {
    const members = ids
      .split(" ")
      .map((id) => (id === "w9" ? { ...member(id, false), witness: true as const } : member(id)));
    const ruleset: Ruleset = { policy: { at_least: Math.floor(members.length / 2) + 1 }, members };
    const nodes = testNodes("n1", [ruleset], streaming.split(" ").filter(Boolean).map(standby));
    expect(nodes.flatMap(({ id, obstacle }) => (obstacle === null ? id : [])).join(" ")).toBe(expected);
  },
);
