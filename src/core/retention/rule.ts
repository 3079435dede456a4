/** Decides whether a copy of the data or a backup may be deleted (design/bootstrap.md#deleting-data). */

import type { Blocked } from "../messages/nodes.js";
import { satisfiedAll } from "../quorum/policy.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import { COMMITS_DISCARDED } from "../view/forks.js";
import { FORCE_REMOVED_HINT } from "../view/membership.js";
import { contains } from "../wal/history.js";
import { TERM_NONE } from "../wal/position.js";
import type {
  BackupExpiry,
  ClusterFacts,
  Deletion,
  ForceRemovedDataDeletion,
  KeptTailExpiry,
  NodeDataDeletion,
  PeerFacts,
  PreviousDataDeletion,
  ReplacedDataDeletion,
  StoredFacts,
  TailDeletion,
} from "./facts.js";

export const UNRECORDED_DATA = "data_elsewhere";

const KEEP_TAIL_MS = 7 * 24 * 3_600_000;
const KEPT_TAILS_MAX = 3;
const ACCEPT_LOSS = "To delete the data regardless, add --discard-old-data";

/** Returns null if the data may be deleted. An unknown fact never permits that. */
export function whyKeep(deletion: Deletion): Blocked<string> | null {
  switch (deletion.kind) {
    case "node_data":
      return whyClusterNeedsNode(deletion) ?? whyOnlyCopy(deletion);
    case "replaced_data":
      return whyKeepReplacedData(deletion);
    case "wal_tail":
      return whyKeepTail(deletion);
    case "kept_tail":
      return whyKeepCopyOfTail(deletion);
    case "previous_data":
      return whyKeepPreviousData(deletion);
    case "force_removed_data":
      return whyKeepForceRemovedData(deletion);
    case "backups":
      return whyKeepBackups(deletion);
  }
}

function keep(code: string, reason: string, nextStep: string, missing: readonly NodeId[] = []): Blocked<string> {
  return { code, reason, missing, nextStep };
}

/**
 * Returns null if a node's data may be renamed to make way for a clone. That deletes nothing, so the other members
 * matter only while the node still works.
 *
 * Example: two of five members have lost their state files. If each blocked the other, neither could be repaired.
 */
export function whyNotSetAside(deletion: NodeDataDeletion): Blocked<string> | null {
  const isWorking = deletion.cluster.nodes.some(({ id, defect }) => id === deletion.node && defect === false);
  return whyClusterNeedsNode(deletion, isWorking);
}

/**
 * If every other member streams from the leader and they are a quorum, they have all commits of its history.
 *
 * Example: n1 leads n2 and n3 under `majority`. The data of n3 may be deleted while n2 streams. While n2 is down, the
 * newest commits are only on n1 and n3, so the deletion would leave a single copy.
 */
function whyClusterNeedsNode({ node, cluster }: NodeDataDeletion, checksMembers = true): Blocked<string> | null {
  const { leader, ruleset } = cluster;
  if (leader === node) return keep("leads", `${node} is the leader`, "run quorate switchover first");
  if (ruleset === null)
    return keep(
      "rules_change",
      "a membership or policy change is in progress",
      "wait until the change is complete (see quorate status), then try again",
    );
  if (cluster.isPaused) return keep("paused", "automatic failover is paused", "run quorate resume, then try again");
  if (!checksMembers) return null;
  const others = ruleset.members.filter(({ id }) => id !== node);
  for (const { id, witness } of others) {
    const peer = cluster.nodes.find((each) => each.id === id) ?? { id, defect: "is unreachable", isDataSuspect: null };
    const needed = `so the data on ${node} may be needed`;
    const defect =
      peer.defect || (blocksAsSuspect(peer, node, cluster) && "reports corruption, a missing disk or a failing start");
    if (defect !== false)
      return keep("others_amiss", `${id} ${defect}, ${needed}`, `repair ${id} first; see quorate status`, [id]);
    if (witness !== true && peer.isDataSuspect === null)
      return keep("not_checked", `${id} has not checked its disks yet, ${needed}`, "try again in a minute", [id]);
  }
  if (satisfiedAll([ruleset], leader, new Set(others.map(({ id }) => id)))) return null;
  return keep(
    "needed",
    `${node} is needed for the quorum of leader ${leader}`,
    "add another node first, or change the durability policy",
  );
}

/**
 * A follower with corrupt pages still has all WAL, so it blocks only the deletion of a copy that is known to work.
 *
 * Example: n1 leads and is intact, and n2 and n3 are corrupt. If each blocked the other, neither could be repaired.
 */
function blocksAsSuspect(peer: PeerFacts, node: NodeId, { leader, nodes }: ClusterFacts): boolean {
  if (peer.isDataSuspect !== true) return false;
  if (peer.id === leader || peer.isOnlyCorrupt !== true) return true;
  return nodes.some(({ id, defect, isDataSuspect }) => id === node && defect === false && isDataSuspect !== true);
}

/**
 * Whether the data may have commits from outside the leader's history.
 *
 * Example: n1 is force-removed while it is down, so its state file looks like that of any member. The leader lists n1
 * as removed, but the state file lists no node: the data predates the removal.
 */
function whyOnlyCopy(deletion: NodeDataDeletion): Blocked<string> | null {
  const { node, stored, cluster } = deletion;
  if (!deletion.hasData) return null;
  if (stored === null)
    return keep(
      UNRECORDED_DATA,
      `the state file of ${node} is unreadable or has no record of its data, which may be the only copy`,
      "save a copy of the data, such as a volume snapshot, then add --discard-old-data",
    );
  const isListed = cluster.removedNodes?.includes(node) === true && !isMember(deletion);
  if (stored.isForceRemoved || (isListed && differsInRemovals(deletion, stored)))
    return keep(
      "force_removed",
      `${node}, or the leader that it followed, was force-removed, so its data may be the only copy of lost commits`,
      `with the sidecar of ${node} running, ${FORCE_REMOVED_HINT}`,
    );
  if (stored.hasDiscardedCommits)
    return keep(
      COMMITS_DISCARDED,
      `${node} has committed WAL that leader ${cluster.leader} lacks`,
      `let the sidecar of ${node} run: it sets this data aside and clones the leader`,
    );
  return deletion.acceptsLoss ? null : whyOutsideHistory(deletion, stored);
}

/**
 * Example: n3 has recorded 2:0/90 as committed. If the leader's timeline 3 begins at 2:0/A0, the leader has those
 * commits. If it begins at 2:0/50, n3 may have their only copy.
 */
function whyOutsideHistory(deletion: NodeDataDeletion, stored: StoredFacts): Blocked<string> | null {
  const { node, isWitness, cluster } = deletion;
  const rejoin = `let the sidecar of ${node} run until it is streaming. ${ACCEPT_LOSS}`;
  if (stored.systemIdentifier !== cluster.systemIdentifier)
    return keep(
      "other_system",
      `the data of ${node} has system identifier ${stored.systemIdentifier}, which is not that of leader ${cluster.leader}`,
      `check which data is correct. ${ACCEPT_LOSS}`,
    );
  if (differsInRemovals(deletion, stored))
    return keep(
      "predates_removal",
      `${node} has not rejoined since a forced removal, so its data may be the only copy of lost commits`,
      rejoin,
    );
  const restores = [stored.restoreTerm, cluster.restoreTerm];
  if (!isWitness && restores.some((term) => term > stored.settledRestore))
    return keep(
      "previous_data_needed",
      `${node} has not rejoined since the last restore, so quorate restore --undo may need its data`,
      rejoin,
    );
  if (stored.committed !== null && contains(cluster.history, stored.committed)) return null;
  return keep("commits_unverified", `leader ${cluster.leader} may lack commits that ${node} has`, rejoin);
}

function isMember({ node, cluster: { ruleset } }: NodeDataDeletion): boolean {
  return ruleset !== null && memberOf(ruleset, node) !== undefined;
}

/** Terms prove nothing here, because both sides of a fork may have used them. */
function differsInRemovals({ cluster: { removedNodes } }: NodeDataDeletion, stored: StoredFacts): boolean {
  return !sameItems([...removedNodes].sort(), [...stored.removedNodes].sort());
}

/**
 * Otherwise WAL outside the leader's history is the unacknowledged tail of a former leader.
 *
 * Example: n1 wrote up to 2:0/90, and timeline 3 begins at 2:0/50. Its data is deleted after the clone, unless n1 has
 * recorded that a quorum had flushed WAL beyond 2:0/50.
 */
function whyKeepReplacedData(data: ReplacedDataDeletion): Blocked<string> | null {
  if (data.isInLeadersHistory || !(data.hasDiscardedCommits || data.isWitnessBeforeRemoval)) return null;
  return keep(COMMITS_DISCARDED, "the replaced data may have commits that the leader lacks", "copy what is needed");
}

/** Example: n1 has recorded 2:0/90 as committed. It never truncates its WAL for a timeline that begins at 2:0/50. */
function whyKeepTail(tail: TailDeletion): Blocked<string> | null {
  const next = "wait for the rewind or clone";
  if (tail.isPreviousData) return keep("previous_data_needed", "quorate restore --undo may need this data", next);
  // The election proves that the tail has no acknowledged commit. This position only reveals a node that lost WAL.
  if (tail.committed === null || contains(tail.history, tail.committed)) return null;
  return keep(COMMITS_DISCARDED, "the new history lacks commits that a quorum has acknowledged", next);
}

function whyKeepCopyOfTail({ ageMs, newer }: KeptTailExpiry): Blocked<string> | null {
  if (ageMs >= KEEP_TAIL_MS || newer >= KEPT_TAILS_MAX) return null;
  return keep("recent", "the truncated WAL is kept for inspection", "wait until it expires");
}

/**
 * Example: n1 sets its data aside for a restored copy, and fails before it is established as the leader. The restore
 * may never take effect, so the cluster may still need the commits in that data.
 */
function whyKeepPreviousData({ isRestoring, isRestoreSettled }: PreviousDataDeletion): Blocked<string> | null {
  if (isRestoring === false && isRestoreSettled === true) return null;
  const cause = isRestoring ? "a restore is in progress" : "this node does not have the data of an established leader";
  return keep(
    "previous_data_needed",
    `the previous data may be the only copy of acknowledged commits, because ${cause}`,
    "wait until quorate status shows a leader and this node is streaming",
  );
}

/**
 * Example: n1 acknowledged 4:0/60, was force-removed at 4:0/50, and has rejoined. Until `quorate lost-commits` has saved the
 * commits in between, they exist only in old data.
 */
function whyKeepForceRemovedData({ isLossSaved, acceptsLoss }: ForceRemovedDataDeletion): Blocked<string> | null {
  if (isLossSaved === true || acceptsLoss) return null;
  return keep(
    "loss_not_saved",
    "the old data may hold the only copy of commits that were not saved",
    "run quorate lost-commits and copy what is needed, then repeat the command",
  );
}

/**
 * A full backup follows every restore and undo, so a few attempts would expire all backups from before a mistake.
 *
 * Example: two full backups are retained. A restore to the wrong time and its undo add two, which would expire the
 * backup that the next attempt needs.
 */
function whyKeepBackups({ restoreTerm, members }: BackupExpiry): Blocked<string> | null {
  if (restoreTerm === TERM_NONE) return null;
  // Until a member has rejoined, its data directory is the previous data.
  const holders = members
    .filter((member) => member.keepsPreviousData !== false || (member.decidedTerm ?? TERM_NONE) <= restoreTerm)
    .map(({ id }) => id);
  if (holders.length === 0) return null;
  return keep(
    "previous_data_needed",
    `the data that a restore replaced may still exist on ${holders.join(" and ")}`,
    "once all members are streaming, run quorate restore --remove-previous",
    holders,
  );
}
