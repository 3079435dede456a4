import { expect, it } from "vitest";
import { clusterState, type HealthInput, headline } from "../../../../src/core/status/cluster_state.js";

const node = {
  reachable: true,
  voter: true,
  postgres: "running",
  why_not: null,
  term: 4,
  streaming: true,
  troubles: [],
};
const healthy: HealthInput = {
  leader: "n1",
  established: true,
  term: 4,
  paused: false,
  ruleset: { cohort: ["n1", "n2"] },
  nodes: [
    { ...node, id: "n1", role: "leader" },
    { ...node, id: "n2", role: "follower" },
  ],
};

function withProblemOn(id: string): HealthInput {
  const nodes = healthy.nodes.map((n) => (n.id === id ? { ...n, troubles: [{ code: "hba" }] } : n));
  return { ...healthy, nodes: [...nodes, { ...node, id: "n9", role: "observer", troubles: id === "n9" ? [{}] : [] }] };
}

it("is degraded while a member reports a problem, even if all nodes are up", () => {
  expect(clusterState(healthy)).toBe("healthy");
  expect(clusterState(withProblemOn("n1"))).toBe("degraded");
  expect(clusterState(withProblemOn("n2"))).toBe("degraded");
});

it("is not healthy until the leader accepts clients", () => {
  expect(clusterState({ ...healthy, rejects_clients: true })).toBe("no_leader");
});

it("ignores the problems of a non-member", () => {
  expect(clusterState(withProblemOn("n9"))).toBe("healthy");
});

it("stays healthy with a warning that an administrator cannot fix, so that other problems are visible", () => {
  const reported = [{ code: "logical_slot_kept_by_leader_alone" }];
  const stateWith = (problems: HealthInput["nodes"][number]["troubles"]) =>
    clusterState({ ...healthy, nodes: healthy.nodes.map((n) => ({ ...n, troubles: problems })) });
  expect(stateWith(reported)).toBe("healthy");
  expect(stateWith([...reported, { code: "hba" }])).toBe("degraded");
});

const three = ["n1", "n2", "n3"];
const ofThree = {
  ...healthy,
  nodes: three.map((id) => ({ ...node, id, role: id === "n1" ? "leader" : "follower" })),
  ruleset: { cohort: three, policy: "majority" },
};

it("is degraded if fault tolerance is below what the policy allows, except during a ruleset change", () => {
  const noTolerance = { ...ofThree, survives: [] };
  expect(clusterState({ ...ofThree, survives: [["n1"], ["n2"], ["n3"]] })).toBe("healthy");
  expect(clusterState(noTolerance)).toBe("degraded");
  expect(clusterState({ ...noTolerance, change: { stage: "marking" } })).toBe("healthy");
});

const two = { ...healthy, ruleset: { cohort: ["n1", "n2"], policy: "majority" }, survives: [], blocked: null };

it("is healthy if the policy itself tolerates no node failure", () => {
  expect(clusterState(two)).toBe("healthy");
});

it("the headline reports how many nodes may fail", { tags: ["wording"] }, () => {
  expect(headline({ ...ofThree, survives: [], blocked: null })).toBe(
    "degraded: fault tolerance is lower than the policy allows",
  );
  expect(headline(two)).toBe("healthy, but every commit requires both nodes: if one of them fails, writes stop");
  const all = { ...ofThree, ruleset: { cohort: three, policy: { at_least: 3 } }, survives: [], blocked: null };
  expect(headline(all)).toBe("healthy, but every commit requires all 3 nodes: if one of them fails, writes stop");
});

it("the headline reports the most severe condition", { tags: ["wording"] }, () => {
  const reported = (change: Partial<HealthInput> & { readonly blocked?: { readonly code: string } }) =>
    headline({ ...ofThree, blocked: null, ...change });
  expect(reported({ leader: null })).toBe("no leader: writes are unavailable");
  expect(reported({ leader: null, blocked: { code: "not_adopted" } })).toBe(
    "not bootstrapped: an existing PostgreSQL server is waiting to be adopted",
  );
  expect(reported({ established: false })).toBe("not accepting writes yet");
  expect(reported({ blocked: { code: "no_quorum" } })).toBe("commits are blocked");
  expect(reported({ paused: true })).toBe("degraded: elections are paused");
  expect(reported({ nodes: ofThree.nodes.slice(0, 2) })).toBe("degraded: check n3");
});
