import { assert } from "../assert.js";
import type { Durable } from "../state/durable.js";
import type { State } from "../state/state.js";
import { stillAwaited } from "../term/lease_held.js";
import { isCopied } from "../view/copied.js";
import { checkChange } from "./change.js";

/**
 * Asserts what one node can see of the invariants (docs/development/protocol.md#invariants), after every step, in production too.
 * If one is broken, the sidecar fences its Postgres and ends: the cluster loses a node rather than a commit.
 */
export function checkInvariants(before: State, after: State): void {
  const d = after.durable;
  const was = before.durable;
  const { leading, following, pending, postgres } = after.volatile;
  if (d !== was) checkWord(was, d);
  assert(
    d.promotionStarted <= d.promise.term,
    () => `I3: promotion ${d.promotionStarted} above promise ${d.promise.term}`,
  );
  // I4: a node has one role at a time, and none in a term below its promise.
  assert(leading === null || following === null, "a node leads or follows");
  if (leading !== null) {
    assert(leading.term === d.promise.term, () => `I4: leads ${leading.term} having promised ${d.promise.term}`);
    assert(leading.term === d.promotionStarted, () => `I3: leads ${leading.term} without having begun it`);
    assert(pending === null, "a leader answers no recruitment");
    assert(!d.nonVoter, "a node leads without a vote: it may lack what it acknowledged");
    assert(!isCopied(after), "a node leads whose old copy may still vote");
    if (leading.stage === "established") {
      assert(
        leading.firstRecord !== null && leading.quorumLsn >= leading.firstRecord,
        "I1: established before a quorum held the first record",
      );
    }
    const old = before.volatile.leading;
    if (leading.stage === "established" && old?.stage !== "established")
      assert(stillAwaited(after).length === 0, "I8: established while the lease of an older leader may still run");
    if (old !== null && old.term === leading.term)
      assert(leading.quorumLsn >= old.quorumLsn, "a quorum LSN never goes back within a term");
  }
  if (leading !== null) checkChange(before.volatile.leading, leading, after.config.self);
  if (following !== null)
    assert(following.term === d.promise.term, () => `I4: follows ${following.term} having promised ${d.promise.term}`);
  if (pending !== null)
    assert(
      pending.term === d.promise.term,
      () => `I4: recruited for ${pending.term} having promised ${d.promise.term}`,
    );
  // I10: a leader's door opens only once the leader is established.
  // A candidate may still be an open standby while it is being promoted: the promotion shuts the door first.
  if (leading !== null && leading.stage !== "established" && leading.stage !== "promoting")
    assert(postgres.door === "shut", "I10: the door is open before the leader is established");
  assert(
    postgres.data !== "rewind_incomplete" || d.nonVoter,
    "a node votes although a rewind of its data is not finished",
  );
  if (postgres.finalPosition !== null)
    assert(postgres.receiver === null && leading === null, "a node with a final position leads or receives WAL");
}

/** What is on disk only ever goes on. */
function checkWord(was: Durable, d: Durable): void {
  // I5: a promise never goes back, and one term is promised to one attempt.
  assert(d.promise.term >= was.promise.term, `I5: promise went back from ${was.promise.term} to ${d.promise.term}`);
  if (d.promise.term === was.promise.term && was.promise.attempt !== null) {
    assert(
      d.promise.attempt?.nonce === was.promise.attempt.nonce && d.promise.attempt.node === was.promise.attempt.node,
      `I5: term ${d.promise.term} was promised to two attempts`,
    );
  }
  assert(d.incarnation === was.incarnation, "an incarnation is drawn once");
  assert(
    was.systemIdentifier === null || d.systemIdentifier === was.systemIdentifier,
    `data of system ${was.systemIdentifier} became ${d.systemIdentifier}`,
  );
  assert(d.pause.number >= was.pause.number, "an older order to pause or resume is never taken up again");
  assert(!was.hadData || d.hadData, "data that was held is never forgotten");
  // I3: a node begins at most one promotion a term, and only under the term that it promised.
  assert(d.promotionStarted >= was.promotionStarted, "I3: a begun promotion is never forgotten");
}
