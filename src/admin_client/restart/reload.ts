/** Reloads the configuration of the local node by restarting its sidecar. */

import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { formatProblem } from "../../config/problems.js";
import { withHint } from "../../core/failure.js";
import { checkReloadSafety } from "../../core/status/reload_refusal.js";
import { reportsNoSql } from "../../core/view/without_sql.js";
import type { Refusal, ReloadJson } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { pendingSettings } from "../analysis/pending_settings.js";
import { validateWithPostgres } from "../configuration/checks.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import type { SidecarUnit } from "../node/systemd_unit.js";
import { refusalJson } from "../refusal.js";
import { fetchAllStatuses, fetchNodeStatus, mostCurrentStatus, type StatusResponse } from "../sidecars/status_query.js";

type NodeJson = StatusJson["nodes"][number];

interface ReloadRequest {
  readonly options: { readonly force?: boolean; readonly unit: string };
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly tls: TlsMaterial | null;
  readonly unit: SidecarUnit;
  readonly warn: (line: string) => void;
}

/** Has PostgreSQL validate its parameters. If run as root, the process switches to the PostgreSQL user. */
export async function requireValidConfig(
  context: AdminContext,
  config: ClusterConfig,
  node: NodeConfig,
): Promise<void> {
  const problems = (await validateWithPostgres(context, config, node)) ?? [];
  if (problems.length === 0) return;
  throw new CommandFailed(
    EXIT.configuration,
    "invalid_config",
    [...problems.map(formatProblem), "nothing was changed"].join("\n"),
  );
}

export async function reload(
  request: ReloadRequest,
  postgresRestartReason: (node: NodeConfig) => Promise<string | null>,
): Promise<ReloadJson> {
  const { config, node, tls, options, unit } = request;
  const responses = await fetchAllStatuses(config, tls);
  const before = nodeEntry(responses, node.id);
  if (before === undefined)
    throw new CommandFailed(EXIT.unreachable, "no_sidecar_answered", `could not reach the sidecar of ${node.id}`, {
      hint: `if it is stopped, run systemctl start ${options.unit}; a sidecar that has just started needs no reload`,
    });
  const refusal =
    (options.force === true ? null : reloadRefusal(responses, node.id, await postgresRestartReason(node))) ??
    (await refuseIfOutsideUnit(before, unit));
  const startedMs = performance.now();
  const head = { schema: "quorate.reload/1" as const, node: node.id };
  const unchanged = { ok: false, pending: [], postgres_restarted: false, leader: null, took_ms: 0 };
  if (refusal !== null) return { ...head, ...unchanged, refusal, reason: null };
  request.warn(`${node.id}: configuration accepted; restarting the sidecar`);
  await unit.restart();
  const after = await waitForSidecarRestart(
    { config, node, tls, report: request.warn },
    responses.find(({ id }) => id === node.id)?.status ?? null,
    (row) => row.sidecar_pid !== before.sidecar_pid,
  );
  const { row } = after;
  if (row !== null) warnOfUnappliedChanges(row, request.warn);
  return {
    ...head,
    ok: row !== null,
    pending: row === null ? [] : [...pendingSettings(row)],
    postgres_restarted: row !== null && row.postmaster_pid !== before.postmaster_pid,
    leader: after.leader,
    took_ms: Math.round(performance.now() - startedMs),
    refusal: null,
    reason: after.reason,
  };
}

/** Cluster-wide settings take precedence over an edit, or a certificate was not renewed. */
const UNAPPLIED_CODES = ["settings_ignored", "https_unavailable", "certificate_renewal_due", "certificate_expiring"];

/** Prints and returns the problems that a user would expect a successful reload to have ended. */
export function warnOfUnappliedChanges({ id, troubles, pending_restart }: NodeJson, warn: (line: string) => void) {
  if (pending_restart === null)
    warn(withHint(`warning: ${id}: could not determine which parameters need a restart`, "run quorate status later"));
  const problems = (troubles ?? []).filter(({ code }) => UNAPPLIED_CODES.includes(code));
  for (const { text, next } of problems) warn(withHint(`warning: ${id}: ${text}`, next, "open"));
  return problems;
}

function nodeEntry(responses: readonly StatusResponse[], id: string): NodeJson | undefined {
  return responses.find((response) => response.id === id)?.status?.nodes.find((node) => node.id === id);
}

/** Only restarting the leader's sidecar can interrupt writes. */
export function reloadRefusal(
  responses: readonly StatusResponse[],
  id: string,
  restartReason: string | null,
): Refusal | null {
  const status = mostCurrentStatus(responses);
  const refusal = status === null ? null : checkReloadSafety(status, id, restartReason);
  return refusal === null ? null : refusalJson(refusal);
}

async function refuseIfOutsideUnit({ id, sidecar_pid }: NodeJson, unit: SidecarUnit): Promise<Refusal | null> {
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

const SIDECAR_RESTART_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 300;
/** A sidecar checks the PostgreSQL parameters every two seconds. */
const SETTINGS_CHECK_WAIT_MS = 5_000;
/** A shorter wait is not announced. */
const QUIET_MS = 3_000;

export interface RestartedSidecar {
  /** Null on timeout, which `reason` describes. */
  readonly row: NodeJson | null;
  readonly reason: string | null;
  readonly leader: string | null;
}

/**
 * Waits until the restarted sidecar is back in service and has checked for parameters with a pending restart.
 * @param before the status before the restart.
 * @param isNewProcess whether a status comes from the new sidecar process.
 */
export async function waitForSidecarRestart(
  { config, node, tls, report }: Pick<ReloadRequest, "config" | "node" | "tls"> & { report: (line: string) => void },
  before: StatusJson | null,
  isNewProcess: (row: NodeJson) => boolean | Promise<boolean>,
): Promise<RestartedSidecar> {
  const deadline = deadlineAfter(SIDECAR_RESTART_TIMEOUT_MS);
  let readySinceMs: number | null = null;
  let announced: string | null = null;
  for (;;) {
    const { status } = await fetchNodeStatus(config, node, tls);
    const found = status?.nodes.find(({ id }) => id === node.id);
    const row = found !== undefined && (await isNewProcess(found)) ? found : null;
    const result = { row, reason: null, leader: status?.leader ?? null };
    // The node manages no PostgreSQL server yet, as before an adoption, so there is nothing to wait for.
    if (row !== null && before?.ruleset === null) return result;
    let awaited = row === null || status === null ? "the new sidecar to respond" : whyNotInService(row, status);
    if (row !== null && awaited === null) {
      readySinceMs ??= performance.now();
      const isChecking = row.pending_restart === null && !reportsNoSql({ problems: row.troubles ?? [] });
      const hasSettled = !isChecking && performance.now() - readySinceMs > SETTINGS_CHECK_WAIT_MS;
      if (pendingSettings(row).length > 0 || hasSettled || deadline.hasPassed()) return result;
      if (isChecking) awaited = "the sidecar to check which PostgreSQL parameters need a restart";
    } else if (deadline.hasPassed()) {
      const seconds = SIDECAR_RESTART_TIMEOUT_MS / 1000;
      const reason = withHint(
        `${node.id} did not become ready within ${seconds} s, waiting for ${awaited}`,
        "run quorate status",
      );
      return { ...result, row: null, reason };
    }
    if (awaited !== null && awaited !== announced && deadline.elapsedMs() >= QUIET_MS) {
      report(`${node.id}: waiting up to ${Math.ceil(deadline.remainingMs() / 1000)} s for ${awaited}`);
      announced = awaited;
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

/** Completes "waiting for ...". Null if the node is in service. */
function whyNotInService({ id, postgres, streaming }: NodeJson, { leader, established }: StatusJson): string | null {
  if (postgres !== "running") return `PostgreSQL to run (its state is ${postgres})`;
  if (streaming === true || (leader === id && established)) return null;
  return leader === null || leader === id ? "a leader to be established" : `the standby to stream from ${leader}`;
}
