import { expect, test } from "vitest";
import { healthProblems } from "../../../../src/core/view/health.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

function startCluster() {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run("cluster n1 n2 n3 progress\nstart n1 n2 n3\nadvance 3000");
  const stateOf = (node: string) => world.machine(node).loop?.state ?? expect.unreachable();
  return {
    script,
    /** Repeats the lines every second. */
    repeat: (seconds: number, ...lines: string[]) => {
      for (let second = 0; second < seconds; second++) script.run([...lines, "advance 1000"].join("\n"));
    },
    hasKeptTerm: () => stateOf("n1").volatile.leading?.term === 2n,
    problems: (node = "n1") => healthProblems(stateOf(node)).map(({ code }) => code),
  };
}

test.for(["connect", "flush"])("a starved %s probe is reported as an overload, and starts no failover", (probe) => {
  const { script, repeat, hasKeptTerm, problems } = startCluster();
  repeat(30, `probe n1 ${probe} hangs`, `starved n1 ${probe}`);
  expect([hasKeptTerm(), problems()]).toEqual([true, ["host_overloaded"]]);
  script.run(`probe n1 ${probe} ok\nadvance 12000`);
  expect([hasKeptTerm(), problems()]).toEqual([true, []]);
});

test.for([
  ["only other work is starved", "probe n1 connect hangs", "starved n1 poll"],
  ["logins fail with an error", "probe n1 connect fails broken", "starved n1 connect"],
])("the leader of a busy host is replaced if %s", ([, ...lines]) => {
  const { repeat, hasKeptTerm } = startCluster();
  repeat(8, ...lines);
  expect(hasKeptTerm()).toBe(false);
});

test("a login that still hangs after the shortage counts at once", () => {
  const { repeat, hasKeptTerm } = startCluster();
  repeat(20, "probe n1 connect hangs", "starved n1 connect");
  repeat(4, "probe n1 connect hangs");
  expect(hasKeptTerm()).toBe(false);
});

test("one login is awaited for at most five minutes", () => {
  const { repeat, hasKeptTerm } = startCluster();
  repeat(295, "probe n1 connect hangs", "starved n1 connect");
  expect(hasKeptTerm()).toBe(true);
  repeat(10, "probe n1 connect hangs", "starved n1 connect");
  expect(hasKeptTerm()).toBe(false);
});

test.for([
  [["starved n1 replication"], true],
  [["starved n2 replication", "starved n3 replication"], true],
  [["starved n1 connect"], false],
] as const)("with a stalled quorum and %j, the leader keeps its term: %s", ([lines, isKept]) => {
  const { script, repeat, hasKeptTerm } = startCluster();
  script.run("hold lag n1->n2\nhold lag n1->n3\nwrite n1 x");
  repeat(25, ...lines);
  expect(hasKeptTerm()).toBe(isKept);
});
