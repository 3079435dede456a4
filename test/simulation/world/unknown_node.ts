import type { Event } from "../../../src/core/messages/events.js";
import type { NodeStatus } from "../../../src/core/messages/nodes.js";
import { statusOf } from "../../../src/core/status/status.js";
import { TERM_MAX } from "../../../src/core/wal/position.js";
import type { Machine } from "./machine.js";
import { Rng } from "./prng.js";

/** Most of these are properties that every JavaScript object inherits. */
const NAMES = ["unknown", "constructor", "__proto__", "toString", "hasOwnProperty"] as const;

/**
 * An unknown node with a valid certificate sends one status or call. Its term is the maximum, far too high, or
 * plausible, and the other fields are copied from the receiver's state.
 */
export function sendFromUnknownNode(machine: Machine, draw: number): void {
  const { loop } = machine;
  if (loop === null) return;
  const rng = new Rng(draw, "stranger");
  const unknownNode = { node: new Rng(draw, "name").pick(NAMES), incarnation: "unknown-a" };
  const { durable } = loop.state;
  const { promise, systemIdentifier } = durable;
  const term = rng.pick([TERM_MAX, promise.term + 20_000n, promise.term + 1n, promise.term]);
  const attempt =
    rng.below(2) === 0 && promise.attempt !== null ? promise.attempt : { ...unknownNode, nonce: `${draw}` };
  const base = { call: `unknown-${draw}`, from: { ...unknownNode, systemIdentifier } };
  const status = statusOf(loop.state);
  const seen = { node: machine.id, incarnation: durable.incarnation, term, sidecarStart: "forged", end: null };
  const leader = { term, attempt, leader: unknownNode.node, leaderIncarnation: unknownNode.incarnation };
  const { position } = status;
  const events: readonly Event[] = [
    { ...base, kind: "recruit", request: { term, attempt, seen, acceptsUnreplayed: false } },
    {
      ...base,
      kind: "follow",
      request: { ...leader, memberIncarnation: durable.incarnation, ready: null, beginsAt: position },
    },
    { ...base, kind: "catch_up", request: { term, attempt, source: unknownNode.node, position } },
    {
      kind: "peer_status",
      peer: unknownNode.node,
      status: { ...forged(status, unknownNode, term, rng), seen: [seen] },
    },
  ];
  machine.deliver(rng.pick(events));
}

type Named = Pick<NodeStatus, "node" | "incarnation">;

function forged(status: NodeStatus, unknownNode: Named, term: bigint, rng: Rng): NodeStatus {
  return {
    ...status,
    ...unknownNode,
    promise: term,
    promises: [{ term, sidecarStart: "forged" }],
    term,
    role: rng.pick(["leader", "none"]),
    leader: unknownNode.node,
    established: rng.below(2) === 0,
    electing: rng.pick([0n, term]),
    suspects: rng.pick([0n, term]),
    ledUntil: rng.pick([0n, term]),
    position: { timeline: term, lsn: status.position.lsn + 1n },
    leaseAsk: null,
    leaseGrant: null,
    pause: { paused: true, number: 1_000_000, by: unknownNode.node },
  };
}
