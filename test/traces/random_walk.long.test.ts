import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BROKEN } from "./invariants.js";
import { Script } from "./script.js";
import { WALK_SIZE } from "./walk_size.js";

/**
 * A random walk over script commands, smaller than a simulator run. After every command it checks for lost writes and
 * for two leaders in one term. At the end all faults are repaired, and a leader must be established.
 */
const id = fc.constantFrom("n1", "n2", "n3");
const link = fc.constantFrom("n1->n2", "n2->n1", "n1->n3", "n3->n1", "n2->n3", "n3->n2");
const kind = fc.constantFrom("recruit", "promote", "follow", "answer", "status", "wal");
const ms = fc.constantFrom(50, 300, 1000, 3500);

const command = fc.oneof(
  { weight: 6, arbitrary: ms.map((t) => `advance ${t}`) },
  { weight: 3, arbitrary: id.map((n) => `write ${n}`) },
  { weight: 2, arbitrary: id.map((n) => `toggle ${n}`) },
  { weight: 2, arbitrary: id.map((n) => `kill-postgres ${n}`) },
  {
    weight: 1,
    arbitrary: fc.tuple(id, fc.constantFrom("disk-hangs", "disk-works")).map(([n, verb]) => `${verb} ${n}`),
  },
  { weight: 2, arbitrary: link.map((l) => `cut ${l}`) },
  { weight: 1, arbitrary: fc.constant("heal") },
  { weight: 3, arbitrary: fc.tuple(kind, link).map(([k, l]) => `hold ${k} ${l}`) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(id, fc.constantFrom("revoke", "promote", "swap", "clone", "write_record", "follow"))
      .map(([n, action]) => `hold pg ${n} ${action}`),
  },
  { weight: 2, arbitrary: fc.constant("release") },
  { weight: 1, arbitrary: id.map((n) => `fail ${n}`) },
  { weight: 2, arbitrary: fc.nat(400).map((k) => `replay ${k}`) },
  // The sidecar crashes while PostgreSQL keeps running, possibly as a primary.
  { weight: 1, arbitrary: id.map((n) => `orphan ${n}`) },
  // Only this disk is ever lost, because losing more could lose acknowledged writes.
  { weight: 1, arbitrary: fc.constant("wipe n1") },
);

/**
 * Commands for walks with leases, with more timing faults and PostgreSQL crashes. They never delay fencing
 * indefinitely.
 */
const leaseCommand = fc.oneof(
  { weight: 20, arbitrary: command.filter((line) => !/pg n\d revoke/.test(line)) },
  { weight: 2, arbitrary: id.map((n) => `freeze ${n}`) },
  { weight: 3, arbitrary: id.map((n) => `thaw ${n}`) },
  { weight: 2, arbitrary: id.map((n) => `bury ${n}`) },
  { weight: 3, arbitrary: link.map((l) => `hold status ${l}`) },
);

const POLICIES = ["majority", "at_least 2", "at_least 3"];

/** Runs the commands, and returns the invariant violations and the whole trace. */
function walk(
  policy: string,
  commands: readonly string[],
): { violations: string[]; trace: string[]; hasLeader: boolean } {
  const script = new Script();
  const trace: string[] = [];
  const up = new Set(["n1", "n2", "n3"]);
  const run = (line: string) => {
    trace.push(`> ${line}`, ...script.run(line).split("\n"));
  };
  run(`cluster n1 n2 n3 ${policy}\nstart n1 n2 n3\nadvance 3000`);
  commands.forEach((line, i) => {
    const [verb, node = ""] = line.split(" ");
    if (verb === "orphan") {
      if (up.delete(node)) run(`sidecar-dies ${node}`);
    } else if (verb === "bury") {
      run(`kill-postgres ${node}\ngone ${node}`);
    } else if (verb === "wipe") {
      if (up.delete(node)) run(`crash ${node}`);
      run(line);
    } else if (verb === "toggle") {
      run(`${up.has(node) ? "crash" : "start"} ${node}`);
      if (!up.delete(node)) up.add(node);
    } else if (verb === "write") run(`${line} w${i}`);
    else if (verb !== "fail" || script.hasOperation(node)) run(line);
  });
  run("heal\nrelease");
  for (const node of ["n1", "n2", "n3"]) {
    if (!up.has(node)) run(`start ${node}`);
    run(`disk-works ${node}`);
    run(`thaw ${node}`);
  }
  run("advance 60000");
  run("show");
  const violations = trace.filter((line) => BROKEN.test(line));
  return { violations, trace, hasLeader: trace.slice(-4).some((line) => line.includes("(established)")) };
}

async function checkWalks(policies: readonly string[], commands: typeof command): Promise<void> {
  await fc.assert(
    fc.property(fc.constantFrom(...policies), fc.array(commands, { minLength: 5, maxLength: 40 }), (policy, lines) => {
      const { violations, trace, hasLeader } = walk(policy, lines);
      expect(violations, trace.join("\n")).toEqual([]);
      // This walk does not add a wiped node back as a member, so there may be no leader.
      if (!lines.includes("wipe n1")) expect(hasLeader, trace.join("\n")).toBe(true);
    }),
    WALK_SIZE,
  );
}

describe("a random walk over three nodes", () => {
  it("loses no acknowledged write, has one leader per term, and ends with a leader", () =>
    checkWalks(POLICIES, command));

  it("serves no stale read from an old leader with leases and quorum progress monitoring", () =>
    checkWalks(
      POLICIES.map((policy) => `${policy} leases progress`),
      leaseCommand,
    ));
});
