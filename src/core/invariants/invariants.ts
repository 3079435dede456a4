import { assert } from "../assert.js";
import type { Durable } from "../state/durable.js";
import type { State } from "../state/state.js";
import { stillAwaited } from "../term/lease_held.js";
import { isCopied } from "../view/copied.js";
import { checkChange } from "./change.js";

/**
 * Asserts the locally observable parts of the invariants after every step, also in production
 * (docs/development/protocol.md#invariants). A failing step has no effect. If a remote message caused it, the message
 * is dropped. Otherwise the sidecar fences PostgreSQL and exits: the cluster loses a node rather than a commit.
 */
export function checkInvariants(before: State, after: State): void {
  const d = after.durable;
  const was = before.durable;
  const { leading, following, pending, postgres } = after.volatile;
  if (d !== was) checkWord(was, d);
  assert(
    d.promotionStarted <= d.promise.term,
    () => `I3: promotion in term ${d.promotionStarted} is above the promised term ${d.promise.term}`,
  );
  // I4: a node has one role at a time, and none in a term below its promise.
  assert(leading === null || following === null, "a node is both leader and follower");
  if (leading !== null) {
    assert(
      leading.term === d.promise.term,
      () => `I4: leading term ${leading.term} after promising term ${d.promise.term}`,
    );
    assert(leading.term === d.promotionStarted, () => `I3: leading term ${leading.term} without a persisted promotion`);
    assert(pending === null, "a leader has a pending recruitment");
    assert(!d.nonVoter, "a non-voter is leader, although it may be missing WAL that it acknowledged");
    assert(!isCopied(after), "a node is leader while another instance of it may still vote");
    if (leading.stage === "established") {
      assert(
        leading.firstRecord !== null && leading.quorumLsn >= leading.firstRecord,
        "I1: the leader was established before a quorum flushed its first record",
      );
    }
    const old = before.volatile.leading;
    if (leading.stage === "established" && old?.stage !== "established")
      assert(
        stillAwaited(after).length === 0,
        "I8: the leader was established while an earlier leader's lease may still be valid",
      );
    if (old !== null && old.term === leading.term)
      assert(leading.quorumLsn >= old.quorumLsn, "the quorum LSN decreased within a term");
  }
  if (leading !== null) checkChange(before.volatile.leading, leading, after.config.self);
  if (following !== null)
    assert(
      following.term === d.promise.term,
      () => `I4: following in term ${following.term} after promising term ${d.promise.term}`,
    );
  if (pending !== null)
    assert(
      pending.term === d.promise.term,
      () => `I4: recruited for term ${pending.term} after promising term ${d.promise.term}`,
    );
  // I10: a leader accepts clients only once it is established. A candidate may still accept them as a standby, because
  // the promotion closes client access as its first step.
  if (leading !== null && leading.stage !== "established" && leading.stage !== "promoting")
    assert(postgres.door === "shut", "I10: client access is open before the leader is established");
  assert(postgres.data !== "rewind_incomplete" || d.nonVoter, "a node is a voter although its rewind is incomplete");
  if (postgres.finalPosition !== null)
    assert(
      postgres.receiver === null && leading === null,
      "a node with a final position is leader or is receiving WAL",
    );
}

/** The durable state is monotonic. */
function checkWord(was: Durable, d: Durable): void {
  // I5: a promise never decreases, and a term is promised to only one attempt.
  assert(
    d.promise.term >= was.promise.term,
    `I5: the promise decreased from term ${was.promise.term} to ${d.promise.term}`,
  );
  if (d.promise.term === was.promise.term && was.promise.attempt !== null) {
    assert(
      d.promise.attempt?.nonce === was.promise.attempt.nonce && d.promise.attempt.node === was.promise.attempt.node,
      `I5: term ${d.promise.term} was promised to two attempts`,
    );
  }
  assert(d.incarnation === was.incarnation, "the incarnation changed");
  assert(
    was.systemIdentifier === null || d.systemIdentifier === was.systemIdentifier,
    `the system identifier changed from ${was.systemIdentifier} to ${d.systemIdentifier}`,
  );
  assert(d.pause.number >= was.pause.number, "an older pause or resume request replaced a newer one");
  assert(!was.hadData || d.hadData, "the record that this node had data was cleared");
  // I3: a node starts at most one promotion per term, and only in the term that it promised.
  assert(d.promotionStarted >= was.promotionStarted, "I3: the term of the last started promotion decreased");
}
