/** Reports or awaits the prewarming of the standbys that a switchover may promote. The leader's choice ignores it. */
import { withHint } from "../../core/failure.js";
import { formatDuration } from "../../platform/format.js";
import { deadlineAfter } from "../../platform/polling.js";
import { memberRegion } from "../analysis/home_region.js";
import { describeCache, standbyCaches } from "../analysis/standby_caches.js";
import { type AdminContext, type Cluster, stderrLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { fetchAllStatuses, mostCurrentStatus, type StatusResponse } from "../sidecars/status_query.js";
import { abortableSleep, progressPrinter, withInterrupt } from "../waiting.js";

const POLL_INTERVAL_MS = 1_000;
const REPEAT_MS = 15_000;

interface Target {
  readonly to?: string;
  readonly region?: string;
}

/** Includes a node that the leader can reach, but that has not responded to this command. */
export function candidateCaches(responses: readonly StatusResponse[], { to, region }: Target) {
  const status = mostCurrentStatus(responses);
  if (status === null) return [];
  const isCandidate = ({ id, role, eligible }: (typeof status.nodes)[number]) => {
    if (to !== undefined) return id === to && role !== "leader";
    return role === "follower" && (region === undefined ? eligible : memberRegion(status, id) === region);
  };
  return status.nodes.filter(isCandidate).map(({ id }) => {
    const missing = responses.some((response) => response.id === id && response.status === null)
      ? { state: "pending", reason: "no response" }
      : { state: "unavailable", reason: "prewarming is disabled" };
    const reported = standbyCaches(responses).find(({ node }) => node === id);
    return reported ?? { node: id, hot_bytes: null, cached_bytes: null, ...missing };
  });
}

export function warnOfColdCaches({ stderr }: AdminContext, responses: readonly StatusResponse[], target: Target): void {
  const cold = candidateCaches(responses, target).filter(({ state }) => state === "warming");
  if (cold.length > 0)
    stderr.write(
      `${withHint(`warning: reads may be slow after the switchover: ${cold.map(describeCache).join("; ")}`, "switchover and maintenance can wait for prewarming, with --wait-for-cache")}\n`,
    );
}

/** @returns false if interrupted. @throws CommandFailed `cache_cold` after the timeout. */
export function waitForCaches(
  context: AdminContext,
  { config, tls }: Cluster,
  target: Target,
  timeoutMs: number,
): Promise<boolean> {
  const deadline = deadlineAfter(timeoutMs);
  const print = progressPrinter(stderrLines(context), REPEAT_MS);
  return withInterrupt(context, async (signal) => {
    for (;;) {
      const caches = candidateCaches(await fetchAllStatuses(config, tls), target);
      if (signal.aborted) break;
      const text = caches.map(describeCache).join("; ");
      if (!caches.some(({ state }) => state === "pending" || state === "warming")) {
        if (caches.some(({ state }) => state !== "not_needed")) print(`standby caches: ${text}`);
        return true;
      }
      if (deadline.hasPassed())
        throw new CommandFailed(
          EXIT.refused,
          "cache_cold",
          `no switchover was requested, because a cache is still cold after ${formatDuration(timeoutMs)}: ${text}`,
          { hint: "wait longer, raise postgres.prewarm_rate, or omit --wait-for-cache" },
        );
      print(`waiting for standby caches: ${text}`, "waiting");
      await abortableSleep(POLL_INTERVAL_MS, signal);
    }
    print("cancelled: no switchover was requested");
    return false;
  });
}
