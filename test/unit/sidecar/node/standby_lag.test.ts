import { expect, test } from "vitest";
import type { State } from "../../../../src/core/state/state.js";
import { ClientRouting } from "../../../../src/sidecar/node/client_routing.js";
import { lagGraceMs } from "../../../../src/sidecar/node/standby_lag.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

const MB = 2 ** 20;

function startCluster() {
  const world = new ScriptedCluster();
  const run = (text: string) => new Script(world).run(text);
  run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const stateOf = (id: string) => world.machine(id).loop?.state as State;
  const clients = new ClientRouting();
  const observe = (state: State) => ({ route: clients.route(state).state, lag: clients.lag.measure(state) });
  return { run, stateOf, observe };
}

function withPostgres(state: State, change: Partial<State["volatile"]["postgres"]>, laterMs = 0): State {
  const { volatile } = state;
  const postgres = { ...volatile.postgres, ...change };
  return { ...state, volatile: { ...volatile, postgres, nowMs: volatile.nowMs + laterMs } };
}

test("a standby keeps its readers throughout a failover", () => {
  const { run, stateOf, observe } = startCluster();
  const seen = [observe(stateOf("n3"))];
  const streaming = new Set<boolean>();
  run("crash n1");
  for (let i = 0; i < 300; i++) {
    run("advance 20");
    seen.push(observe(stateOf("n3")));
    streaming.add(stateOf("n3").volatile.postgres.streaming);
  }
  expect(stateOf("n3").volatile.following?.leader).toBe("n2");
  expect(streaming).toContain(false);
  expect(seen.filter(({ route, lag }) => route !== "reads" || lag === null)).toEqual([]);
});

test("a standby without a leader has no known lag and no readers after the grace period", () => {
  const { run, stateOf, observe } = startCluster();
  expect(observe(stateOf("n3"))).toEqual({ route: "reads", lag: 0 });
  run("crash n1\ncrash n2");
  for (let ms = 0; ms < 2 * lagGraceMs(stateOf("n3")); ms += 500) {
    run("advance 500");
    observe(stateOf("n3"));
  }
  expect(stateOf("n3").volatile.postgres.clientAccess).toBe("open");
  expect(observe(stateOf("n3"))).toEqual({ route: "closed", lag: null });
});

test("without the leader's status, only WAL from the leader itself keeps the lag known", () => {
  const { stateOf, observe } = startCluster();
  const state = stateOf("n3");
  const { receiver } = state.volatile.postgres;
  const graceMs = lagGraceMs(state);
  expect(observe(withPostgres(state, {}, 2 * graceMs))).toEqual({ route: "reads", lag: 0 });
  const relayed = { receiver: receiver && { ...receiver, relay: "n2" } };
  expect(observe(withPostgres(state, relayed, 3 * graceMs))).toEqual({ route: "closed", lag: null });
});

test("a standby leaves the read route above 16 MB of replay lag, and returns at 8 MB", () => {
  const { stateOf, observe } = startCluster();
  const state = stateOf("n3");
  const replayed = state.volatile.postgres.replayLsn ?? 0n;
  const routeAt = (bytes: number) => observe(withPostgres(state, { flushLsn: replayed + BigInt(bytes) })).route;
  expect([16 * MB, 16 * MB + 1, 8 * MB + 1, 8 * MB].map(routeAt)).toEqual(["reads", "closed", "closed", "reads"]);
});

test("a standby that rejects clients leaves the read route at once", () => {
  const { stateOf, observe } = startCluster();
  const state = stateOf("n3");
  const routes = [
    {},
    { streaming: false },
    { streaming: false, clientAccess: "closed" as const },
    { streaming: false },
  ];
  expect(routes.map((change) => observe(withPostgres(state, change)).route)).toEqual([
    "reads",
    "reads",
    "closed",
    "closed",
  ]);
});
