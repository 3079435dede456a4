import { expect, it } from "vitest";
import { hasSuccessor } from "../../../../src/core/view/electability.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

it("a leader has a successor as long as the reachable nodes could elect one", () => {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const successor = () => {
    const leader = [...world.machines.values()].find(({ loop }) => loop?.state.volatile.leading != null);
    return leader?.loop == null ? null : hasSuccessor(leader.loop.state);
  };
  const leader = [...world.machines.values()].find(({ loop }) => loop?.state.volatile.leading != null)?.id;
  const [first, second] = ["n1", "n2", "n3"].filter((id) => id !== leader);
  expect(successor()).toBe(true);
  script.run(`crash ${first}`);
  expect(successor()).toBe(true);
  script.run(`crash ${second}`);
  expect(successor()).toBe(false);
});
