import { assert } from "../assert.js";
import type { Durable } from "../state/durable.js";
import type { State } from "../state/state.js";
import { awaitedLeases } from "../term/lease_held.js";
import { rightsOf, standingOf } from "../view/standing.js";
import { checkChange } from "./change.js";

/**
 * Asserts the locally observable parts of the invariants after every step, also in production
 * (design/invariants.md#invariants). A failing step has no effect. If a remote message caused it, the message
 * is dropped. Otherwise the sidecar fences PostgreSQL and exits: the cluster loses a node rather than a commit.
 */
export function checkInvariants(before: State, after: State): void {
  const durable = after.durable;
  const previous = before.durable;
  const { leading, following, pending, postgres } = after.volatile;
  if (durable !== previous) checkDurableState(previous, durable);
  assert(
    durable.promotionStarted <= durable.promise.term,
    () => `I3: promotion in term ${durable.promotionStarted} is above the promised term ${durable.promise.term}`,
  );
  // I4: a node has one role at a time, and none in a term below its promise.
  assert(leading === null || following === null, "a node is both leader and follower");
  // A data directory can disappear in any role, which is no fault of the protocol.
  const standing = standingOf(after, "present");
  assert(
    standing !== "removed" || (leading === null && following === null),
    "I18: a node is leader or follower although it has recorded its forced removal",
  );
  if (leading !== null) {
    assert(
      leading.term === durable.promise.term,
      () => `I4: leading term ${leading.term} after promising term ${durable.promise.term}`,
    );
    assert(
      leading.term === durable.promotionStarted,
      () => `I3: leading term ${leading.term} without a persisted promotion`,
    );
    assert(pending === null, "a leader has a pending recruitment");
    assert(rightsOf(standing).mayLead, () => `a node is leader although its standing is ${standing}`);
    if (leading.stage === "established") {
      assert(
        leading.firstRecord !== null && leading.quorumLsn >= leading.firstRecord,
        "I1: the leader was established before a quorum flushed its first record",
      );
    }
    const old = before.volatile.leading;
    if (leading.stage === "established" && old?.stage !== "established")
      assert(
        awaitedLeases(after).length === 0,
        "I8: the leader was established while an earlier leader's lease may still be valid",
      );
    if (old !== null && old.term === leading.term)
      assert(leading.quorumLsn >= old.quorumLsn, "the quorum LSN decreased within a term");
  }
  if (leading !== null) checkChange(before.volatile.leading, leading, after.config.self);
  if (following !== null)
    assert(
      following.term === durable.promise.term,
      () => `I4: following in term ${following.term} after promising term ${durable.promise.term}`,
    );
  if (pending !== null)
    assert(
      pending.term === durable.promise.term,
      () => `I4: recruited for term ${pending.term} after promising term ${durable.promise.term}`,
    );
  // I10: a leader accepts clients only once it is established. A candidate may still accept them as a standby, because
  // the promotion closes client access as its first step.
  if (leading !== null && leading.stage !== "established" && leading.stage !== "promoting")
    assert(postgres.clientAccess === "closed", "I10: client access is open before the leader is established");
  assert(
    postgres.data !== "rewind_incomplete" || durable.nonVoter,
    "a node is a voter although its rewind is incomplete",
  );
  assert(
    durable.rewindsFrom === undefined || postgres.receiver === null,
    "a node is receiving WAL although it votes with its position from before a rewind",
  );
  if (postgres.op?.what === "swap_copy" && postgres.op !== before.volatile.postgres.op)
    assert(postgres.op.term === durable.promise.term, "I14: a restore replaced the data after a later promise");
  if (postgres.finalPosition !== null)
    assert(
      postgres.receiver === null && leading === null,
      "a node with a final position is leader or is receiving WAL",
    );
}

/** The durable state is monotonic. */
function checkDurableState(previous: Durable, durable: Durable): void {
  // I5: a promise never decreases, and a term is promised to only one attempt.
  assert(
    durable.promise.term >= previous.promise.term,
    `I5: the promise decreased from term ${previous.promise.term} to ${durable.promise.term}`,
  );
  if (durable.promise.term === previous.promise.term && previous.promise.attempt !== null) {
    assert(
      durable.promise.attempt?.nonce === previous.promise.attempt.nonce &&
        durable.promise.attempt.node === previous.promise.attempt.node,
      `I5: term ${durable.promise.term} was promised to two attempts`,
    );
  }
  assert(durable.incarnation === previous.incarnation, "the incarnation changed");
  assert(
    previous.systemIdentifier === null || durable.systemIdentifier === previous.systemIdentifier,
    `the system identifier changed from ${previous.systemIdentifier} to ${durable.systemIdentifier}`,
  );
  assert(durable.pause.number >= previous.pause.number, "an older pause or resume request replaced a newer one");
  assert((durable.restoreTerm ?? 0n) >= (previous.restoreTerm ?? 0n), "I14: the term of the last restore decreased");
  assert(!previous.hadData || durable.hadData, "the record that this node had data was cleared");
  // I3: a node starts at most one promotion per term, and only in the term that it promised.
  assert(durable.promotionStarted >= previous.promotionStarted, "I3: the term of the last started promotion decreased");
}
