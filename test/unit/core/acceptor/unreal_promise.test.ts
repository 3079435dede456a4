import { expect, test } from "vitest";
import { TERM_REAL_MAX } from "../../../../src/core/limits.js";
import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import type { State } from "../../../../src/core/state/state.js";
import { step } from "../../../../src/core/step.js";
import { dropImpossiblePromise } from "../../../../src/sidecar/state_files/migrate.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";
import { STATUS } from "../../sidecar/http/fake_view.js";

const IMPOSSIBLE_TERM = (1n << 31n) - 1n;

/** Delivers a status from n2 to n1. Neither node has data. */
function receiveStatus(state: State, status: Partial<NodeStatus>): State {
  const idle = { role: "none", term: 0n, leader: null, established: false, rulesets: [], seen: [] } as const;
  const peerStatus = { ...STATUS, node: "n2", incarnation: "n2-a", ...idle, ...status };
  return step(state, { kind: "peer_status", peer: "n2", status: peerStatus }, { nowMs: 1, jitter: 0 }).state;
}

test("does not suspect a snapshot restore when an older sidecar had reported an impossible term", () => {
  const before = receiveStatus(freshState(), { promise: IMPOSSIBLE_TERM, sidecarStart: "old" });
  const upgraded = { promise: 3n, promises: [{ term: 3n, sidecarStart: "old" }], sidecarStart: "new" };
  expect(receiveStatus(before, upgraded).volatile.peers.n2?.lostPromise).toBe(false);
});

test("does not restore an impossible promise from a peer's status", () => {
  const seen = { node: "n1", incarnation: "n1-a", sidecarStart: "old", end: null };
  expect(receiveStatus(freshState(), { seen: [{ ...seen, term: IMPOSSIBLE_TERM }] }).durable.promise.term).toBe(0n);
  expect(receiveStatus(freshState(), { seen: [{ ...seen, term: TERM_REAL_MAX }] }).durable.promise.term).toBe(
    TERM_REAL_MAX,
  );
});

test("makes the node a non-voter if the state file has no earlier promise", () => {
  const fresh = initialDurable("shop", "n1", "n1-a");
  const made = (term: bigint) => ({ term, sidecarStart: "old" });
  const corrupt = {
    ...fresh,
    promise: { term: IMPOSSIBLE_TERM, attempt: null },
    promises: [made(7n), made(IMPOSSIBLE_TERM)],
  };
  expect(dropImpossiblePromise(corrupt)).toMatchObject({
    promise: { term: 7n },
    promises: [made(7n)],
    nonVoter: false,
  });
  expect(dropImpossiblePromise({ ...corrupt, promises: [] })).toMatchObject({ promise: { term: 0n }, nonVoter: true });
  expect(dropImpossiblePromise(fresh)).toBe(fresh);
});
