/**
 * Which servers are unmanaged, and which ones an adoption request covers
 * (design/bootstrap.md#bootstrap-from-existing-data).
 */

import { lastCopyHint } from "../hints.js";
import { lookUp } from "../lookup.js";
import type { Blocked } from "../messages/nodes.js";
import type { UnmanagedPostgres } from "../messages/unmanaged.js";
import { HAS_RULESETS, RECOVERY_PENDING, STATE_DAMAGED, UNLOGGED } from "../messages/unmanaged.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { isFresh } from "./peers.js";

export const AWAITS_ADOPTION: Blocked = {
  code: "not_adopted",
  reason: "adopt: true is set, so the nodes wait for the data of a primary on another host",
  missing: [],
  nextStep:
    "run quorate adopt --from URI, and later quorate adopt --cutover; see docs/installation/converting.md#migrating-by-streaming-replication",
};

/** A node's unmanaged server; null if it has none or is unreachable. */
export function unmanagedPostgresOf(state: State, id: NodeId): UnmanagedPostgres | null {
  if (id === state.config.self) return state.volatile.postgres.unmanaged;
  const peer = lookUp(state.volatile.peers, id);
  return isFresh(state, peer) ? (peer.status.unmanaged ?? null) : null;
}

/** For a node whose data no election can use. An unfinished recovery continues with the command that began it. */
export function recoveryHint(state: State, id: NodeId): string {
  const pending = unmanagedPostgresOf(state, id)?.objections.find(({ code }) => code === RECOVERY_PENDING);
  return pending?.nextStep ?? lastCopyHint(id);
}

/** Whether the data lacks only a usable state file. `quorate adopt` refuses it. */
export function isFormerMember({ objections }: UnmanagedPostgres): boolean {
  return objections.some(({ code }) => code === HAS_RULESETS || code === STATE_DAMAGED || code === RECOVERY_PENDING);
}

/**
 * Whether the node is a former member whose data no adoption can use.
 *
 * Example: `quorate uninstall` has dropped the schema on n1. Its stopped standby n2 has not replayed that yet, but n2 is
 * adopted together with n1.
 */
export function hasLostState(state: State, id: NodeId): boolean {
  const own = unmanagedPostgresOf(state, id);
  if (own === null || !isFormerMember(own)) return false;
  if (isFormerMember({ ...own, objections: adoptionObjections(own) })) return true;
  return !unmanagedNodes(state).some((node) => {
    const other = unmanagedPostgresOf(state, node);
    return other?.primary === true && other.systemIdentifier === own.systemIdentifier && !isFormerMember(other);
  });
}

/** A standby receives its schemas from the primary, so only the primary's can prevent an adoption. */
export function adoptionObjections({ primary, objections }: UnmanagedPostgres): UnmanagedPostgres["objections"] {
  return objections.filter(({ code }) => primary || code !== HAS_RULESETS);
}

/** The reachable nodes that have an unmanaged server. */
export function unmanagedNodes(state: State): readonly NodeId[] {
  const ids = [state.config.self, ...Object.keys(state.volatile.peers)];
  return ids.filter((id) => unmanagedPostgresOf(state, id) !== null).sort();
}

/** Whether the adoption request persisted on this node covers the data of that system. */
export function isAdopting({ durable }: Pick<State, "durable">, systemIdentifier: string): boolean {
  return durable.adopting?.systemIdentifier === systemIdentifier;
}

/** Why a recruitment may not take over this node's unmanaged server; null if it may. */
export function takeoverBlocker(
  { config, volatile }: State,
  coordinator: NodeId,
  adopts: string | undefined,
): string | null {
  const { unmanaged } = volatile.postgres;
  if (unmanaged === null) return null;
  const { systemIdentifier, primary } = unmanaged;
  if (adopts !== systemIdentifier)
    return adopts === undefined
      ? `${config.self} has an unmanaged PostgreSQL server that has not been adopted`
      : `${config.self} has data with system identifier ${systemIdentifier}, but system ${adopts} is being adopted`;
  // Only the primary's own node has compared it with all others, and can determine when to stop it.
  if (primary && coordinator !== config.self)
    return `${config.self} has an unmanaged primary, which only its own node can take over`;
  // The operator has accepted that unlogged tables are truncated, or the request would have been refused.
  const blocker = adoptionObjections(unmanaged).find(({ code }) => code !== UNLOGGED);
  return blocker === undefined ? null : `${config.self} cannot be adopted: ${blocker.reason}`;
}
