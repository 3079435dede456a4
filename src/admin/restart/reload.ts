/** Reloads the configuration of the node of this host by restarting its sidecar. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Refusal, ReloadJson } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { formatProblem } from "../../config/problems.js";
import { whyNotReload } from "../../core/status/reload_refusal.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { pendingOf } from "../analysis/pending_settings.js";
import { refusedByPostgres } from "../configuration/checks.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import type { SidecarUnit } from "../node/systemd_unit.js";
import { refusalJson } from "../sidecars/requests.js";
import { type Answer, ask, askNode, best } from "../sidecars/status_query.js";

type NodeJson = StatusJson["nodes"][number];

interface Asked {
  readonly options: { readonly force?: boolean; readonly unit: string };
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly tls: TlsMaterial | null;
  readonly unit: SidecarUnit;
}

/** Postgres itself has the word on its settings. A command of root is Postgres' user afterwards. */
export async function mustBeTaken(context: AdminContext, config: ClusterConfig, node: NodeConfig): Promise<void> {
  const problems = await refusedByPostgres(context, config, node);
  if (problems.length === 0) return;
  throw new CommandFailed(
    EXIT.configuration,
    "invalid_config",
    [...problems.map(formatProblem), "nothing was done"].join("\n"),
  );
}

export async function reload(
  asked: Asked,
  whyStartsAnew: (node: NodeConfig) => Promise<string | null>,
): Promise<ReloadJson> {
  const { config, node, tls, options, unit } = asked;
  const answers = await ask(config, tls);
  const before = rowOf(answers, node.id);
  if (before === undefined)
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      `the sidecar of ${node.id} does not answer; it reads the file when it starts: systemctl start ${options.unit}`,
    );
  const refusal =
    (options.force === true ? null : whyNotNow(answers, node.id, await whyStartsAnew(node))) ??
    (await notOfUnit(before, unit));
  const startedMs = performance.now();
  const head = { schema: "quorate.reload/1" as const, node: node.id };
  const nothing = { ok: false, pending: [], postgres_restarted: false, leader: null, took_ms: 0 };
  if (refusal !== null) return { ...head, ...nothing, refusal, reason: null };
  await unit.restart();
  const after = await servesAgain(
    config,
    node,
    tls,
    answers.find(({ id }) => id === node.id)?.status ?? null,
    (row) => row.sidecar_pid !== before.sidecar_pid,
  );
  const { row } = after;
  return {
    ...head,
    ok: row !== null,
    pending: row === null ? [] : [...pendingOf(row)],
    postgres_restarted: row !== null && row.postmaster_pid !== before.postmaster_pid,
    leader: after.leader,
    took_ms: Math.round(performance.now() - startedMs),
    refusal: null,
    reason: row === null ? `${node.id} is not back after ${BACK_WITHIN_MS / 1000} s; see quorate status` : null,
  };
}

function rowOf(answers: readonly Answer[], id: string): NodeJson | undefined {
  return answers.find((answer) => answer.id === id)?.status?.nodes.find((node) => node.id === id);
}

/** Only a leader's restart can cost writes. */
export function whyNotNow(answers: readonly Answer[], id: string, anew: string | null): Refusal | null {
  const status = best(answers);
  const refusal = status === null ? null : whyNotReload(status, id, anew);
  return refusal === null ? null : refusalJson(refusal);
}

async function notOfUnit({ id, sidecar_pid }: NodeJson, unit: SidecarUnit): Promise<Refusal | null> {
  if (sidecar_pid !== null && sidecar_pid === (await unit.pid())) return null;
  return {
    code: "not_the_unit",
    missing: [],
    reason: `the sidecar of ${id} (process ${sidecar_pid}) is not that of the unit ${unit.name} on this host`,
    next_step: `name its unit with --unit, or restart it as you started it: kill -TERM ${sidecar_pid}, then start it again within some seconds`,
  };
}

export const BACK_WITHIN_MS = 60_000;
const LOOK_EVERY_MS = 300;
/** A sidecar looks at the settings of its Postgres every two seconds. */
const LOOKED_WITHIN_MS = 5_000;

export interface ServesAgain {
  /** Null: it is not back in time. */
  readonly row: NodeJson | null;
  readonly leader: string | null;
}

/**
 * Waits until the next sidecar of a node serves as the one before did, and has looked which settings wait.
 * @param before the status of the one before.
 * @param isNext whether this status is of the next one.
 */
export async function servesAgain(
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
  before: StatusJson | null,
  isNext: (row: NodeJson) => boolean | Promise<boolean>,
): Promise<ServesAgain> {
  const deadline = deadlineAfter(BACK_WITHIN_MS);
  let servesSinceMs: number | null = null;
  for (;;) {
    const { status } = await askNode(config, node, tls);
    const row = status?.nodes.find(({ id }) => id === node.id);
    const leads = status?.leader === node.id && status.established;
    const serves = row?.postgres === "running" && (leads || row.streaming === true);
    const leader = status?.leader ?? null;
    // It has no Postgres of its own yet, as before an adoption, so there is nothing to wait for.
    if (row !== undefined && before?.ruleset === null && (await isNext(row))) return { row, leader };
    if (row !== undefined && serves && (await isNext(row))) {
      servesSinceMs ??= performance.now();
      // No setting that waits, and none that was looked at yet, are the same in the status.
      if (pendingOf(row).length > 0 || performance.now() - servesSinceMs > LOOKED_WITHIN_MS) return { row, leader };
    }
    if (deadline.hasPassed()) return { row: null, leader };
    await sleep(LOOK_EVERY_MS);
  }
}
