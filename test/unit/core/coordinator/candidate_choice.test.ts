/** @module-tag wording */
import { expect, test } from "vitest";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

/** Returns the reason that the coordinator gave for choosing the current leader. */
function choiceReason(...commands: string[]): string | undefined {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run(["cluster n1 n2 n3", "start n1 n2 n3", "advance 4000", ...commands].join("\n"));
  const leader = script.leaderNow();
  return leader === null ? undefined : world.machine(leader).loop?.state.volatile.leading?.request.chosen;
}

test("chooses the bootstrap node by name", () => {
  expect(choiceReason()).toBe("all nodes are empty, and its name sorts first");
});

test("breaks a tie between equal positions by priority, then by name", () => {
  expect(choiceReason("crash n1", "advance 9000")).toMatch(
    /^it has the newest WAL position \(2:0\/\w+\), tied with n3, and its name sorts first$/,
  );
  expect(choiceReason("ruleset n1 c1 n3^5", "crash n1", "advance 9000")).toMatch(
    /tied with n2, and it has the highest priority \(5\)$/,
  );
});

test("prefers the highest position, unless an operator named the candidate", () => {
  const lagging = ["hold wal n1->n2", "write n1 x", "advance 1000", "crash n1", "release", "advance 9000"];
  expect(choiceReason(...lagging)).toMatch(/newest WAL position .*, which no other eligible node has reached$/);
  expect(choiceReason("switchover n1 c1 to n3", "advance 5000")).toBe("an operator requested this node");
});
