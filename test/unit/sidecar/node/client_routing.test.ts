import { expect, test } from "vitest";
import type { State } from "../../../../src/core/state/state.js";
import { ClientRouting } from "../../../../src/sidecar/node/client_routing.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

test("reports closed while the sidecar's PostgreSQL is unresponsive, and recovers afterwards", () => {
  const world = new ScriptedCluster();
  new Script(world).run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const stateOf = (id: string) => world.machine(id).loop?.state as State;
  const route = new ClientRouting();
  const routeStates = () => ["n1", "n2"].map((id) => route.route(stateOf(id)).state);
  expect(routeStates()).toEqual(["serves", "reads"]);
  route.postgresReachable = false;
  expect(routeStates()).toEqual(["closed", "closed"]);
  route.postgresReachable = true;
  expect(routeStates()).toEqual(["serves", "reads"]);
  // During a switchover, the leader has requested a pause and is waiting for the response.
  new Script(world).run("poolers n1 app1\nswitchover n1 over to n2\nsettle");
  route.postgresReachable = false;
  expect(route.route(stateOf("n1"))).toMatchObject({ state: "leaves", askedMs: expect.any(Number) });
});

test("the noloadbalance label excludes a follower from reads and does not affect a leader", () => {
  const world = new ScriptedCluster();
  new Script(world).run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const routeWith = (id: string, noloadbalance: string) => {
    const state = world.machine(id).loop?.state as State;
    const nodes = state.config.initial.nodes.map((node) => ({ ...node, labels: { noloadbalance } }));
    const config = { ...state.config, initial: { ...state.config.initial, nodes } };
    return new ClientRouting().route({ ...state, config }).state;
  };
  expect([routeWith("n1", "true"), routeWith("n2", "true"), routeWith("n2", "false")]).toEqual([
    "serves",
    "closed",
    "reads",
  ]);
});
