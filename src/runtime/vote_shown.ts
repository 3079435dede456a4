/** Whether a node has a vote, and what stands in its way: it knows some of that itself, and this node the rest. */

import { LSN_ZERO } from "../core/log/lsn.js";
import { lookUp } from "../core/look_up.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import type { InForce } from "../core/ruleset/in_force.js";
import type { Member, NodeId } from "../core/ruleset/ruleset.js";
import { memberOf } from "../core/ruleset/ruleset.js";
import type { State } from "../core/state/state.js";

/** A node as this node sees it. */
export interface Seen {
  readonly status: NodeStatus | null;
  readonly ageMs: number | null;
  readonly reachable: boolean;
  readonly lost: string | null;
}

const WIPED =
  "it was wiped and came back under its old name: it has no vote until it has caught up and the leader has made it a member again, which needs no order";

const PAST = "it was restored from a snapshot: it has forgotten promises, and does not vote until it has caught up";

/** `isStranger`: the rules name another incarnation of this node. */
export function seatOf(id: NodeId, status: NodeStatus | null, rules: InForce | undefined) {
  const member = rules === undefined ? undefined : memberOf(rules.newest, id);
  const isStranger = status !== null && member !== undefined && member.incarnation !== status.incarnation;
  return { member, isStranger };
}

export function voteJson(state: State, id: NodeId, entry: Seen | undefined, rules: InForce | undefined) {
  const status = entry?.status ?? null;
  const { member, isStranger } = seatOf(id, status, rules);
  const isPast = lookUp(state.volatile.peers, id)?.forgotPromise === true;
  const counts = !isStranger && !isPast && (rules === undefined || member !== undefined);
  const whyNot = (): string | null => {
    // One that has found old data says what to do with it.
    if (isStranger && status?.unadopted === undefined) return withFault(WIPED, entry);
    if (isPast) return withFault(PAST, entry);
    if (entry?.reachable !== true) return status?.whyNot ?? silence(state, id, entry, rules);
    return waitsForOrder(state, status, rules, member) ?? status?.whyNot ?? null;
  };
  return { voter: counts && status?.voter === true, why_not: whyNot() };
}

/** What keeps such a node from catching up, it alone knows: a directory in its way, or no room. */
function withFault(reason: string, entry: Seen | undefined): string {
  const fault = entry?.reachable === true ? entry.status?.whyNot : null;
  return fault == null ? reason : `${reason}; now ${fault}`;
}

/** A node that the rules do not name gets neither passwords nor data before an operator asks for it. */
function waitsForOrder(
  { config, volatile }: State,
  status: NodeStatus | null,
  rules: InForce | undefined,
  member: Member | undefined,
) {
  if (status === null || rules === undefined || member !== undefined || status.streaming) return null;
  if (config.observers.includes(status.node) || volatile.leading?.invited.includes(status.node)) return null;
  if (status.postgres === "cloning" || status.postgres === "rewinding") return null;
  // A node that has data may have another trouble, and tells it itself.
  if (status.whyNot !== null && status.position.lsn > LSN_ZERO) return null;
  return `no rules name it: it waits for \`quorate join ${status.node}\``;
}

/** Why a node is not heard, as far as this node knows. */
function silence({ volatile }: State, id: NodeId, entry: Seen | undefined, rules: InForce | undefined): string {
  const givenUp = rules?.givenUpBy;
  const shown = entry?.status?.incarnation;
  if (givenUp?.givenUp?.some((node) => node.id === id && (shown === undefined || node.incarnation === shown)) === true)
    return `it was given up, in term ${givenUp.number.term} or before: never start it with its old directories`;
  // Counted from its last word: a sidecar that was stopped for good says the same before it goes.
  const backWithinMs = (entry?.status?.backWithinMs ?? 0) - (entry?.ageMs ?? 0);
  if (backWithinMs > 0)
    return `its sidecar restarts and should be back within ${Math.ceil(backWithinMs / 1000)} s; its Postgres goes on`;
  const { receiver, streaming } = volatile.postgres;
  const still = streaming && receiver?.leader === id ? "; its Postgres still sends WAL" : "";
  const lost = entry?.lost ?? (entry?.status == null ? "it was never heard" : "no status comes from it");
  return `its sidecar is silent: ${lost}${still}`;
}
