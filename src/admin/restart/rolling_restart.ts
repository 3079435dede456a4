/** Restarts the Postgres of every node, one after the other, while writes go on. */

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
  /** Only nodes with a setting that waits for a restart. */
  readonly pendingOnly: boolean;
  readonly force: boolean;
  /** How long the others may take to stream again after each restart. */
  readonly settleMs: number;
  /** What this waits for, for the person who waits. */
  readonly tell: (line: string) => void;
  /** Null after a Ctrl-C. */
  readonly restart: (node: NodeConfig) => Promise<RestartJson | null>;
}

/**
 * Followers first: a standby needs max_connections and the like at least as high as its leader. The leader comes last, and hands
 * over to a node that runs with its new settings already.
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
      const reason = `it is not known whether a setting waits there: no sidecar hears ${unheard.join(", ")}; next: quorate status`;
      return answer(false, unheard, { reason });
    }
    const refusal = asked.force ? null : whyNotNow(status, next);
    if (refusal !== null) return answer(false, left, { refusal });
    const node = asked.config.nodes.find(({ id }) => id === next);
    if (node === undefined)
      return answer(false, left, { reason: `${asked.config.file} does not say where ${next} is` });
    const json = await asked.restart(node);
    if (json === null) return answer(false, left, { interrupted: true, reason: "interrupted" });
    done.push(json);
    if (!json.ok) return answer(false, left, { refusal: json.refusal, reason: json.reason });
    restarted.add(next);
  }
}

/**
 * The status as soon as all members stream, or after a while. Before the first restart it waits only for a Postgres that is
 * starting, as after a Ctrl-C.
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
      throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", `no sidecar answered: ${reasons}`);
    }
    const isReady = status.leader !== null && status.established && awayIn(status).length === 0;
    mayWait ||= status.nodes.some(({ postgres, reachable }) => reachable && postgres === "starting");
    if (isReady || !mayWait || deadline.hasPassed()) return status;
    if (!told) tell(`waits up to ${Math.ceil(settleMs / 1000)} s until a node leads and all others stream`);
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
      away.length === 0 ? "no node leads" : `${away.join(" and ")} ${away.length === 1 ? "does" : "do"} not stream`;
    return {
      code: "nodes_away",
      reason: `${who}, so the restart of ${next} could stop the writes`,
      missing: away,
      next_step: "quorate status says what they lack; then the same command goes on where it stopped",
    };
  }
  return null;
}
