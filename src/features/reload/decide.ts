/**
 * Decides when this node reloads its file or restarts PostgreSQL under `automatic.reload`. Performs no I/O.
 *
 * There is no coordinator: each node acts only on itself, and announces its intent as a warning in its status. The
 * decisions depend on the current state alone, so they resume after a leader change or a restart of the sidecar.
 */

import type { PendingSetting } from "../../core/messages/postgres_facts.js";

/** The kubelet updates a mounted file up to 90 s later in one pod than in another. */
export const DISTRIBUTION_MS = 120_000;
/** How long a reload waits for a member that is down. A restart of its host or pod usually takes less. */
export const MEMBER_WAIT_MS = 60_000;
/** Without a leader, a reload waits this many failure detection timeouts for an election. The file may be the fix. */
export const ELECTION_WAIT_FACTOR = 10;
/**
 * How long the cluster must have been healthy, without any restart, before PostgreSQL is restarted. A rolling update of
 * the pods or hosts stops its next node sooner, so it finishes first.
 */
export const QUIET_MS = 20_000;

export interface NodeView {
  readonly id: string;
  readonly member: boolean;
  /** PostgreSQL is running, as the primary or as a streaming standby. */
  readonly available: boolean;
  /** A clone or a rewind is in progress. */
  readonly rejoining: boolean;
  readonly mayLead: boolean;
  /** The node has a changed file that is not applied yet. */
  readonly reloadPending: boolean;
  readonly restartPending: boolean;
  /** The node is ready to reload or restart, and waits only for its turn. */
  readonly queued: boolean;
  /** The node is restarting its sidecar or PostgreSQL, or is switching over. */
  readonly busy: boolean;
  /** The failure detection timeout that the node runs with. Null if unknown. */
  readonly detectMs: number | null;
  /** Whether the node runs with the nodes and parameters of this node's file. */
  readonly hasSameFile: boolean;
}

export interface ClusterView {
  readonly self: NodeView;
  readonly peers: readonly NodeView[];
  /** Null unless a leader is established. */
  readonly leader: string | null;
  readonly healthy: boolean;
  readonly paused: boolean;
  /** The cluster-wide settings may still be rolled back. */
  readonly settingsUnconfirmed: boolean;
  readonly commitsBlocked: boolean;
  /** This node leads, and has logical slots that no standby copies. */
  readonly hasSoleSlots: boolean;
  /** The ruleset is being changed. On the leader: its next sidecar could not resume the term. */
  readonly membersChanging: boolean;
}

export type WaitCode =
  | "request_running"
  | "rejoining"
  | "no_leader"
  | "members_changing"
  | "members_down"
  | "followers_first"
  | "detect_order"
  | "conflict"
  | "files_differ"
  | "paused"
  | "unconfirmed"
  | "no_successor"
  | "slots_lost"
  | "not_healthy"
  | "not_quiet"
  | "refused";

export interface Wait {
  readonly kind: "wait";
  readonly code: WaitCode;
  readonly reason: string;
}

export type Action =
  | { readonly kind: "reload" }
  | { readonly kind: "restart" }
  | { readonly kind: "switchover"; readonly to: string | null };

export const wait = (code: WaitCode, reason: string): Wait => ({ kind: "wait", code, reason });
const names = (nodes: readonly Pick<NodeView, "id">[]) => nodes.map(({ id }) => id).join(" and ");

export interface ChangedFile {
  /** The nodes in the file. */
  readonly listed: readonly string[];
  /** This node's failure detection timeout in the file, and in the running sidecar. */
  readonly detectMs: { readonly file: number; readonly running: number };
  /** The reload would restart PostgreSQL, as after a change of `archive_command`. */
  readonly restartsPostgres: boolean;
  /** The time since the file changed. */
  readonly ageMs: number;
}

/** @param waitedMs how long this node has been waiting without interruption. */
export function decideReload(cluster: ClusterView, file: ChangedFile, waitedMs: number): Action | Wait {
  const { self, leader } = cluster;
  if (self.busy) return wait("request_running", "a restart or switchover is in progress on this node");
  if (self.rejoining) return wait("rejoining", "a reload would abort the clone or rewind of this node");
  if (leader === null)
    return waitedMs < ELECTION_WAIT_FACTOR * file.detectMs.running
      ? wait("no_leader", "no leader is established")
      : { kind: "reload" };
  const blocker = checkDetectOrder(cluster, file) ?? (waitedMs < MEMBER_WAIT_MS ? checkSettled(cluster, file) : null);
  if (blocker !== null) return blocker;
  // If commits are blocked, a new election costs nothing, and the file may be the fix.
  if (leader !== self.id || cluster.commitsBlocked) return { kind: "reload" };
  if (cluster.membersChanging) return MEMBERS_CHANGING;
  if (!file.restartsPostgres || isSingleNode(cluster)) return { kind: "reload" };
  // The lower timeout must reach the leader first, and the other change must reach it last.
  if (file.detectMs.file < file.detectMs.running)
    return wait("conflict", "timings.detect cannot be lowered together with a change that restarts PostgreSQL");
  return decideSwitchover(cluster, file);
}

function isSingleNode({ peers }: ClusterView): boolean {
  return !peers.some(({ member }) => member);
}

const MEMBERS_CHANGING = wait("members_changing", "the members or the policy are being changed");

/** The conditions that delay a reload for a limited time. Members that the file omits are not expected to return. */
function checkSettled(cluster: ClusterView, { listed, detectMs }: ChangedFile): Wait | null {
  const { self, peers, leader } = cluster;
  if (cluster.membersChanging) return MEMBERS_CHANGING;
  const down = peers.filter(({ id, member, available }) => member && !available && listed.includes(id));
  if (down.length > 0) return wait("members_down", `${names(down)}: down or not streaming`);
  if (leader !== self.id || detectMs.file < detectMs.running) return null;
  const earlier = peers.filter(({ available, reloadPending }) => available && reloadPending);
  return earlier.length === 0 ? null : wait("followers_first", `${names(earlier)} must reload first`);
}

interface DetectView extends Pick<ClusterView, "leader"> {
  readonly self: Pick<NodeView, "id">;
  readonly peers: readonly Pick<NodeView, "id" | "member" | "available" | "detectMs">[];
}

/**
 * A follower grants no longer lease than its own `timings.detect` allows, and a leader whose lease is too short is
 * fenced. So the leader's timeout must never exceed a follower's: it is raised last, and lowered first.
 */
export function checkDetectOrder(
  { self, peers, leader }: DetectView,
  { detectMs, listed }: Pick<ChangedFile, "detectMs" | "listed">,
): Wait | null {
  const { file, running } = detectMs;
  const others = peers.filter(({ id, member, available }) => member && available && listed.includes(id));
  const earlier =
    leader === self.id
      ? others.filter((peer) => file > running && (peer.detectMs ?? 0) < file)
      : others.filter((peer) => file < running && peer.id === leader && (peer.detectMs ?? running) > file);
  return earlier.length === 0
    ? null
    : wait("detect_order", `${names(earlier)} must apply the new timings.detect first`);
}

/** The leader applies a file that restarts PostgreSQL as a follower. */
function decideSwitchover(cluster: ClusterView, file: ChangedFile): Action | Wait {
  const { peers } = cluster;
  if (cluster.paused) return wait("paused", "a switchover is required, but the cluster is paused");
  if (cluster.hasSoleSlots) return wait("slots_lost", "a switchover is required, but it would destroy a logical slot");
  const candidates = peers.filter(({ member, available, mayLead }) => member && available && mayLead);
  const listed = candidates.filter(({ id }) => file.listed.includes(id));
  const [first] = listed;
  if (first === undefined) return wait("no_successor", "a switchover is required, but no other node can lead");
  // Otherwise the next leader would have to switch over too.
  const outdated = checkSameFile(cluster, file);
  return outdated ?? { kind: "switchover", to: listed.length === candidates.length ? null : first.id };
}

/** The files of different hosts may differ permanently, so only a reload that is known to be pending waits for ever. */
function checkSameFile({ peers }: ClusterView, { listed, ageMs }: Pick<ChangedFile, "listed" | "ageMs">): Wait | null {
  const outdated = peers.filter(
    ({ id, available, reloadPending, hasSameFile }) =>
      available && listed.includes(id) && (reloadPending || (!hasSameFile && ageMs < DISTRIBUTION_MS)),
  );
  return outdated.length === 0 ? null : wait("files_differ", `${names(outdated)} must load the same file first`);
}

/** @param quietMs how long the cluster has been healthy without any restart. */
export function decideRestart(
  cluster: ClusterView,
  file: Pick<ChangedFile, "listed" | "ageMs">,
  quietMs: number,
): Action | Wait {
  const { self, peers, leader } = cluster;
  if (self.busy) return wait("request_running", "a restart or switchover is in progress on this node");
  if (cluster.paused) return wait("paused", "the cluster is paused");
  if (!cluster.healthy) return wait("not_healthy", "the cluster is not healthy");
  if (cluster.settingsUnconfirmed) return wait("unconfirmed", "the cluster-wide settings are not confirmed");
  if (cluster.membersChanging) return MEMBERS_CHANGING;
  const outdated = checkSameFile(cluster, file);
  if (outdated !== null) return outdated;
  if (leader === self.id && !isSingleNode(cluster)) {
    const earlier = peers.filter(({ member, restartPending }) => member && restartPending);
    if (earlier.length > 0) return wait("followers_first", `${names(earlier)} must restart first`);
    if (!peers.some(({ member, available, mayLead }) => member && available && mayLead))
      return wait("no_successor", "a switchover is required, but no other node can lead");
  }
  if (quietMs < QUIET_MS) return wait("not_quiet", `the cluster must have been healthy for ${QUIET_MS / 1000} s`);
  return { kind: "restart" };
}

/**
 * Whether no other node is busy or is queued ahead of this one. Followers are ordered by name, and the leader is last.
 * A node acts once this has held for longer than its own announcement needs to reach the others, so that of two nodes
 * at least one has received the other's.
 */
export function isNextInQueue({ self, peers, leader }: ClusterView): boolean {
  const isAhead = ({ id }: NodeView) => id !== leader && (self.id === leader || id < self.id);
  return !peers.some((peer) => peer.busy || (peer.queued && isAhead(peer)));
}

export interface PendingRestart {
  readonly postmasterPid: number;
  readonly pending: readonly PendingSetting[];
}

/** The parameters that are still pending although PostgreSQL was restarted for them. Another restart would not help. */
export function unappliedSettings(requested: PendingRestart | null, now: PendingRestart): readonly PendingSetting[] {
  if (requested === null || requested.postmasterPid === now.postmasterPid) return [];
  return now.pending.filter(({ name, to }) => requested.pending.some((each) => each.name === name && each.to === to));
}
