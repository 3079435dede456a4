/** Restarts PostgreSQL on every node, one at a time, while writes continue. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Refusal, RestartAllJson, RestartJson } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { awayIn, pendingOf } from "../analysis/pending_settings.js";
import { CommandFailed, EXIT } from "../errors.js";
import { ask, best } from "../sidecars/status_query.js";

const LOOK_EVERY_MS = 500;

export interface AllAsked {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  /** Restart only nodes with a pending restart. */
  readonly pendingOnly: boolean;
  readonly force: boolean;
  /** How long to wait after each restart for all members to stream again. */
  readonly settleMs: number;
  /** Prints a progress message. */
  readonly tell: (line: string) => void;
  /** Returns null if interrupted by Ctrl-C. */
  readonly restart: (node: NodeConfig) => Promise<RestartJson | null>;
}

/**
 * Followers go first, because a standby needs max_connections and similar parameters at least as high as its primary.
 * The leader goes last and switches over to a node that already runs with the new parameters.
 */
export async function restartAll(asked: AllAsked): Promise<RestartAllJson> {
  const done: RestartJson[] = [];
  const answer = (ok: boolean, left: readonly string[], why: Partial<RestartAllJson> = {}): RestartAllJson => ({
    schema: "quorate.restart_all/1",
    ok,
    nodes: done,
    left: [...left],
    refusal: null,
    reason: null,
    interrupted: false,
    ...why,
  });
  const restarted = new Set<string>();
  for (;;) {
    const status = await settled(asked, restarted.size > 0);
    const left = leftIn(status, asked, restarted);
    const [next] = left;
    if (next === undefined) {
      const unheard = status.nodes
        .filter((node) => hasPostgres(node) && !node.reachable && !restarted.has(node.id))
        .map(({ id }) => id);
      if (unheard.length === 0) return answer(true, []);
      const reason =
        `could not determine whether a restart is pending on unreachable nodes: ${unheard.join(", ")}. Hint: run ` +
        "quorate status.";
      return answer(false, unheard, { reason });
    }
    const refusal = asked.force ? null : whyNotNow(status, next);
    if (refusal !== null) return answer(false, left, { refusal });
    const node = asked.config.nodes.find(({ id }) => id === next);
    if (node === undefined)
      return answer(false, left, { reason: `node ${next} is not listed in ${asked.config.file}` });
    const json = await asked.restart(node);
    if (json === null) return answer(false, left, { interrupted: true, reason: "interrupted" });
    done.push(json);
    if (!json.ok) return answer(false, left, { refusal: json.refusal, reason: json.reason });
    restarted.add(next);
  }
}

/**
 * Returns the status once all members are streaming, or on timeout. Before the first restart it waits only if a
 * PostgreSQL server is starting, as after an interrupted run.
 */
async function settled({ config, tls, settleMs, tell }: AllAsked, afterRestart: boolean): Promise<StatusJson> {
  const deadline = deadlineAfter(settleMs);
  let mayWait = afterRestart;
  let told = false;
  for (;;) {
    const answers = await ask(config, tls);
    const status = best(answers);
    if (status === null) {
      const reasons = answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
      throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", `could not reach any sidecar: ${reasons}`);
    }
    const isReady = status.leader !== null && status.established && awayIn(status).length === 0;
    mayWait ||= status.nodes.some(({ postgres, reachable }) => reachable && postgres === "starting");
    if (isReady || !mayWait || deadline.hasPassed()) return status;
    if (!told)
      tell(`waiting up to ${Math.ceil(settleMs / 1000)} s until there is a leader and all followers are streaming`);
    told = true;
    await sleep(LOOK_EVERY_MS);
  }
}

function leftIn({ nodes, leader }: StatusJson, { pendingOnly }: AllAsked, restarted: ReadonlySet<string>): string[] {
  const left = nodes.filter(
    (node) => hasPostgres(node) && !restarted.has(node.id) && (!pendingOnly || pendingOf(node).length > 0),
  );
  return left.map(({ id }) => id).sort((a, b) => Number(a === leader) - Number(b === leader) || (a < b ? -1 : 1));
}

function whyNotNow(status: StatusJson, next: string): Refusal | null {
  const away = awayIn(status);
  if (status.leader === null || away.length > 0) {
    const who =
      away.length === 0
        ? "there is no leader"
        : `${away.join(" and ")} ${away.length === 1 ? "is" : "are"} not streaming`;
    return {
      code: "nodes_away",
      reason: `${who}, so restarting ${next} could block writes`,
      missing: away,
      next_step: "find the cause with quorate status and fix it, then run the same command again to continue",
    };
  }
  return null;
}
