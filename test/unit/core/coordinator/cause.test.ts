import { expect, test } from "vitest";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

test("the cause of an election has the leader's reason to step down, without its hint", () => {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run("cluster n1 n2 n3 leases\nstart n1 n2 n3\nadvance 4000");
  const causes = new Set<string>();
  world.machine("n1").loop?.deliver({ kind: "postgres", report: { kind: "exited", reason: "REASON. Hint: ADVICE" } });
  for (let ms = 0; ms < 200; ms++) {
    script.run("advance 1");
    for (const id of ["n2", "n3"]) causes.add(world.machine(id).loop?.state.volatile.suspicion?.cause ?? "");
  }
  expect([...causes].filter(Boolean)).toEqual([expect.stringMatching(/REASON$/)]);
});
