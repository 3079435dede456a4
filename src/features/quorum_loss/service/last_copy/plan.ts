/** Compares all reachable sources of WAL with this node's data directory. Changes nothing. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { NO_RESPONSE } from "../../../../admin_client/sidecars/json_request.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { FORCED_PROMOTION_LEAP } from "../../../../core/limits.js";
import { lookUp } from "../../../../core/lookup.js";
import { regionOf } from "../../../../core/ruleset/regions.js";
import type { NodeIdentity } from "../../../../core/ruleset/ruleset.js";
import { isFormerMember } from "../../../../core/view/adoption.js";
import { isFresh } from "../../../../core/view/peers.js";
import { formatLsn, parseLsn } from "../../../../core/wal/lsn.js";
import { comparePositions, type Position, TERM_NONE, type Term } from "../../../../core/wal/position.js";
import { errorMessage, hasCode } from "../../../../platform/errors.js";
import { watchProgress } from "../../../../platform/progress.js";
import { aboutRepository, ownRepositories } from "../../../../postgres/backup_repository/read_each.js";
import type { ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { isRewindIncomplete } from "../../../../postgres/data_directory/data_dir.js";
import { timelineOfHistoryFile } from "../../../../postgres/data_directory/history_file.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import type { Job } from "../../../../sidecar/node/jobs.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { bestCopy, endOf, relationOf, type WalExtent } from "../../decide/last_copy.js";
import { findUnreadSource, type RespondingNode } from "../../decide/unread_sources.js";
import type { LastCopyPlanJson, NodeReport, Obstacle, SourceJson } from "../../schema/last_copy.js";
import { type ArchivedRange, surveyArchive } from "./archive_sources.js";
import { compareWithOwn } from "./comparison.js";
import { findDiskObstacle } from "./disks.js";
import { askPeer, lastCommitOf, readPeerSegment } from "./node_sources.js";
import { type ArchiveState, checkDataIsOwn, type SegmentSightings, watchArchives } from "./original.js";
import { describeShortWal, type OwnWal, readOwnWal } from "./own_wal.js";
import { checkSnapshot, describeCopy } from "./snapshot.js";

/** Listing or fetching segments takes longer than the first response. */
const SILENCE_FACTOR = 3;

export interface LastCopyPlan {
  readonly json: LastCopyPlanJson;
  /** The timeline of the promotion. */
  readonly term: Term;
  /** The sources that continue the directory, in the order of their use. */
  readonly archive: (ArchivedRange & { readonly repository: ReadOnlyRepository }) | null;
  readonly peer: (WalExtent & { readonly node: NodeConfig }) | null;
  readonly knownMembers: readonly NodeIdentity[];
  /** The archives that must not advance until the plan is executed. */
  readonly stillArchives: readonly ArchiveState[];
}

interface Planning {
  readonly context: NodeContext;
  readonly start: SafeStartOptions;
  readonly self: NodeReport;
  readonly job: Job;
  readonly verifies: boolean;
  readonly archiveMs: number;
  readonly asCopy: boolean;
  readonly assumesLost: boolean;
  /** Since its start, this sidecar has reached a leader, so it is no snapshot that was booted elsewhere. */
  readonly hasSeenLeader: boolean;
  readonly sightings: SegmentSightings;
}

export async function planLastCopy(planning: Planning): Promise<LastCopyPlan> {
  const { context, start, self, job, verifies, asCopy, assumesLost, hasSeenLeader } = planning;
  const unusable =
    (await findDiskObstacle(start)) ??
    (await (asCopy ? checkSnapshot(context, start, job.signal) : checkDataIsOwn(context, assumesLost)));
  if (unusable !== null) return refusedPlan(self, self.obstacle ?? unusable);
  job.progress(`reading the WAL of ${self.node}`);
  const own = await readOwnWal(start.dataDir, verifies);
  job.progress("reading the WAL archive (--skip-archive omits it)");
  const archives = await compareArchives(planning, own);
  job.progress("comparing the WAL of the other nodes");
  const peers = asCopy ? NO_PEERS : await comparePeers(planning, own, archives.used);
  const sources = [await describeOwn(planning, own), ...archives.sources, ...peers.sources];
  const reports = [self, ...peers.reports];
  const reached = (peers.used ?? archives.used ?? own).end;
  const isShort = reached.lsn < own.consistentAt;
  const isRewinding = await isRewindIncomplete(start.dataDir);
  const times = sources.flatMap(({ use, last_commit }) =>
    use === "kept" || use === "used" ? (last_commit ?? []) : [],
  );
  const stillArchives = assumesLost ? [] : archives.states;
  const mayBeRunning = !hasSeenLeader || (verifies && archives.isAhead);
  const json = {
    node: self.node,
    sources,
    missing_after: times.sort().at(-1) ?? null,
    inconsistent: isRewinding ? "pg_rewind has not finished" : isShort ? describeShortWal(own) : null,
    obstacle:
      findPlanObstacle(planning, reports) ??
      findUnreadSource(self, sources, peers.responding) ??
      (isShort && !own.hasCheckpoint ? cannotOpen(start, own) : null) ??
      (mayBeRunning ? await watchArchives(context, stillArchives, job, planning.sightings) : null),
    copy: asCopy ? await describeCopy(context, start) : undefined,
  };
  const local = (await readdir(join(start.dataDir, "pg_wal"))).flatMap((name) => timelineOfHistoryFile(name) ?? []);
  const known = [archives.highest, own.end.timeline, ...local, ...reports.map((each) => BigInt(each.highest_term))];
  // The lost nodes may have archived timelines that no source shows, or may still be running.
  // A copy without a repository leaves timelines to its original, so that `restore_from` can refresh it.
  const hasRegions = context.config.nodes.some((node) => regionOf(node) !== null);
  const leaps = asCopy ? start.repository === undefined : !archives.areAllRead || hasRegions;
  const term = known.reduce((a, b) => (a > b ? a : b)) + 1n + (leaps ? FORCED_PROMOTION_LEAP : 0n);
  const knownMembers = reports.flatMap(({ members }) => members);
  return { json, term, archive: archives.used, peer: peers.used, knownMembers, stillArchives };
}

const NO_PEERS = { used: null, reports: [], responding: [], sources: [] };

function refusedPlan({ node, wal }: NodeReport, obstacle: Obstacle): LastCopyPlan {
  const own = {
    name: node,
    kind: "data",
    use: "kept",
    end: wal?.end ?? null,
    last_commit: wal?.last_commit ?? null,
    detail: null,
  } as const;
  const json = { node, sources: [own], missing_after: null, inconsistent: null, obstacle };
  return { json, term: TERM_NONE, archive: null, peer: null, knownMembers: [], stillArchives: [] };
}

const positionJson = ({ timeline, lsn }: Position) => ({ timeline: Number(timeline), lsn: formatLsn(lsn) });

function unavailable(name: string, kind: SourceJson["kind"], detail: string): SourceJson {
  return { name, kind, use: "unavailable", end: null, last_commit: null, detail };
}

async function describeOwn({ start, self }: Planning, { files, end }: OwnWal): Promise<SourceJson> {
  const directories = [join(start.dataDir, "pg_wal")];
  const wal = files && { directories, history: files.history, segmentBytes: Number(files.segmentBytes), end };
  const last_commit = wal && (await lastCommitOf({ ...wal, major: start.binaries.major }));
  const detail =
    self.wal !== null && endOf(self).lsn > end.lsn ? `unreadable WAL follows, up to ${self.wal.end.lsn}` : null;
  return { name: self.node, kind: "data", use: "kept", end: positionJson(end), last_commit, detail };
}

async function compareArchives({ start, job: { signal }, archiveMs, verifies }: Planning, own: OwnWal) {
  const repositories = archiveMs === 0 ? [] : ownRepositories(start);
  const nameOf = ({ config }: ReadOnlyRepository) =>
    config.repo === undefined ? "archive" : `archive repo${config.repo}`;
  const ranges: NonNullable<LastCopyPlan["archive"]>[] = [];
  const failed: SourceJson[] = [];
  const states: ArchiveState[] = [];
  let highest = 0n;
  // An election needs no archive, so a repository that hangs after its first response must not prevent it.
  const limitMs = verifies ? Number.POSITIVE_INFINITY : SILENCE_FACTOR * archiveMs;
  for (const repository of repositories)
    try {
      const survey = await watchProgress({ limitMs, signal }, (watched) =>
        surveyArchive({ start, repository, own, signal: watched }, archiveMs),
      );
      ranges.push(...survey.ranges.map((range) => ({ ...range, repository })));
      const { lastSegment } = survey;
      if (lastSegment !== null)
        states.push({ repository, lastSegment, lastCommit: survey.ranges[0]?.lastCommit ?? null });
      if (survey.highestTimeline > highest) highest = survey.highestTimeline;
    } catch (error) {
      signal.throwIfAborted();
      failed.push(unavailable(nameOf(repository), "archive", aboutRepository(repository, errorMessage(error))));
    }
  const used = furthest(ranges.filter(({ relation }) => relation === "ahead"));
  const sources = ranges.map((range): SourceJson => {
    const { repository, relation, end, lastCommit } = range;
    const use = range === used ? "used" : relation === "ahead" ? "covered" : relation;
    return {
      name: nameOf(repository),
      kind: "archive",
      use,
      end: positionJson(end),
      last_commit: lastCommit,
      detail: null,
    };
  });
  return {
    used,
    highest,
    states,
    isAhead: ranges.some(({ relation }) => relation !== "covered"),
    sources: [...sources, ...failed],
    areAllRead: repositories.length > 0 && failed.length === 0,
  };
}

function furthest<T extends WalExtent>(extents: readonly T[]): T | null {
  return [...extents].sort((a, b) => comparePositions(b.end, a.end))[0] ?? null;
}

async function comparePeers({ context, start, self, verifies }: Planning, own: OwnWal, archive: WalExtent | null) {
  const size = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
  const reports: NodeReport[] = [];
  const connectedStatus = ({ id }: NodeConfig) => {
    const { state } = context.core.loop;
    const peer = lookUp(state.volatile.peers, id);
    return isFresh(state, peer) ? peer.status : null;
  };
  const compare = async (node: NodeConfig) => {
    const kind = node.witness ? "witness" : "data";
    const failed = (detail: string) => ({ json: unavailable(node.id, kind, detail), ahead: null });
    // A plan that can be executed also tries a node whose first status may not have arrived yet.
    if (!verifies && connectedStatus(node) === null) return failed("unreachable");
    try {
      const report = await askPeer(context, node, { kind: "inspect" }, "report");
      reports.push(report);
      const { wal, system_identifier } = report;
      if (wal === null || system_identifier !== self.system_identifier) return failed("no usable WAL of this database");
      const ancestors = wal.ancestors.map(({ timeline, end }) => ({ timeline: BigInt(timeline), end: parseLsn(end) }));
      const extent = { history: { timeline: endOf(report).timeline, ancestors }, end: endOf(report), node };
      const read = (number: bigint) => readPeerSegment(context, node, number);
      const toOwn = await compareWithOwn(own, extent, read);
      const relation = toOwn === "ahead" && archive !== null ? relationOf(archive, extent) : toOwn;
      const isUsable = relation === "ahead" && (await read((archive ?? own).end.lsn / size)) !== null;
      const use = relation !== "ahead" ? relation : isUsable ? "covered" : "gap";
      const json: SourceJson = { name: node.id, kind, use, end: wal.end, last_commit: wal.last_commit, detail: null };
      return { json, ahead: isUsable ? extent : null };
    } catch (error) {
      const isSilent = hasCode(error, NO_RESPONSE) && connectedStatus(node) === null;
      return failed(isSilent ? "unreachable" : errorMessage(error));
    }
  };
  const others = context.config.nodes.filter(({ id }) => id !== self.node);
  const compared = await Promise.all(others.map(compare));
  const responding = others.flatMap((node): RespondingNode[] => {
    const [status, report = null] = [connectedStatus(node), reports.find((each) => each.node === node.id)];
    return status === null && report === null ? [] : [{ id: node.id, report }];
  });
  const used = furthest(compared.flatMap(({ ahead }) => ahead ?? []));
  const sources = compared.map(
    ({ json }): SourceJson => (json.name === used?.node.id ? { ...json, use: "used" } : json),
  );
  return { used, reports, responding, sources };
}

function findPlanObstacle({ context, self }: Planning, reports: readonly NodeReport[]): Obstacle | null {
  const reachable = reports.find(({ obstacle }) => obstacle !== null)?.obstacle;
  if (reachable != null) return reachable;
  const { unmanaged } = context.core.loop.state.volatile.postgres;
  if (unmanaged !== null && !isFormerMember(unmanaged))
    return {
      code: "no_cluster",
      reason: `the data directory of ${self.node} does not belong to a Quorate cluster`,
      next_step: "run quorate adopt to bootstrap a cluster from it",
    };
  const other = reports.find(({ system_identifier: id }) => id !== null && id !== self.system_identifier);
  if (other !== undefined)
    return {
      code: "mixed_clusters",
      reason: `${self.node} has system identifier ${self.system_identifier}, but ${other.node} has ${other.system_identifier}`,
      next_step: "stop the sidecar of the node that has the wrong database",
    };
  const best = bestCopy(reports) ?? self;
  if (best === self) return null;
  return {
    code: "better_survivor",
    reason: `${best.node} has ${self.is_intact ? "later commits than" : "intact data, unlike"} ${self.node}`,
    next_step: `run quorate force-remove --keep ${best.node}. To keep ${self.node} anyway, first stop the sidecar of ${best.node}`,
  };
}

function cannotOpen({ repository }: SafeStartOptions, { end }: OwnWal): Obstacle {
  const restore = repository === undefined ? "restore a backup" : "restore the cluster from its repository";
  return {
    code: "cannot_open",
    reason: `PostgreSQL cannot open the data directory: no source has the WAL at ${formatLsn(end.lsn)}, which recovery needs`,
    next_step: `put that WAL into pg_wal, or ${restore}. Keep the directory, and see docs/operations/disaster-recovery.md#damaged-wal`,
  };
}
