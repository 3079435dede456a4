/** Reloads the configuration of the local node by restarting its sidecar. */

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

/** Has PostgreSQL validate its parameters. If run as root, the process switches to the PostgreSQL user. */
export async function mustBeTaken(context: AdminContext, config: ClusterConfig, node: NodeConfig): Promise<void> {
  const problems = await refusedByPostgres(context, config, node);
  if (problems.length === 0) return;
  throw new CommandFailed(
    EXIT.configuration,
    "invalid_config",
    [...problems.map(formatProblem), "nothing was changed"].join("\n"),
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
      `could not reach the sidecar of ${node.id}. Hint: it reads the configuration file at startup; run ` +
        `systemctl start ${options.unit}.`,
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
    reason:
      row === null
        ? `${node.id} did not become ready within ${BACK_WITHIN_MS / 1000} s. Hint: run quorate status.`
        : null,
  };
}

function rowOf(answers: readonly Answer[], id: string): NodeJson | undefined {
  return answers.find((answer) => answer.id === id)?.status?.nodes.find((node) => node.id === id);
}

/** Only restarting the leader's sidecar can interrupt writes. */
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
    reason: `the sidecar of ${id} (PID ${sidecar_pid}) does not run under the systemd unit ${unit.name} on this host`,
    next_step:
      `specify its unit with --unit, or restart it manually: kill -TERM ${sidecar_pid}, then start it again within ` +
      "a few seconds",
  };
}

export const BACK_WITHIN_MS = 60_000;
const LOOK_EVERY_MS = 300;
/** A sidecar checks the PostgreSQL parameters every two seconds. */
const LOOKED_WITHIN_MS = 5_000;

export interface ServesAgain {
  /** Null on timeout. */
  readonly row: NodeJson | null;
  readonly leader: string | null;
}

/**
 * Waits until the restarted sidecar is back in service and has checked for parameters with a pending restart.
 * @param before the status before the restart.
 * @param isNext whether a status comes from the new sidecar process.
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
    // The node manages no PostgreSQL server yet, as before an adoption, so there is nothing to wait for.
    if (row !== undefined && before?.ruleset === null && (await isNext(row))) return { row, leader };
    if (row !== undefined && serves && (await isNext(row))) {
      servesSinceMs ??= performance.now();
      // The status does not distinguish "no pending restart" from "not checked yet".
      if (pendingOf(row).length > 0 || performance.now() - servesSinceMs > LOOKED_WITHIN_MS) return { row, leader };
    }
    if (deadline.hasPassed()) return { row: null, leader };
    await sleep(LOOK_EVERY_MS);
  }
}
