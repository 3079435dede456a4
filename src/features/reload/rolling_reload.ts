/** Reloads the configuration of every sidecar, one at a time. Each reads its own file. */

import { pendingSettings, unavailableMembers } from "../../admin_client/analysis/pending_settings.js";
import { diffConfigs } from "../../admin_client/configuration/differences.js";
import { fetchRunningConfig } from "../../admin_client/configuration/running_config.js";
import { CommandFailed } from "../../admin_client/errors.js";
import { refusalJson } from "../../admin_client/refusal.js";
import { waitForSidecarRestart, warnOfUnappliedChanges } from "../../admin_client/restart/reload.js";
import { isSettling } from "../../admin_client/restart/rolling_restart.js";
import { requestTarget } from "../../admin_client/sidecars/requests.js";
import {
  fetchAllStatuses,
  fetchNodeStatus,
  mostCurrentStatus,
  noSidecarAnswered,
} from "../../admin_client/sidecars/status_query.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { ConfigSource } from "../../config/source.js";
import { readText } from "../../config/text.js";
import { withHint } from "../../core/failure.js";
import { SIDECAR_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { HandoverJson, ReloadAllJson } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { diffDocuments } from "../settings/decide.js";
import { changedKeys } from "./changed_keys.js";
import { DETECT_CONFLICT_HINT, DetectOrder } from "./detect_order.js";

/** The sidecar responds only after PostgreSQL has validated all parameters. */
const RESPONSE_TIMEOUT_MS = 60_000;
/** How long to wait for the followers to stream again before reloading the leader. */
const SETTLE_MS = 20_000;
const POLL_INTERVAL_MS = 300;

export interface RollingReloadOptions {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  /** Null for all nodes. */
  readonly only: string | null;
  readonly force: boolean;
  readonly cause: string;
  /** Prints a progress message. */
  readonly report: (line: string) => void;
  /** Whether the node's running configuration differs from the local file. */
  readonly differs: (node: NodeConfig) => Promise<boolean>;
  /** Null unless a switchover is permitted. Resolves to null if interrupted by Ctrl-C. */
  readonly switchOver: (() => Promise<HandoverJson | null>) | null;
}

export type NodeReloadResult = ReloadAllJson["nodes"][number];

/** The leader goes last, because it depends on the followers while its sidecar restarts, unless it lowers `detect`. */
export async function reloadAll(options: RollingReloadOptions): Promise<ReloadAllJson> {
  const { config, tls, report } = options;
  const responses = await fetchAllStatuses(config, tls);
  const status = mostCurrentStatus(responses);
  if (status === null) throw noSidecarAnswered(responses);
  const isLeader = ({ id }: NodeConfig) => id === status.leader;
  const nodes: NodeReloadResult[] = [];
  const selected = config.nodes.filter(({ id }) => options.only === null || id === options.only);
  const order = options.only === null ? await DetectOrder.read(config, tls, status) : null;
  const isLeaderFirst = order?.isLeaderFirst === true;
  if (isLeaderFirst) report(`timings.detect is lowered, so the leader ${status.leader} reloads first`);
  const [leaders, followers] = [selected.filter(isLeader), selected.filter((entry) => !isLeader(entry))];
  for (const node of isLeaderFirst ? [...leaders, ...followers] : [...followers, ...leaders]) {
    const reason = responses.find(({ id }) => id === node.id)?.reason ?? null;
    const refusal = reason !== null || options.force ? null : (order?.refusalFor(node.id) ?? null);
    if (reason !== null || refusal !== null) {
      nodes.push({ ...emptyResult(node), reason, refusal });
      continue;
    }
    if (isLeader(node) && !isLeaderFirst && unavailableMembers(status).length === 0) await waitForFollowers(options);
    report(`${node.id}: reading and validating the configuration file`);
    const result = await reloadNode(options, node);
    if (result.ok) order?.onReloaded(node.id);
    // After a switchover, this node would be a follower, and could not go first.
    const isConflict = isLeaderFirst && result.refusal?.code === "starts_anew";
    nodes.push(isConflict ? withNextStep(result, DETECT_CONFLICT_HINT) : result);
  }
  if (isLeaderFirst) return summarize(nodes);
  const refused = nodes.findLast(({ refusal }) => refusal?.code === "starts_anew");
  const leader = selected.find(({ id }) => id === refused?.node);
  if (refused === undefined || leader === undefined || options.only !== null) return summarize(nodes);
  const others = nodes.filter((each) => each !== refused);
  const { result, ...outcome } = await reloadAfterSwitchover(options, leader, refused, others);
  return { ...summarize([...others, result]), ...outcome };
}

function summarize(nodes: NodeReloadResult[]): ReloadAllJson {
  return { schema: "quorate.reload_all/1", ok: nodes.every(({ ok }) => ok), nodes };
}

function withNextStep(result: NodeReloadResult, next_step: string): NodeReloadResult {
  return { ...result, refusal: result.refusal && { ...result.refusal, next_step } };
}

/** @param refused the result of the leader, whose reload would restart PostgreSQL. */
async function reloadAfterSwitchover(
  options: RollingReloadOptions,
  leader: NodeConfig,
  refused: NodeReloadResult,
  others: readonly NodeReloadResult[],
): Promise<{ readonly result: NodeReloadResult } & Pick<ReloadAllJson, "switchover" | "interrupted">> {
  const { switchOver, report } = options;
  const advise = (next_step: string) => ({ result: withNextStep(refused, next_step) });
  const fail = (reason: string) => ({
    result: {
      ...emptyResult(leader),
      reason: withHint(`not reloaded: ${reason}`, "check quorate status, then repeat the command"),
    },
  });
  if (switchOver === null) return advise("run quorate reload --all --switchover");
  const status = await waitForTakeoverChecks(options);
  if (status?.leader !== leader.id || status.ruleset === null)
    return fail("the node is no longer known to be the leader");
  // Any member may win the election, so each must have the new configuration.
  const missing = status.ruleset.cohort.filter(
    (id) => id !== leader.id && !others.some(({ node, ok }) => ok && node === id),
  );
  if (missing.length > 0)
    return advise(
      `a switchover needs a successful reload of ${missing.join(" and ")}; fix that, then repeat the command`,
    );
  report(`${leader.id}: the change restarts PostgreSQL, so the leader switches over first`);
  let switchover: HandoverJson | null;
  try {
    switchover = await switchOver();
  } catch (error) {
    // The results of the other nodes must still be reported.
    if (!(error instanceof CommandFailed)) throw error;
    if (error.code === "not_confirmed") return advise("repeat the command, and confirm the switchover");
    if (error.code === "confirmation_required")
      return advise("the switchover would destroy a logical slot; to accept that, repeat the command with --yes");
    return { result: { ...emptyResult(leader), reason: error.message } };
  }
  if (switchover === null) return { ...fail("the switchover was interrupted"), interrupted: true };
  const { ok, refusal, reason, under_way } = switchover;
  if (refusal !== null) {
    const explained = { ...refusal, reason: `could not switch over: ${refusal.reason}` };
    return { result: { ...refused, refusal: explained }, switchover };
  }
  // Until the cluster has settled, a sidecar restart could cause a failover.
  if (!ok || under_way != null) return { ...fail(`the switchover is incomplete: ${under_way ?? reason}`), switchover };
  return { result: await reloadNode(options, leader), switchover };
}

/** A follower that has just restarted may be unfit to take over, without reporting it yet. */
async function waitForTakeoverChecks({ config, tls, report }: RollingReloadOptions): Promise<StatusJson | null> {
  report("waiting for the followers to check whether they can take over");
  let status: StatusJson | null = null;
  await pollUntil(deadlineAfter(SETTLE_MS), POLL_INTERVAL_MS, async () => {
    status = mostCurrentStatus(await fetchAllStatuses(config, tls));
    return status !== null && !status.nodes.some(isSettling);
  });
  return status;
}

async function waitForFollowers({ config, tls, report }: RollingReloadOptions): Promise<void> {
  report("waiting for the followers to stream again: the leader needs them while its sidecar restarts");
  await pollUntil(deadlineAfter(SETTLE_MS), POLL_INTERVAL_MS, async () => {
    const status = mostCurrentStatus(await fetchAllStatuses(config, tls));
    return status !== null && unavailableMembers(status).length === 0;
  });
}

function emptyResult({ id }: NodeConfig): NodeReloadResult {
  return { node: id, ok: false, changed: [], pending: [], postgres_restarted: false, refusal: null, reason: null };
}

async function reloadNode(
  { config, tls, only, force, cause, report, differs }: RollingReloadOptions,
  node: NodeConfig,
): Promise<NodeReloadResult> {
  const { id } = node;
  const before = await fetchRunningConfig(config, node, tls);
  const { status } = await fetchNodeStatus(config, node, tls);
  const pidBefore = status?.nodes.find((entry) => entry.id === id)?.postmaster_pid ?? null;
  const to = { ...requestTarget(config, node, tls), deadlineMs: RESPONSE_TIMEOUT_MS };
  const reply = await sendAdminRequest(to, SIDECAR_CALLS.reload, { force, cause });
  if (!reply.ok) return { ...emptyResult(node), reason: reply.reason };
  if (reply.result.kind === "refused") return { ...emptyResult(node), refusal: refusalJson(reply.result.refusal) };
  if (!before.ok) return { ...emptyResult(node), reason: before.reason };
  report(`${id}: configuration accepted; restarting the sidecar`);
  const { read_at, reload_failed, values } = before.running;
  let after = before.running;
  const { row, reason } = await waitForSidecarRestart({ config, node, tls, report }, status, async () => {
    const now = await fetchRunningConfig(config, node, tls);
    if (now.ok) after = now.running;
    return after.read_at !== read_at || after.reload_failed?.at !== reload_failed?.at;
  });
  if (row === null) return { ...emptyResult(node), reason };
  const pending = [...pendingSettings(row)];
  const warnings = warnOfUnappliedChanges(row, report).map(({ code }) => code);
  const [was, is] = [before.running, after].map(({ cluster_settings }) => cluster_settings?.document);
  const ignored =
    warnings.includes("settings_ignored") && was !== undefined && is !== undefined
      ? diffDocuments(was, is).settings
      : [];
  const notApplied = new Set([...pending, ...ignored].map(({ name }) => `postgres.settings.${name}`));
  const differences = diffConfigs(after.values, values);
  const changed = differences
    .map(({ path, in_force, file }) => ({ path: path.replace(`nodes.${id}.`, ""), from: in_force, to: file }))
    .filter(({ path }) => !notApplied.has(path));
  const failed = after.read_at === read_at ? (after.reload_failed?.reason ?? null) : null;
  const result = {
    ...emptyResult(node),
    changed,
    pending,
    warnings,
    postgres_restarted: row.postmaster_pid !== pidBefore,
  };
  if (failed !== null)
    return { ...result, reason: `could not apply the new configuration, so the previous one was restored: ${failed}` };
  const file_differs = await differs(node);
  // The node has not received the local file yet. A single node is usually reloaded after editing only its own file.
  if (file_differs && differences.length === 0 && only === null)
    return {
      ...result,
      file_differs,
      reason: "the reload changed nothing, and this node's file differs from the local one",
    };
  const read = file_differs ? null : await readText(config.file);
  const source = read?.kind === "read" ? new ConfigSource(config.file, read.text) : null;
  const changed_keys = changedKeys(id, values, after.values, source).filter(({ key }) => !notApplied.has(key));
  return { ...result, changed_keys, file_differs, ok: true };
}
