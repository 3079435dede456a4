import { expect, it } from "vitest";
import { configDriftProblems } from "../../../../src/core/status/config_drift.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

it("reports a configured policy or members only if they differ from the ruleset in effect", () => {
  const world = new ScriptedCluster();
  new Script(world).run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const state = world.machine("n1").loop?.state;
  if (state === undefined) throw new Error("n1 is not running");
  expect(configDriftProblems(state)).toEqual([]);
  const [n1, n2 = { id: "n2", labels: {} }] = state.config.initial.nodes;
  const nodes = [n1 ?? n2, { ...n2, labels: { zone: "b" }, lead: false, priority: 3 }];
  const initial = { ...state.config.initial, policy: { at_least: 3 }, nodes };
  expect(configDriftProblems({ ...state, config: { ...state.config, initial } })).toMatchObject([
    {
      code: "policy_ignored",
      text: expect.stringMatching(/\{ at_least: 3 \}.*majority/),
      next: expect.stringContaining("quorate policy set FILE"),
    },
    {
      code: "members_ignored",
      text: expect.stringMatching(/\bn2\b.*zone=b.*\b3\b/),
    },
  ]);
});
