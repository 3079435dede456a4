/** Maintenance mode: makes a node ineligible as leader, and eligible again afterwards. */

import { membersOf, type NodeConfig } from "../../config/cluster_config.js";
import { hintLine, withHint } from "../../core/failure.js";
import type { RulesetChangeRequest } from "../../core/messages/admin_requests.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { whatIf } from "../analysis/what_if.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { sendInterruptibly } from "../sidecars/cancellation.js";
import { requestCause, requestTarget } from "../sidecars/requests.js";
import { fetchAllStatuses } from "../sidecars/status_query.js";
import { waitForCaches, warnOfColdCaches } from "./cold_cache.js";
import { type Consent, confirmLosses, withFitnessConsent } from "./consent.js";
import { handoverOutcome } from "./handover.js";
import { EMPTY_CHANGE_OUTCOME, findLeader, type Outcome, requestRulesetChange } from "./ruleset_change.js";

const WAIT_MS = 10_000;
/** The leader may respond to a switchover some time after its deadline. */
const RESPONSE_MARGIN_MS = 30_000;

export interface MaintenanceSettings extends Consent {
  readonly end?: boolean;
  readonly cacheWaitMs?: number | undefined;
  readonly force?: boolean;
  readonly reason: string;
}

/** Resolves to null if interrupted by Ctrl-C. `done` holds the lines to print on success. */
type Step = (
  context: AdminContext,
  cluster: Cluster,
  node: NodeConfig,
  options: MaintenanceSettings,
) => Promise<{ readonly outcome: Outcome; readonly done: readonly string[] } | null>;

export const beginMaintenance: Step = async (context, cluster, node, options) => {
  // The cluster may change during the wait, so all checks follow it.
  if (options.cacheWaitMs !== undefined && (await findLeader(cluster)).leader.id === node.id)
    if (!(await waitForCaches(context, cluster, {}, options.cacheWaitMs))) return null;
  const { leader, status } = await findLeader(cluster);
  const without = forecastWithout(status, node.id);
  if (without.writes === "stop" && options.force !== true) {
    const next = "restore the other nodes first (see quorate status), or use --force";
    return { outcome: refused(leader.id, "writes_would_stop", without.says, next), done: [] };
  }
  if (leader.id === node.id) {
    warnOfColdCaches(context, await fetchAllStatuses(cluster.config, cluster.tls), {});
    await confirmLosses(context, status, options);
    const switchover = await withFitnessConsent(context, options, (allowUnfit) =>
      switchOverFrom(context, cluster, node, { ...options, allowUnfit }),
    );
    if (switchover === null) return null;
    if (!switchover.ok) return { outcome: switchover, done: [] };
  }
  const outcome = await setEligibility(context, cluster, node, { ...options, eligible: false });
  if (outcome === null) return null;
  const forecast = forecastWithout((await findLeader(cluster)).status, node.id).says;
  const done = isConfiguredEligible(cluster, node)
    ? [
        `${node.id} is in maintenance mode and cannot become leader; ${forecast}`,
        hintLine(`when the work is done, run quorate maintenance ${node.id} --end`),
      ]
    : [
        `${node.id} is configured never to become leader; ${forecast}`,
        hintLine("you can start the work now; no command is needed afterwards."),
      ];
  return { outcome, done };
};

function isConfiguredEligible({ config }: Cluster, { id }: NodeConfig): boolean {
  return membersOf(config.nodes).find((member) => member.id === id)?.lead === true;
}

export const endMaintenance: Step = async (context, cluster, node, options) => {
  if (!isConfiguredEligible(cluster, node)) {
    const reason = `${node.id} is configured in ${cluster.config.file} never to become leader`;
    const next = "no action is needed; this node does not need --end";
    return { outcome: refused(node.id, "never_leads", reason, next), done: [] };
  }
  const outcome = await setEligibility(context, cluster, node, { ...options, eligible: true });
  return outcome === null ? null : { outcome, done: [`${node.id} is eligible as leader again`] };
};

function forecastWithout(status: StatusJson, id: string) {
  const result = whatIf(status, [{ node: id }], true);
  if (!result.ok)
    throw new CommandFailed(
      EXIT.refused,
      "maintenance_refused",
      `request refused, nothing was changed: ${result.reason}`,
    );
  return result.answer;
}

function refused(asked: string, code: string, reason: string, next_step: string): Outcome {
  return { ...EMPTY_CHANGE_OUTCOME, asked, took_ms: 0, refusal: { code, reason, missing: [], next_step } };
}

/** Switches over to another node. Returns null if interrupted by Ctrl-C. */
async function switchOverFrom(
  context: AdminContext,
  { config, tls }: Cluster,
  node: NodeConfig,
  { reason, force, allowUnfit }: MaintenanceSettings,
): Promise<Outcome | null> {
  const { id } = node;
  context.stderr.write(`${id} is the leader: switching over to the best candidate first\n`);
  const to = { ...requestTarget(config, node, tls), deadlineMs: 2 * WAIT_MS + RESPONSE_MARGIN_MS };
  const cause = `maintenance of ${id}: ${requestCause(context, reason)}`;
  const request = { to: null, deadlineMs: WAIT_MS, cause, force: force === true, acceptsUnfit: allowUnfit };
  const reply = await sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS.switchover, request, signal),
  });
  if (reply === null) return null;
  const failed = (detail: string): Outcome => ({ ...EMPTY_CHANGE_OUTCOME, asked: id, took_ms: 0, reason: detail });
  if (!reply.ok)
    return failed(
      withHint(`${id} did not report the outcome of the switchover: ${reply.reason}`, "run quorate status"),
    );
  const { ok, leader, refusal, reason: detail } = handoverOutcome(reply.result);
  if (refusal !== null)
    return refused(id, refusal.code, `could not switch over from leader ${id}: ${refusal.reason}`, refusal.next_step);
  if (ok && leader !== id) return { ...EMPTY_CHANGE_OUTCOME, asked: id, took_ms: 0, ok };
  return failed(
    withHint(`${id} is still the leader: ${detail ?? "no other node was elected"}`, "run the command again"),
  );
}

/** Returns null if interrupted by Ctrl-C. */
async function setEligibility(
  context: AdminContext,
  { config, tls }: Cluster,
  { id }: NodeConfig,
  { eligible, reason, end: ends }: MaintenanceSettings & { readonly eligible: boolean },
): Promise<Outcome | null> {
  const cause = `${ends === true ? "end of the " : ""}maintenance of ${id}: ${requestCause(context, reason)}`;
  const members = [{ id, eligible, labels: null, priority: null }];
  const request: RulesetChangeRequest = {
    policy: null,
    members,
    join: [],
    remove: [],
    waitMs: WAIT_MS,
    cause,
    dryRun: false,
  };
  const what = `make ${id} ${eligible ? "eligible as leader again" : "ineligible as leader"}`;
  const options = { config, tls, description: what, cause, waitMs: WAIT_MS, joiningNode: null };
  const changeResponse = await requestRulesetChange(context, {
    ...options,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeRules, request, signal),
  });
  return changeResponse?.outcome ?? null;
}
