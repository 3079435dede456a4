/** Restarts PostgreSQL on every node, one at a time, while writes continue. */

import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { HOT_STANDBY_SETTINGS, requiresPrimaryFirst } from "../../core/messages/postgres_facts.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { Refusal, RestartAllJson, RestartJson } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { type PendingJson, pendingSettings, unavailableMembers } from "../analysis/pending_settings.js";
import { fetchAllStatuses, mostCurrentStatus, noSidecarAnswered } from "../sidecars/status_query.js";

const POLL_INTERVAL_MS = 500;
/** A sidecar checks its parameters every two seconds. */
const SETTINGS_CHECK_MS = 4_000;

export interface RollingRestartOptions {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  /** Restart only nodes with a pending restart. */
  readonly pendingOnly: boolean;
  readonly force: boolean;
  /** How long to wait after each restart for all members to stream again. */
  readonly settleMs: number;
  /** Prints a progress message. */
  readonly report: (line: string) => void;
  /** Returns null if interrupted by Ctrl-C. */
  readonly restart: (node: NodeConfig) => Promise<RestartJson | null>;
}

/**
 * Followers go first, because a standby needs max_connections and similar parameters at least as high as its primary.
 * The leader goes last. It switches over to a node that already runs with the new parameters, or restarts in place. If
 * it lowers such a parameter, the followers can do so only afterwards, in a second round.
 */
export async function restartAll(options: RollingRestartOptions): Promise<RestartAllJson> {
  const done: RestartJson[] = [];
  const result = (ok: boolean, left: readonly string[], overrides: Partial<RestartAllJson> = {}): RestartAllJson => ({
    schema: "quorate.restart_all/1",
    ok,
    nodes: done,
    left: [...left],
    refusal: null,
    reason: null,
    interrupted: false,
    ...overrides,
  });
  const restarted = new Set<string>();
  let lowered: readonly PendingJson[] = [];
  for (;;) {
    const status = await waitUntilSettled(options, done.length > 0, lowered);
    const left = remainingNodes(status, options.pendingOnly || lowered.length > 0, restarted);
    const [next] = left;
    if (next === undefined) {
      const behind = nodesAwaitingReplay(status, lowered);
      if (behind.length > 0)
        return result(false, behind, {
          reason: withHint(
            `the lower values have not been replayed on ${behind.join(", ")}`,
            "repeat the command later",
          ),
        });
      const unreachable = status.nodes
        .filter((node) => hasPostgres(node) && !node.reachable && !restarted.has(node.id))
        .map(({ id }) => id);
      if (unreachable.length === 0) return result(true, []);
      const reason = withHint(
        `could not determine whether a restart is pending on unreachable nodes: ${unreachable.join(", ")}`,
        "run quorate status",
      );
      return result(false, unreachable, { reason });
    }
    const refusal = options.force ? null : restartRefusal(status, next);
    if (refusal !== null) return result(false, left, { refusal });
    const node = options.config.nodes.find(({ id }) => id === next);
    if (node === undefined)
      return result(false, left, {
        reason: withHint(`node ${next} is not listed in ${options.config.file}`, "add it to the file"),
      });
    const json = await options.restart(node);
    if (json === null) return result(false, left, { interrupted: true, reason: "interrupted" });
    done.push(json);
    if (!json.ok) return result(false, left, { refusal: json.refusal, reason: json.reason });
    if (lowered.length === 0 && next === status.leader && !json.handed_over) {
      lowered = json.pending.filter(requiresPrimaryFirst);
      if (lowered.length > 0) restarted.clear();
    }
    restarted.add(next);
  }
}

/**
 * Returns the status once all members are streaming, or on timeout. Before the first restart it waits only if a
 * PostgreSQL server is starting, as after an interrupted run.
 */
async function waitUntilSettled(
  { config, tls, settleMs, report }: RollingRestartOptions,
  afterRestart: boolean,
  lowered: readonly PendingJson[],
): Promise<StatusJson> {
  const deadline = deadlineAfter(settleMs);
  const settingsCheck = deadlineAfter(SETTINGS_CHECK_MS);
  let mayWait = afterRestart;
  let reported = false;
  for (;;) {
    const responses = await fetchAllStatuses(config, tls);
    const status = mostCurrentStatus(responses);
    if (status === null) throw noSidecarAnswered(responses);
    const isReady = status.leader !== null && status.established && unavailableMembers(status).length === 0;
    mayWait ||= status.nodes.some(({ postgres, reachable }) => reachable && postgres === "starting");
    const isOutdated =
      status.nodes.some(isSettling) ||
      nodesAwaitingReplay(status, lowered).length > 0 ||
      (lowered.length === 0 && mayBecomePending(status) && !settingsCheck.hasPassed());
    if ((isReady ? !isOutdated : !mayWait) || deadline.hasPassed()) return status;
    if (!reported && !isReady)
      report(`waiting up to ${Math.ceil(settleMs / 1000)} s until there is a leader and all followers are streaming`);
    reported ||= !isReady;
    await sleep(POLL_INTERVAL_MS);
  }
}

/** A restarted node must have caught up and finished its takeover checks before the next one stops. */
export function isSettling({ member, takeover }: StatusJson["nodes"][number]): boolean {
  const isTransient = ({ code }: { readonly code: string }) => code === "replication_behind";
  return member === true && takeover != null && (takeover.state === "unchecked" || takeover.risks.some(isTransient));
}

/** The nodes that still report the primary's old values as their minimum. */
function nodesAwaitingReplay({ nodes }: StatusJson, lowered: readonly PendingJson[]): string[] {
  const isOld = ({ name, runs }: { readonly name: string; readonly runs: string }) =>
    lowered.some((each) => each.name === name && Number(runs) > Number(each.to));
  return nodes.filter((node) => node.reachable && node.held_settings?.some(isOld)).map(({ id }) => id);
}

/** A held value becomes pending shortly after a promotion or a restart of the primary, as in an interrupted run. */
function mayBecomePending({ nodes }: StatusJson): boolean {
  const isHeld = nodes.some((node) =>
    node.held_settings?.some(
      ({ name, wanted, runs }) => HOT_STANDBY_SETTINGS.has(name) && Number(wanted) < Number(runs),
    ),
  );
  return isHeld && nodes.every((node) => pendingSettings(node).length === 0);
}

function remainingNodes({ nodes, leader }: StatusJson, pendingOnly: boolean, restarted: ReadonlySet<string>): string[] {
  const left = nodes.filter(
    (node) => hasPostgres(node) && !restarted.has(node.id) && (!pendingOnly || pendingSettings(node).length > 0),
  );
  return left.map(({ id }) => id).sort((a, b) => Number(a === leader) - Number(b === leader) || (a < b ? -1 : 1));
}

function restartRefusal(status: StatusJson, next: string): Refusal | null {
  const unavailable = unavailableMembers(status);
  if (status.leader === null || unavailable.length > 0) {
    const cause =
      unavailable.length === 0
        ? "there is no leader"
        : `${unavailable.join(" and ")} ${unavailable.length === 1 ? "is" : "are"} not streaming`;
    return {
      code: "nodes_away",
      reason: `${cause}, so restarting ${next} could block writes`,
      missing: unavailable,
      next_step: "find the cause with quorate status and fix it, then run the same command again to continue",
    };
  }
  return null;
}
