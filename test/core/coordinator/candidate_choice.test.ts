/** @module-tag wording */
import { expect, test } from "vitest";
import { Script } from "../../datadriven/script.js";
import { World } from "../../datadriven/world.js";

/** Returns the reason that the coordinator gave for choosing the current leader. */
function choiceReason(...commands: string[]): string | undefined {
  const world = new World();
  const script = new Script(world);
  script.run(["cluster n1 n2 n3", "start n1 n2 n3", "advance 4000", ...commands].join("\n"));
  const leader = script.leaderNow();
  return leader === null ? undefined : world.machine(leader).loop?.state.volatile.leading?.request.chosen;
}

test("chooses the bootstrap node by name", () => {
  expect(choiceReason()).toBe("all logs are empty, and it comes first by name");
});

test("breaks a tie between equal positions by priority, then by name", () => {
  expect(choiceReason("crash n1", "advance 9000")).toMatch(
    /^its log \(2:0\/\w+\) is the newest, as that of n3 is, and it comes first by name$/,
  );
  expect(choiceReason("rules n1 c1 n3^5", "crash n1", "advance 9000")).toMatch(
    /as that of n2 is, and its priority 5 is the highest$/,
  );
});

test("prefers the highest position, unless an operator named the candidate", () => {
  const lagging = ["hold wal n1->n2", "write n1 x", "advance 1000", "crash n1", "release", "advance 9000"];
  expect(choiceReason(...lagging)).toMatch(/is the newest, and no other node that may lead has all of it$/);
  expect(choiceReason("switchover n1 c1 to n3", "advance 5000")).toBe("an operator named it");
});
