import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BROKEN } from "./invariants.js";
import { Script } from "./script.js";
import { WALK_SIZE } from "./walk_size.js";

/**
 * A random walk that mixes ruleset changes with all other commands. Memberships and policies are asymmetric, the leader
 * may be a non-member, and disks are lost. After every command it checks for lost writes and for two leaders in one
 * term. An invariant violation in the core prints FATAL. At the end all faults are repaired, and a leader must be
 * established.
 */
const NODES = ["n1", "n2", "n3", "n4", "n5"] as const;
const id = fc.constantFrom(...NODES);
const link = fc.tuple(id, id).map(([a, b]) => `${a}->${b}`);
const ms = fc.constantFrom(30, 300, 1000, 3500, 7000);

const cohort = fc
  .uniqueArray(fc.tuple(id, fc.integer({ min: 0, max: 4 })), { minLength: 2, maxLength: 5, selector: ([n]) => n })
  .map((members) => `{${members.map(([n, bang], i) => (bang === 0 && i > 0 ? `${n}!` : `${n}+`)).join(" ")}}`);
const policy = fc.constantFrom("majority", "at_least 2", "at_least 3", "at_least 4");
const change = fc
  .tuple(fc.constantFrom("leader", "leader", "leader", "n1"), policy, cohort, fc.constantFrom(0, 4000))
  .map(([n, p, c, wait]) => `change ${n} ${p} ${c} wait ${wait}`);

/** A change that stops at its k-th record, followed by a fault of the leader. */
const interrupted = fc
  .tuple(fc.nat(3), fc.constantFrom("crash", "depose", "nothing"), policy, cohort)
  .map(([finished, fault, p, c]) => `interrupted ${finished} ${fault} ${p} ${c}`);

const command = fc.oneof(
  { weight: 3, arbitrary: interrupted },
  { weight: 6, arbitrary: ms.map((t) => `advance ${t}`) },
  { weight: 4, arbitrary: id.map((n) => `write ${n}`) },
  { weight: 6, arbitrary: change },
  { weight: 3, arbitrary: id.map((n) => `toggle ${n}`) },
  { weight: 1, arbitrary: id.map((n) => `kill-postgres ${n}`) },
  { weight: 2, arbitrary: link.map((l) => `cut ${l}`) },
  { weight: 1, arbitrary: fc.constant("heal") },
  { weight: 4, arbitrary: link.map((l) => `hold wal ${l}`) },
  {
    weight: 2,
    arbitrary: fc
      .tuple(fc.constantFrom("recruit", "promote", "follow", "status"), link)
      .map((x) => `hold ${x.join(" ")}`),
  },
  {
    weight: 4,
    arbitrary: fc
      .tuple(id, fc.constantFrom("write_record", "set_names", "set_followers", "revoke", "promote", "swap"))
      .map(([n, action]) => `hold pg ${n} ${action}`),
  },
  { weight: 3, arbitrary: id.map((n) => `finish ${n}`) },
  { weight: 1, arbitrary: id.map((n) => `fail ${n}`) },
  { weight: 3, arbitrary: fc.constant("release") },
  { weight: 2, arbitrary: fc.nat(400).map((k) => `replay ${k}`) },
  { weight: 1, arbitrary: fc.constant("wipe n2") },
);

/** Commands for walks with leases. They never delay fencing indefinitely, which no lease could tolerate. */
const leaseCommand = fc.oneof(
  { weight: 20, arbitrary: command.filter((line) => !/^(hold pg|interrupted)/.test(line)) },
  { weight: 1, arbitrary: id.map((n) => `freeze ${n}`) },
  { weight: 3, arbitrary: id.map((n) => `thaw ${n}`) },
  { weight: 2, arbitrary: link.map((l) => `hold status ${l}`) },
);

function walk(commands: readonly string[], leases = ""): { violations: string[]; trace: string[]; hasLeader: boolean } {
  const script = new Script();
  const trace: string[] = [];
  const up = new Set<string>(NODES);
  const run = (line: string) => {
    trace.push(`> ${line}`, ...script.run(line).split("\n"));
  };
  run(`cluster n1 n2 n3 ${leases}\nspare n4 n5 of n1 n2 n3 ${leases}\nadmit-observers`);
  run("start n1 n2 n3 n4 n5\nadvance 3000");
  const interrupt = (i: number, finished: number, fault: string, changeArgs: string) => {
    const leader = script.leaderNow();
    if (leader === null) return;
    run(`hold pg ${leader} write_record\nchange ${leader} c${i} ${changeArgs}`);
    for (let k = 0; k < finished; k++) if (script.hasOperation(leader)) run(`finish ${leader}`);
    if (fault === "depose") run(`send recruit/2 n5->${leader} term=${100 + 10 * i} nonce=rogue${i}`);
    if (fault === "crash" && up.delete(leader)) run(`crash ${leader}`);
  };
  commands.forEach((line, i) => {
    const [verb, node = "", ...rest] = line.split(" ");
    if (verb === "wipe") {
      if (up.delete(node)) run(`crash ${node}`);
      run(line);
    } else if (verb === "interrupted") interrupt(i, Number(node), rest[0] ?? "", rest.slice(1).join(" "));
    else if (verb === "toggle") {
      run(`${up.has(node) ? "crash" : "start"} ${node}`);
      if (!up.delete(node)) up.add(node);
    } else if (verb === "write") run(`${line} w${i}`);
    else if (verb === "change") {
      if (node !== "leader" || script.leaderNow() !== null) run(`change ${node} c${i} ${rest.join(" ")}`);
    } else if ((verb !== "fail" && verb !== "finish") || script.hasOperation(node)) run(line);
  });
  run("heal\nrelease");
  for (const node of NODES) {
    if (!up.has(node)) run(`start ${node}`);
    run(`thaw ${node}`);
  }
  run("advance 90000");
  run("show");
  const violations = trace.filter((line) => BROKEN.test(line));
  return { violations, trace, hasLeader: trace.slice(-NODES.length).some((line) => line.includes("(established)")) };
}

/** States that the walks must reach to be meaningful. */
const REQUIRED_STATES = [
  /: decided /,
  /: change_(voiding|given_up) /,
  /responds to c\d+: done/,
  /responds to c\d+: voided/,
  /responds to c\d+: unknown/,
  /: stepped_down .*code=not_eligible/,
];

describe("a random walk with ruleset changes", () => {
  it("loses no acknowledged write, violates no invariant, and ends with a leader", async () => {
    const hits = REQUIRED_STATES.map(() => 0);
    let walks = 0;
    await fc.assert(
      fc.property(fc.array(command, { minLength: 8, maxLength: 45 }), (commands) => {
        walks++;
        const { violations, trace, hasLeader } = walk(commands);
        REQUIRED_STATES.forEach((pattern, i) => {
          if (trace.some((line) => pattern.test(line))) hits[i] = (hits[i] ?? 0) + 1;
        });
        expect(violations, trace.join("\n")).toEqual([]);
        // After the wipe an election may be impossible, if the only other ack came from a removed node.
        if (!commands.includes("wipe n2")) expect(hasLeader, trace.join("\n")).toBe(true);
      }),
      WALK_SIZE,
    );
    if (process.env.WALKS !== undefined && walks > 100)
      expect(Object.fromEntries(REQUIRED_STATES.map((m, i) => [m.source, (hits[i] ?? 0) > 0]))).toEqual(
        Object.fromEntries(REQUIRED_STATES.map((m) => [m.source, true])),
      );
  });

  it("serves no stale read from an old leader when leases are enabled", async () => {
    await fc.assert(
      fc.property(fc.array(leaseCommand, { minLength: 8, maxLength: 45 }), (commands) => {
        const { violations, trace, hasLeader } = walk(commands, "leases");
        expect(violations, trace.join("\n")).toEqual([]);
        if (!commands.includes("wipe n2")) expect(hasLeader, trace.join("\n")).toBe(true);
      }),
      WALK_SIZE,
    );
  });
});
