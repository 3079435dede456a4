import { expect, test } from "vitest";
import { excusedUntilMs } from "../../../../src/core/detector/contact.js";
import { type HealthChecks, NO_CLIENT_PATHS } from "../../../../src/core/messages/probes.js";
import { byRank } from "../../../../src/core/proposal/pre_vote.js";
import { NOT_RECEIVING } from "../../../../src/core/state/lease.js";
import type { State } from "../../../../src/core/state/state.js";
import { walContactMs } from "../../../../src/core/view/unsupervised.js";
import { ClientRouting } from "../../../../src/sidecar/node/client_routing.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

const checks = (failed: string[], passed: string[] = []): HealthChecks => ({ failed, passed, error: "" });

/** The state of n2, which receives the WAL of n1 but has had no status from it for `silentMs`. */
function follower({ own, ofN1, ofN3, script = "", silentMs = 10_000 }: Partial<Situation> = {}): State {
  const world = new ScriptedCluster();
  new Script(world).run(`cluster n1 n2 n3 leases\nstart n1 n2 n3\nadvance 4000\n${script}`);
  const state = world.machine("n2").loop?.state ?? expect.unreachable();
  const { nowMs, peers, postgres, lease, lastContactMs } = state.volatile;
  const reporting = (id: string, healthChecks: HealthChecks | undefined) => {
    const peer = peers[id] ?? expect.unreachable();
    return { ...peer, status: peer.status && { ...peer.status, clientPaths: { ...NO_CLIENT_PATHS, healthChecks } } };
  };
  const volatile = {
    ...state.volatile,
    peers: { ...peers, n1: reporting("n1", ofN1), n3: reporting("n3", ofN3) },
    lastContactMs: { ...lastContactMs, n1: nowMs - silentMs },
    postgres: { ...postgres, clientPaths: { ...NO_CLIENT_PATHS, healthChecks: own } },
    lease: { ...lease, receipt: { ...NOT_RECEIVING, leader: "n1", term: 2n, leaseMs: 1000, aloneMs: nowMs } },
  };
  return { ...state, volatile };
}

interface Situation {
  readonly own: HealthChecks;
  readonly ofN1: HealthChecks;
  readonly ofN3: HealthChecks;
  readonly script: string;
  readonly silentMs: number;
}

const LEADER_ALONE = { own: checks(["n1"], ["n3"]), ofN3: checks(["n1"], ["n2"]) };

test.for<[string, Partial<Situation>, boolean]>([
  ["its health check passes", {}, true],
  ["only another node cannot check it", { ofN3: LEADER_ALONE.ofN3 }, true],
  ["only this node cannot check it", { own: LEADER_ALONE.own, ofN3: checks([], ["n1", "n2"]) }, true],
  ["it could not check the followers either", { ...LEADER_ALONE, ofN1: checks(["n2", "n3"]) }, true],
  ["the checks of all nodes fail", { own: checks(["n1", "n3"]), ofN3: checks(["n1", "n2"]) }, true],
  ["elections are paused", { ...LEADER_ALONE, script: "pause n1 p\nadvance 1000" }, true],
  ["only its check fails", LEADER_ALONE, false],
  ["only this node passes the check of another", { ...LEADER_ALONE, own: checks(["n1", "n3"]) }, false],
])("the WAL of an unsupervised primary as a heartbeat while %s", ([, situation, counts]) => {
  expect(walContactMs(follower(situation), "n1") !== null).toBe(counts);
});

test("a host that accepts connections postpones no suspicion while its primary writes but cannot be found", () => {
  const state = follower({ ...LEADER_ALONE, silentMs: 4_000 });
  const { nowMs } = state.volatile;
  const volatile = { ...state.volatile, leaderHost: { node: "n1", acceptedMs: nowMs } };
  expect(excusedUntilMs({ ...state, volatile }, "n1")).toBeLessThan(nowMs);
});

test("a node that load balancers could not find either ranks last", () => {
  const ranked = (situation: Partial<Situation>) => ["n2", "n3"].sort(byRank(follower(situation)));
  expect(ranked(LEADER_ALONE)).toEqual(["n2", "n3"]);
  expect(ranked({ ...LEADER_ALONE, ofN3: checks(["n1", "n2"]) })).toEqual(["n3", "n2"]);
  // No node does better.
  expect(ranked({ own: checks(["n1"]), ofN3: checks(["n1", "n2"]) })).toEqual(["n2", "n3"]);
  // The results are withdrawn only after the leader's sidecar has returned.
  expect(["n2", "n1"].sort(byRank(follower({ ...LEADER_ALONE, silentMs: 0 })))).toEqual(["n1", "n2"]);
});

test("a follower gives poolers the route only to an unsupervised primary that accepts writes", () => {
  const routing = new ClientRouting();
  const state = follower();
  expect(routing.route(state).unsupervised).toMatchObject({ node: "n1", term: 2n, forceRemoved: 0 });
  expect(routing.route(follower({ silentMs: 0 })).unsupervised).toBeUndefined();
  const withoutWal = { ...state, volatile: { ...state.volatile, nowMs: state.volatile.nowMs + 5_000 } };
  expect(routing.route(withoutWal).unsupervised).toBeUndefined();
  for (const migration of ["shut", "follows", "left"] as const) {
    routing.updateMigration({ state: migration, turn: 0, wish: null, near: false }, state, 0);
    expect(routing.route(state).unsupervised).toBeUndefined();
  }
});
