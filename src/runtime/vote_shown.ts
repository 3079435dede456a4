/**
 * Reports whether a node is a voter and, if not, why. Combines the node's own status with what this node has observed.
 */

import { LSN_ZERO } from "../core/log/lsn.js";
import { lookUp } from "../core/look_up.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import type { InForce } from "../core/ruleset/in_force.js";
import type { Member, NodeId } from "../core/ruleset/ruleset.js";
import { memberOf } from "../core/ruleset/ruleset.js";
import type { State } from "../core/state/state.js";

/** This node's view of a peer. */
export interface Seen {
  readonly status: NodeStatus | null;
  readonly ageMs: number | null;
  readonly reachable: boolean;
  readonly lost: string | null;
}

const WIPED =
  "node was wiped and restarted under the same name, and cannot vote until it has caught up and the leader has " +
  "automatically readmitted it";

const PAST =
  "node was restored from a snapshot and has lost election promises, so it cannot vote until it has caught up";

/** `isStranger` is true if the ruleset lists a different incarnation of this node. */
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
    // A node that has found unmanaged data reports its own hint.
    if (isStranger && status?.unadopted === undefined) return withFault(WIPED, entry);
    if (isPast) return withFault(PAST, entry);
    if (entry?.reachable !== true) return status?.whyNot ?? silence(state, id, entry, rules);
    return waitsForOrder(state, status, rules, member) ?? status?.whyNot ?? null;
  };
  return { voter: counts && status?.voter === true, why_not: whyNot() };
}

/**
 * Appends what keeps the node from catching up, such as a conflicting directory or a full disk. Only the node itself
 * can detect that.
 */
function withFault(reason: string, entry: Seen | undefined): string {
  const fault = entry?.reachable === true ? entry.status?.whyNot : null;
  return fault == null ? reason : `${reason}; current state: ${fault}`;
}

/** A node that is not in the ruleset receives neither passwords nor data until an operator adds it. */
function waitsForOrder(
  { config, volatile }: State,
  status: NodeStatus | null,
  rules: InForce | undefined,
  member: Member | undefined,
) {
  if (status === null || rules === undefined || member !== undefined || status.streaming) return null;
  if (config.observers.includes(status.node) || volatile.leading?.invited.includes(status.node)) return null;
  if (status.postgres === "cloning" || status.postgres === "rewinding") return null;
  // A node that has data may have a different problem, which it reports itself.
  if (status.whyNot !== null && status.position.lsn > LSN_ZERO) return null;
  return `node is not a member and is waiting for \`quorate join ${status.node}\``;
}

/** Describes why a node is unreachable, as far as this node can determine. */
function silence({ volatile }: State, id: NodeId, entry: Seen | undefined, rules: InForce | undefined): string {
  const givenUp = rules?.givenUpBy;
  const shown = entry?.status?.incarnation;
  if (givenUp?.givenUp?.some((node) => node.id === id && (shown === undefined || node.incarnation === shown)) === true)
    return `node was force-removed in term ${givenUp.number.term} or earlier; never start it with its old directories`;
  // Measured from the last status, because a sidecar that is stopped permanently announces a restart too.
  const backWithinMs = (entry?.status?.backWithinMs ?? 0) - (entry?.ageMs ?? 0);
  if (backWithinMs > 0)
    return (
      `sidecar is restarting and is expected back within ${Math.ceil(backWithinMs / 1000)} s; PostgreSQL is still ` +
      "running"
    );
  const { receiver, streaming } = volatile.postgres;
  const still = streaming && receiver?.leader === id ? "; PostgreSQL on that node is still sending WAL" : "";
  const lost =
    entry?.lost ?? (entry?.status == null ? "no heartbeat has ever been received" : "heartbeats have stopped");
  return `sidecar is unreachable: ${lost}${still}`;
}
