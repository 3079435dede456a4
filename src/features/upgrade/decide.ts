/** Whether an upgrade may begin, and which nodes take part. */
import { Failure } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import type { State } from "../../core/state/state.js";
import { activeAdminRequests } from "../../core/view/active_requests.js";
import { isFresh } from "../../core/view/peers.js";

/** A pair is added only after test/cluster/features/upgrade/upgrade_pairs.pg.test.ts has passed for it. */
export const TESTED_PAIRS: readonly (readonly [from: number, to: number])[] = [
  [15, 16],
  [15, 17],
  [15, 18],
  [15, 19],
  [16, 17],
  [16, 18],
  [16, 19],
  [17, 18],
  [17, 19],
  [18, 19],
];

export function requireTestedPair(from: number, to: number): void {
  const targets = TESTED_PAIRS.filter(([old]) => old === from).map(([, target]) => target);
  if (targets.includes(to)) return;
  const choice = targets.length === 0 ? "" : `choose ${targets.join(" or ")}, or `;
  throw new Failure("upgrade_unsupported", `an upgrade in place from PostgreSQL ${from} to ${to} is not supported`, {
    hint: `${choice}use quorate migrate`,
  });
}

/** Returns the members, and with them all other nodes that follow this leader. @throws unless all of them stream. */
export function upgradingNodes(state: State) {
  const { leading, peers, stopping } = state.volatile;
  const { self } = state.config;
  if (leading?.stage !== "established" || stopping)
    throw new Failure("not_leader", `${self} is not the leader`, { hint: "check quorate status, then retry" });
  if (state.durable.pause.paused)
    throw new Failure("paused", "elections are paused, and an upgrade ends with one", {
      hint: "run quorate resume",
    });
  const [other] = activeAdminRequests(state);
  if (other !== undefined || leading.change !== null)
    throw new Failure(
      "change_under_way",
      `another operation is in progress: ${other?.description ?? "a membership change"}`,
      { hint: "retry when it has ended" },
    );
  const members = leading.ruleset.members.map(({ id }) => id);
  const followers = Object.values(peers).filter((peer) => isFresh(state, peer) && peer.status.streaming);
  const nodes = [self, ...followers.filter(({ status }) => status?.term === leading.term).map(({ id }) => id)].sort();
  const missing = members.filter((id) => !nodes.includes(id) || lookUp(peers, id)?.status?.voter === false);
  if (missing.length > 0)
    throw new Failure(
      "not_streaming",
      `every member must stream from the leader, but not all do: ${missing.join(", ")}`,
      { hint: "check quorate status" },
    );
  return { term: Number(leading.term), members, nodes };
}

export function slotsWouldBeLost(slots: readonly string[]): Failure {
  return new Failure("slots_would_be_lost", `the upgrade would lose the position of: ${slots.join(", ")}`, {
    hint: "add --drop-slots, and resynchronize them afterwards",
  });
}
