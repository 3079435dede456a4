import { expect, test } from "vitest";
import { TERM_REAL_MAX } from "../../../src/core/limits.js";
import type { NodeStatus } from "../../../src/core/messages/nodes.js";
import { freshDurable, withoutUnrealPromise } from "../../../src/core/state/durable.js";
import type { State } from "../../../src/core/state/state.js";
import { step } from "../../../src/core/step.js";
import { STATUS } from "../../http/fake_view.js";
import { freshState } from "../../runtime/scripted_ports.js";

const UNREAL = (1n << 31n) - 1n;

/** Delivers a status from n2 to n1. Neither node has data. */
function hear(state: State, status: Partial<NodeStatus>): State {
  const silent = { role: "none", term: 0n, leader: null, established: false, rulesets: [], seen: [] } as const;
  const told = { ...STATUS, node: "n2", incarnation: "n2-a", ...silent, ...status };
  return step(state, { kind: "peer_status", peer: "n2", status: told }, { nowMs: 1, jitter: 0 }).state;
}

test("does not suspect a snapshot restore when an older sidecar had reported an impossible term", () => {
  const before = hear(freshState(), { promise: UNREAL, sidecarStart: "old" });
  const upgraded = { promise: 3n, promises: [{ term: 3n, sidecarStart: "old" }], sidecarStart: "new" };
  expect(hear(before, upgraded).volatile.peers.n2?.forgotPromise).toBe(false);
});

test("does not restore an impossible promise from a peer's status", () => {
  const seen = { node: "n1", incarnation: "n1-a", sidecarStart: "old", end: null };
  expect(hear(freshState(), { seen: [{ ...seen, term: UNREAL }] }).durable.promise.term).toBe(0n);
  expect(hear(freshState(), { seen: [{ ...seen, term: TERM_REAL_MAX }] }).durable.promise.term).toBe(TERM_REAL_MAX);
});

test("makes the node a non-voter if the state file has no earlier promise", () => {
  const fresh = freshDurable("shop", "n1", "n1-a");
  const made = (term: bigint) => ({ term, sidecarStart: "old" });
  const spoiled = { ...fresh, promise: { term: UNREAL, attempt: null }, promises: [made(7n), made(UNREAL)] };
  expect(withoutUnrealPromise(spoiled)).toMatchObject({ promise: { term: 7n }, promises: [made(7n)], nonVoter: false });
  expect(withoutUnrealPromise({ ...spoiled, promises: [] })).toMatchObject({ promise: { term: 0n }, nonVoter: true });
  expect(withoutUnrealPromise(fresh)).toBe(fresh);
});
