/** Whether a planned leader change would destroy a replication slot of a user. */

import type { ProblemCode, TakeoverCode } from "../messages/status_codes.js";
import type { State } from "../state/state.js";
import { switchoverRisks } from "./takeover.js";

type View = Pick<State, "config" | "volatile">;

const ONLY_ON_LEADER: readonly ProblemCode[] = ["logical_slot_kept_by_leader_alone", "logical_slot_ends_with_leader"];
const MISSING_ON_FOLLOWER: readonly TakeoverCode[] = [
  "logical_slot_unconsumed",
  "logical_slot_synchronizing",
  "logical_slot_not_synchronized",
  "physical_slot_unconsumed",
  "slot_copy_begins_late",
];

/** Whether this problem of a leader names slots that no standby copies. */
export function isSoleSlotProblem({ code }: { readonly code: string }): boolean {
  return ONLY_ON_LEADER.some((each) => each === code);
}

/** Whether this leader has a slot that no standby copies, or each streaming successor lacks one. */
export function everySwitchoverLosesSlot(state: View): boolean {
  const { leading, postgres } = state.volatile;
  if (leading === null) return false;
  if (postgres.problems.some(isSoleSlotProblem)) return true;
  const successors = leading.ruleset.members.filter(
    ({ id, eligible }) => eligible && Object.hasOwn(leading.senders, id),
  );
  const lacksSlot = ({ id }: { readonly id: string }) =>
    switchoverRisks(state, id).some(({ code }) => MISSING_ON_FOLLOWER.some((each) => each === code));
  return successors.length > 0 && successors.every(lacksSlot);
}
