/** Derives from the core's state what a node publishes in Kubernetes. */

import type { ClusterConfig } from "../../../config/cluster_config.js";
import { LAG_CAUGHT_UP_BYTES } from "../../../core/limits.js";
import { lookUp } from "../../../core/lookup.js";
import type { NodeStatus } from "../../../core/messages/nodes.js";
import { isAwayFromHome } from "../../../core/ruleset/home.js";
import type { Member } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { statusOf } from "../../../core/status/status.js";
import { hasFullDisk } from "../../../core/view/blocked.js";
import { reportsFailingProbe } from "../../../core/view/health.js";
import { isFresh, isNonVoter } from "../../../core/view/peers.js";
import { switchoverRisks } from "../../../core/view/takeover.js";
import { isHealthy } from "../../../sidecar/http/health.js";
import type { ViewResult } from "../../../sidecar/http/view.js";
import type { NodeState, Role } from "../service/node_state.js";

export function hasRole({ volatile }: State): boolean {
  return volatile.leading !== null || volatile.following !== null;
}

/** The role according to the health checks. */
export function roleOf(result: ViewResult, { config }: State): Role {
  if (config.witness === true) return "witness";
  const passes = (path: string) => result.kind === "current" && isHealthy(path, new URLSearchParams(), result.view);
  return passes("/primary") ? "primary" : passes("/replica") ? "replica" : "none";
}

export function nodeStateOf(state: State, role: Role | null, { nodes }: Pick<ClusterConfig, "nodes">): NodeState {
  const { config, durable, volatile } = state;
  const own = statusOf(state);
  const peers = Object.values(volatile.peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
  const statusOfNode = (id: string) => {
    const peer = lookUp(volatile.peers, id);
    return id === config.self ? own : isFresh(state, peer) ? peer.status : null;
  };
  // A bootstrap may have to be repeated until a second node has the data. A follower's rulesets may be unread.
  const isComplete = own.established || own.streaming || own.rulesets.some((record) => record.state === "decided");
  const hasData = durable.hadData && volatile.postgres.data === "present" && config.witness !== true;
  return {
    role,
    term: role === "primary" ? own.term : durable.promise.term,
    systemIdentifier: durable.systemIdentifier,
    isBootstrapped: hasData && durable.systemIdentifier !== null && isComplete,
    isNew: !durable.hadData && durable.sawCluster !== true,
    areAllEmpty:
      nodes.every(({ id, witness }) => witness || isEmpty(statusOfNode(id))) &&
      peers.every((peer) => peer.witness !== undefined || isEmpty(peer)),
    unreachable: nodes.map(({ id }) => id).filter((id) => statusOfNode(id) === null),
  };
}

/** False for a node whose data is damaged or unmanaged, which may still be the only copy. */
function isEmpty(status: NodeStatus | null): boolean {
  return status?.systemIdentifier === null && status.unmanaged === undefined && status.role === "none";
}

/** The members that could take over without delay. The core checks the target again, and may refuse it. */
export function readySuccessors(state: State): readonly Member[] {
  const { leading, peers, postgres } = state.volatile;
  if (leading === null) return [];
  const reachable = Object.values(peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
  const unreached = [...postgres.unreached, ...reachable.flatMap((status) => status.unreached ?? [])];
  return leading.ruleset.members.filter(({ id, eligible, incarnation }) => {
    // Only the core decides to leave the home region.
    if (isAwayFromHome(leading.ruleset, id)) return false;
    const sender = lookUp(leading.senders, id);
    const peer = lookUp(peers, id);
    if (!eligible || sender === undefined || !isFresh(state, peer) || isNonVoter(peer)) return false;
    if (lookUp(leading.liveIncarnations, id) !== incarnation || unreached.includes(id)) return false;
    const { flushLsn, replayLsn, problems } = peer.status;
    if (problems?.some(({ code }) => code === "leaving_cluster")) return false;
    if (switchoverRisks(state, id).length > 0 || peer.status.takeover?.isComplete === false) return false;
    const lags = [leading.flushLsn - sender.flushLsn, (flushLsn ?? 0n) - (replayLsn ?? flushLsn ?? 0n)];
    return (
      lags.every((lag) => lag <= LAG_CAUGHT_UP_BYTES) && !hasFullDisk(state, id) && !reportsFailingProbe(peer.status)
    );
  });
}
