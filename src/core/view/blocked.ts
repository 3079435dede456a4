/**
 * Adapts the reason for a blocked election or commit to the current state of the nodes. The election logic only
 * determines that a reply is missing. But a reachable node does not need to be started: its PostgreSQL may be starting,
 * cloning or failing, or it may reach a leader that this node cannot.
 */

import { joinMessages } from "../hints.js";
import { lookUp } from "../lookup.js";
import type { Blocked } from "../messages/nodes.js";
import { isLowOnDiskSpace } from "../messages/postgres_facts.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { TERM_NONE } from "../wal/position.js";
import { AWAITS_ADOPTION, hasLostState, recoveryHint, unmanagedNodes } from "./adoption.js";
import { LATE_SIDECAR_HINT } from "./health.js";
import { isFresh } from "./peers.js";
import { postgresState } from "./postgres.js";

/** The codes that `decide` returns if no replying node has data. */
const WITHOUT_DATA: ReadonlySet<string> = new Set([
  ...["founding_incomplete", "founded_already", "different_configuration", "nobody"],
  ...["restore_required", "repository_unchecked", "commit_guard_required"],
]);

/** The codes that indicate missing nodes. */
const WAITS_FOR_NODES: ReadonlySet<string> = new Set(["not_enough", "no_quorum", "founding_incomplete"]);

/** @returns `before` if the result is equal to it, so that nothing is published again. */
export function refineBlocked(state: State, blocked: Blocked, before: Blocked | null = null): Blocked {
  const now = describeBlocked(state, blocked);
  const same =
    now.code === before?.code &&
    now.reason === before.reason &&
    now.nextStep === before.nextStep &&
    now.missing.join() === before.missing.join();
  return same && before !== null ? before : now;
}

function describeBlocked(state: State, blocked: Blocked): Blocked {
  const { adopting } = state.durable;
  const unmanagedIds = adopting == null && WITHOUT_DATA.has(blocked.code) ? unmanagedNodes(state) : [];
  if (unmanagedIds.length > 0)
    return state.config.initial.awaitsAdoption ? AWAITS_ADOPTION : notAdopted(state, unmanagedIds);
  const holders = adopting == null && WITHOUT_DATA.has(blocked.code) ? nodesWithData(state) : [];
  if (holders.length > 0) return dataNotReady(state, holders);
  if (!WAITS_FOR_NODES.has(blocked.code)) return blocked;
  const reachable = blocked.missing.filter((id) => isReachable(state, id));
  if (reachable.length === 0) return blocked;
  if (state.volatile.leading?.suspension?.wasLate === true) return { ...blocked, nextStep: LATE_SIDECAR_HINT };
  const unreachableIds = blocked.missing.filter((id) => !reachable.includes(id));
  const full = reachable.filter((id) => hasFullDisk(state, id));
  const alternative = unreachableIds.length === 0 ? "" : `or bring ${unreachableIds.join(" or ")} back online`;
  if (full.length > 0) return { ...blocked, nextStep: joinMessages([freeSpaceHint(full), alternative]) };
  return {
    ...blocked,
    nextStep: joinMessages([
      ...reachable.map((id) => `${id} is running, but ${describeNodeState(state, id)}`),
      alternative,
    ]),
  };
}

function notAdopted(state: State, holders: readonly NodeId[]): Blocked {
  const formerMember = holders.find((id) => hasLostState(state, id));
  if (formerMember !== undefined) {
    const reason = `${formerMember} has the data of a cluster, but no usable state file`;
    return { code: "state_lost", reason, missing: [], nextStep: recoveryHint(state, formerMember) };
  }
  const who = `${holders.join(" and ")} ${holders.length > 1 ? "have" : "has"}`;
  return {
    code: "not_adopted",
    reason: `${who} unmanaged PostgreSQL data, which Quorate has left untouched`,
    missing: [],
    nextStep:
      "run quorate adopt to bootstrap the cluster from this data; to create an empty cluster instead, move the " +
      "data away and restart the sidecar",
  };
}

/**
 * The cluster exists and nodes with its data are running, so the hint must suggest neither a bootstrap nor removing
 * data.
 */
function dataNotReady(state: State, holders: readonly NodeId[]): Blocked {
  const each = joinMessages(holders.map((id) => `${id}: ${describeNodeState(state, id)}`));
  const up = holders.every(
    (id) => (lookUp(state.volatile.peers, id)?.status?.postgres ?? postgresState(state)) === "running",
  );
  const full = holders.filter((id) => hasFullDisk(state, id));
  const wait = up
    ? "run quorate explain to see what each of these nodes reports"
    : "wait for PostgreSQL to start; if it does not, check the sidecar log on these nodes";
  return {
    code: "data_not_ready",
    reason:
      `${holders.join(" and ")} ${holders.length > 1 ? "have" : "has"} the data, but cannot take part in an ` +
      `election yet (${each})`,
    missing: [],
    nextStep: full.length === 0 ? wait : freeSpaceHint(full),
  };
}

function nodesWithData(state: State): NodeId[] {
  const { config, durable, volatile } = state;
  const peers = Object.entries(volatile.peers).flatMap(([id, peer]) =>
    isFresh(state, peer) && peer.status.systemIdentifier !== null && peer.status.voter ? [id] : [],
  );
  const local = durable.systemIdentifier !== null && volatile.postgres.data === "present" ? [config.self] : [];
  return [...local, ...peers].sort();
}

export function hasFullDisk({ config, volatile }: State, id: NodeId): boolean {
  return isLowOnDiskSpace(id === config.self ? volatile.postgres : lookUp(volatile.peers, id)?.status);
}

/** Promotions have failed because of a full disk, and it is still full. */
export function blockedByFullDisk(id: NodeId): Blocked {
  return {
    code: "disk_full",
    reason: `${id} has the newest WAL, but could not be promoted because its disk is full`,
    missing: [],
    nextStep: freeSpaceHint([id]),
  };
}

/** The node was elected repeatedly without becoming established, and would win again. */
export function blockedByFollowers(id: NodeId): Blocked {
  return {
    code: "no_quorum",
    reason: `${id} could lead, but too few nodes are following it, and another election would not help`,
    missing: [],
    nextStep:
      "fix the clone or replication errors on the standbys; the primary accepts writes as soon as a quorum is " +
      "streaming",
  };
}

function freeSpaceHint(ids: readonly NodeId[]): string {
  return `free disk space on ${ids.join(" and ")}, or enlarge the disk; a leader is then elected automatically`;
}

function isReachable(state: State, id: NodeId): boolean {
  return id === state.config.self || isFresh(state, lookUp(state.volatile.peers, id));
}

/** Why a reachable node is not participating. */
function describeNodeState(state: State, id: NodeId): string {
  const { config, durable, volatile } = state;
  if (id === config.self) {
    const { data, fault } = volatile.postgres;
    const foreign = data === "present" && !durable.hadData;
    const serverState = postgresState(state);
    const now = serverState === "running" ? "it is not participating yet" : `its PostgreSQL server is ${serverState}`;
    return fault ?? (foreign ? "it has a data directory that it did not create" : now);
  }
  const status = lookUp(volatile.peers, id)?.status ?? null;
  if (status === null) return "it has not reported its status yet";
  if (status.whyNot !== null) return status.whyNot;
  if (status.postgres !== "running") return `its PostgreSQL server is ${status.postgres}`;
  if (volatile.leading?.suspension != null) return "it has not renewed the leader's lease";
  if (volatile.leading !== null) return "its PostgreSQL server is not streaming yet";
  if (status.work?.stalled === true) return `its step ${status.work.step} has stopped advancing`;
  if (status.leader !== null && ![config.self, id].includes(status.leader) && status.suspects === TERM_NONE)
    return `it can reach ${status.leader} while ${config.self} cannot: repair that connection`;
  return "it is not participating yet";
}
