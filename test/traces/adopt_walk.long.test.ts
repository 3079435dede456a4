import * as fc from "fast-check";
import { expect, it } from "vitest";
import { BROKEN } from "./invariants.js";
import { Script } from "./script.js";
import { WALK_SIZE } from "./walk_size.js";

/**
 * A random walk around an adoption, with sidecar and host crashes, partitions and delayed messages. No leader may lack
 * a commit of the original primary, and the only action allowed on that server is stopping replication. A leader must
 * be established at the end.
 */
const NODES = ["n1", "n2", "n3"] as const;
const id = fc.constantFrom(...NODES);
const link = fc.constantFrom("n1->n2", "n2->n1", "n1->n3", "n3->n1", "n2->n3", "n3->n2");
const kind = fc.constantFrom("recruit", "promote", "follow", "answer", "status", "wal");

const command = fc.oneof(
  { weight: 5, arbitrary: fc.constantFrom(50, 300, 1000, 3500).map((t) => `advance ${t}`) },
  { weight: 4, arbitrary: fc.constant("write-before n1") },
  { weight: 4, arbitrary: fc.constant("inspect") },
  { weight: 3, arbitrary: fc.constant("adopt n1") },
  { weight: 2, arbitrary: id.map((n) => `toggle ${n}`) },
  { weight: 2, arbitrary: id.map((n) => `orphan ${n}`) },
  { weight: 2, arbitrary: link.map((l) => `cut ${l}`) },
  { weight: 2, arbitrary: fc.tuple(kind, link).map(([k, l]) => `hold ${k} ${l}`) },
  {
    weight: 2,
    arbitrary: fc
      .tuple(id, fc.constantFrom("revoke", "promote", "write_record", "follow", "clone"))
      .map(([n, action]) => `hold pg ${n} ${action}`),
  },
  { weight: 2, arbitrary: fc.constantFrom("release", "heal") },
  { weight: 1, arbitrary: id.map((n) => `fail ${n}`) },
  { weight: 2, arbitrary: fc.nat(400).map((k) => `replay ${k}`) },
);

/** @param setUpN3 the command that sets up n3, as another standby or as an empty node. */
function walk(
  setUpN3: string,
  commands: readonly string[],
): { violations: string[]; trace: string[]; hasLeader: boolean } {
  const script = new Script();
  const trace: string[] = [];
  const up = new Set<string>(NODES);
  const run = (line: string) => {
    trace.push(`> ${line}`, ...script.run(line).split("\n"));
  };
  run("cluster n1 n2 n3\ncraft n1 acked=a,b,c foreign=primary log=1 a b c\ncraft n2 foreign=standby log=1 a b");
  run(`${setUpN3}\nstart n1 n2 n3\nadvance 1000`);
  commands.forEach((line, i) => {
    const [verb, node = ""] = line.split(" ");
    if (verb === "orphan") {
      if (up.delete(node)) run(`sidecar-dies ${node}`);
    } else if (verb === "toggle") {
      run(`${up.has(node) ? "crash" : "start"} ${node}`);
      if (!up.delete(node)) up.add(node);
    } else if (verb === "write-before") run(`${line} w${i}`);
    else if (verb === "adopt") run(`${line} w${i} clones`);
    else if (verb !== "fail" || script.hasOperation(node)) run(line);
  });
  run("heal\nrelease");
  for (const node of NODES) if (!up.has(node)) run(`start ${node}`);
  for (const round of [1, 2, 3]) run(`advance 60000\ninspect\nadopt n1 last${round} clones`);
  run("advance 60000");
  run("show");
  const violations = trace.filter((line) => BROKEN.test(line));
  return { violations, trace, hasLeader: trace.slice(-4).some((line) => line.includes("(established)")) };
}

it("an adoption loses no commit, modifies no server early, and ends with a leader", async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom("craft n3 foreign=standby log=1 a b c", "configure n3 n1 n2 n3"),
      fc.array(command, { minLength: 5, maxLength: 40 }),
      (setUpN3, lines) => {
        const { violations, trace, hasLeader } = walk(setUpN3, lines);
        expect(violations, trace.join("\n")).toEqual([]);
        expect(hasLeader, trace.join("\n")).toBe(true);
      },
    ),
    WALK_SIZE,
  );
});
