/** The input of the leader's decision: its own state, and what the other sidecars report when it asks them. */

import * as z from "zod";
import type { DesiredRuleset } from "../../../config/desired_ruleset.js";
import { LAG_CAUGHT_UP_BYTES } from "../../../core/limits.js";
import { lookUp } from "../../../core/lookup.js";
import type { NodeStatus } from "../../../core/messages/nodes.js";
import { byRank } from "../../../core/proposal/pre_vote.js";
import { memberOf, type NodeId, type Ruleset } from "../../../core/ruleset/ruleset.js";
import type { Leading } from "../../../core/state/leading.js";
import type { State } from "../../../core/state/state.js";
import { statusOf } from "../../../core/status/status.js";
import { activeAdminRequests } from "../../../core/view/active_requests.js";
import { isFresh, isNonVoter } from "../../../core/view/peers.js";
import { relayedFollowers } from "../../../core/view/relays.js";
import { switchoverRisks } from "../../../core/view/takeover.js";

const reportShape = z.object({
  /** The text of the desired ruleset in the running configuration. */
  desired: z.string(),
  /** Its members. */
  members: z.array(z.string()),
  /** Null while unknown, and without `automatic.zone`. */
  zone: z.string().nullable(),
  stopping: z.boolean(),
});

/** The field `membership` in the response to `Admin/Configuration`. */
export type MembershipReport = z.infer<typeof reportShape>;

/** Null if the sidecar runs without `automatic.membership`, or runs a version that lacks it. */
export function parseReport(json: string): MembershipReport | null {
  try {
    return z.object({ membership: reportShape }).parse(JSON.parse(json), { jitless: true }).membership;
  } catch {
    return null;
  }
}

export interface ObservedNode {
  readonly id: NodeId;
  /** Null if the node sent none. */
  readonly report: MembershipReport | null;
  readonly witness: boolean;
  /** The node is the leader, or a streaming member that votes. */
  readonly counts: boolean;
  /** The node streams and has nearly all WAL. */
  readonly caughtUp: boolean;
  /** A switchover to the node needs the consent of an operator. */
  readonly isUnfit?: boolean;
  /** The leader lets the node clone and stream, although it is not a member. */
  readonly invited: boolean;
  /** The node promised a higher term, so it streams only after it has become a member and caused an election. */
  readonly rejectsLeader: boolean;
  /** What the node is doing instead of streaming, for display. */
  readonly activity: string;
}

export interface Observation {
  readonly leader: NodeId;
  readonly ruleset: Ruleset;
  /** From the leader's running configuration. */
  readonly desired: DesiredRuleset;
  /** From the ConfigMap, of which all files are copies. Null outside Kubernetes, or if it could not be read. */
  readonly published: DesiredRuleset | null;
  /** The reachable nodes, including the leader, with the preferred successor first. */
  readonly nodes: readonly ObservedNode[];
  readonly paused: boolean;
  /** Describes the operation that a change must wait for; null if there is none. */
  readonly busy: string | null;
}

/** The statuses of the reachable peers. */
export function reachablePeers(state: State): NodeStatus[] {
  return Object.values(state.volatile.peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
}

export function observe(
  state: State,
  leading: Leading,
  reports: ReadonlyMap<NodeId, MembershipReport | null>,
): Omit<Observation, "desired" | "published"> {
  const rank = byRank(state);
  const nodes = [statusOf(state), ...reachablePeers(state)]
    .map((status) => ({
      ...observeNode(state, leading, status),
      report: reports.get(status.node) ?? reportInStatus(status),
    }))
    .sort((a, b) => rank(a.id, b.id));
  const { paused } = state.durable.pause;
  return { leader: state.config.self, ruleset: leading.ruleset, nodes, paused, busy: describeBusy(state, leading) };
}

/** After `helm rollback`, a leaving pod has lost its Service and cannot be asked, but its statuses still arrive. */
function reportInStatus({ problems = [] }: NodeStatus): MembershipReport | null {
  const isLeaving = problems.some(({ code }) => code === "leaving_cluster");
  return isLeaving ? { desired: "", members: [], zone: null, stopping: true } : null;
}

function observeNode(state: State, leading: Leading, status: NodeStatus): Omit<ObservedNode, "report"> {
  const { config, volatile } = state;
  const isRelayed = relayedFollowers(state).includes(status.node);
  const { node: id, incarnation } = status;
  const sender = lookUp(leading.liveIncarnations, id) === incarnation ? lookUp(leading.senders, id) : undefined;
  const isMember = memberOf(leading.ruleset, id)?.incarnation === incarnation;
  const votes = isMember && !isNonVoter(lookUp(volatile.peers, id));
  return {
    id,
    witness: status.witness !== undefined,
    counts: id === config.self || ((sender !== undefined || isRelayed) && status.streaming && votes),
    caughtUp: isRelayed || (sender !== undefined && sender.flushLsn + LAG_CAUGHT_UP_BYTES >= leading.quorumLsn),
    isUnfit: switchoverRisks(state, id).length > 0,
    invited: leading.invited.includes(id),
    rejectsLeader: status.promise > leading.term,
    activity: describeActivity(status),
  };
}

function describeActivity({ postgres, streaming, whyNot }: NodeStatus): string {
  if (postgres === "cloning" || postgres === "rewinding") return postgres;
  return streaming ? "catching up" : (whyNot ?? "not streaming yet");
}

function describeBusy(state: State, { change, decidedMarker, sweepAtMs }: Leading): string | null {
  const [request] = activeAdminRequests(state);
  if (request !== undefined) return request.description;
  if (change !== null || decidedMarker !== "durable") return "another ruleset change";
  // A change could not finish until the slots may be updated, and would prevent a switchover for that long.
  if (sweepAtMs !== null) return "the restart of the leader's sidecar";
  if (state.volatile.leaderTransfer !== null) return "a switchover";
  // A migration makes the followers ineligible, because a failover would lose rows. A new member would be eligible.
  return state.volatile.postgres.interlocks.isMigrating === true ? "an online migration" : null;
}
