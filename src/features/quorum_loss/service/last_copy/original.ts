/** Finds evidence that the node is a copy of a cluster that still runs: design/membership.md#opening-the-last-copy */
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterConfig, NodeConfig } from "../../../../config/cluster_config.js";
import { snapshotHint } from "../../../../core/hints.js";
import { abortAfter } from "../../../../platform/polling.js";
import type { ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import { describeRepository, repositoryId } from "../../../../postgres/backup_repository/settings.js";
import { isUnfinishedCopy, readClusterName } from "../../../../postgres/data_directory/origin.js";
import { unfinishedCopy } from "../../../../sidecar/node/inactive_node.js";
import type { Job } from "../../../../sidecar/node/jobs.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { archiveIntervalMs } from "../../decide/last_copy.js";
import type { Obstacle } from "../../schema/last_copy.js";
import { findTraceOfOtherCluster } from "./former_cluster.js";

const POLL_MS = 2_000;
const LISTING_MS = 10_000;
const IF_LOST = "If the original is lost for good, add --assume-lost";

export async function checkDataIsOwn({ config, node, environment }: NodeContext, assumesLost: boolean) {
  if (await isUnfinishedCopy(environment.dataDir)) {
    const { reason, nextStep } = unfinishedCopy(node.id);
    return { code: "unfinished_copy", reason, next_step: nextStep };
  }
  if (assumesLost || environment.durable.hadData) return null;
  const origin = await describeOtherOrigin(environment.dataDir, config, node);
  if (origin === null) return null;
  return {
    code: "other_cluster",
    reason: `the data of ${node.id} ${origin}, whose subscriptions ${config.cluster} would take over`,
    next_step: `to make an independent copy, run quorate open-snapshot ${node.id}. ${IF_LOST}`,
  };
}

async function describeOtherOrigin(dataDir: string, config: ClusterConfig, node: NodeConfig): Promise<string | null> {
  const name = await readClusterName(dataDir);
  if (name !== null) return name === config.cluster ? null : `is from cluster ${name}`;
  const trace = await findTraceOfOtherCluster(dataDir, config.nodes);
  if (trace !== null) return `may be from another cluster (${trace})`;
  // Only a copy's configuration has masking.
  return node.masking === undefined ? null : "may be from another cluster";
}

export interface ArchiveState {
  readonly repository: ReadOnlyRepository;
  readonly lastSegment: string;
  /** Of the last archived transaction. */
  readonly lastCommit: string | null;
}

/**
 * When this sidecar first saw each last segment, by `performance.now()`. If the segment's own time is unknown or in the
 * future, this keeps every further plan from waiting again.
 */
export type SegmentSightings = Map<string, number>;

/**
 * A repository that has become unreadable proves nothing, and must not prevent a recovery. All are listed at once:
 * ending a hung tool can take as long again as `LISTING_MS`, and the request that opens the copy waits only 30 s.
 */
export async function checkArchiveIsStill(
  { node, log }: NodeContext,
  archives: readonly ArchiveState[],
  signal = new AbortController().signal,
): Promise<Obstacle | null> {
  const check = async ({ repository, lastSegment }: ArchiveState): Promise<Obstacle | null> => {
    const contents = await repository.list(abortAfter(LISTING_MS, signal)).catch((err: unknown) => {
      log.logger.warn({ err }, "could not check whether the WAL archive still advances");
      return null;
    });
    const now = contents?.archive?.last ?? "";
    if (now <= lastSegment) return null;
    return {
      code: "original_running",
      reason: `a primary is still running: it has just added segment ${now} to ${describeRepository(repository.config)}`,
      next_step: `stop that primary, or restore the connection to it. ${snapshotHint(node.id)}. ${IF_LOST}`,
    };
  };
  return (await Promise.all(archives.map(check))).find((obstacle) => obstacle !== null) ?? null;
}

/** Waits until the archive advances, or its last segment is older than that of a running cluster can be. */
export async function watchArchives(
  context: NodeContext,
  archives: readonly ArchiveState[],
  job: Job,
  sightings: SegmentSightings,
) {
  const intervalMs = archiveIntervalMs(context.node.postgres.settings);
  const remaining = async ({ repository, lastSegment, lastCommit }: ArchiveState) => {
    const key = `${repositoryId(repository.config)} ${lastSegment}`;
    const seenMs = sightings.get(key) ?? performance.now();
    sightings.set(key, seenMs);
    const archivedMs = await repository.lastArchivedMs?.(abortAfter(LISTING_MS, job.signal)).catch((err: unknown) => {
      context.log.logger.warn({ err }, "could not read the time of the last archived segment");
      return null;
    });
    // A commit reaches the archive later than its time shows.
    const sinceMs = archivedMs ?? (lastCommit === null ? Date.now() : Date.parse(lastCommit) + intervalMs / 2);
    return intervalMs - Math.max(performance.now() - seenMs, Date.now() - sinceMs);
  };
  const untilMs = performance.now() + Math.max(0, ...(await Promise.all(archives.map(remaining))));
  while (performance.now() < untilMs) {
    const seconds = Math.ceil((untilMs - performance.now()) / 10_000) * 10;
    job.progress(`checking for up to ${seconds} s that no primary still archives (--assume-lost omits this)`);
    await delay(POLL_MS, undefined, { signal: job.signal });
    const obstacle = await checkArchiveIsStill(context, archives, job.signal);
    if (obstacle !== null) return obstacle;
  }
  return null;
}
