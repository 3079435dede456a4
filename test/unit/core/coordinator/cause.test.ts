import { expect, test } from "vitest";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

test("the cause of an election has the leader's reason to step down, without its hint", () => {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run("cluster n1 n2 n3 leases\nstart n1 n2 n3\nadvance 4000");
  world.machine("n1").postgres.stop();
  world.machine("n1").loop?.deliver({ kind: "postgres", report: { kind: "exited", reason: "REASON. Hint: ADVICE" } });
  script.run("advance 4000");
  const requests = ["n2", "n3"].map((id) => world.machine(id).loop?.state.volatile.leading?.request);
  expect(requests.filter(Boolean)).toMatchObject([{ cause: expect.stringMatching(/REASON$/) }]);
});
