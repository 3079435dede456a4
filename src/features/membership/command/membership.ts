/** Adds or removes a member, after checking its name and the consequences. */

import { bootstrappedHint } from "../../../admin/analysis/warnings.js";
import { requireConfirmation } from "../../../admin/confirmation.js";
import type { AdminContext, Cluster } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import {
  EMPTY_CHANGE_OUTCOME,
  findLeader,
  type Outcome,
  requestRulesetChange,
} from "../../../admin/leadership/ruleset_change.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../admin/sidecars/status_query.js";
import type { StatusJson } from "../../../api/schemas.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { validateRuleset } from "../../../core/quorum/validate_ruleset.js";
import { hasPostgres } from "../../../core/status/cluster_state.js";
import { describeFaultTolerance, rulesetFromStatus } from "../../../core/status/fault_tolerance_summary.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../transport/admin_request_client.js";
import type { MembershipJson } from "../schema.js";
import { checkAutomaticMembership } from "./automatic_guard.js";

/**
 * Refuses a name that is neither configured nor known to any node. It is probably a typo, and waiting for it would
 * block other requests.
 */
function refuseUnknownNode(config: ClusterConfig, status: StatusJson, id: string): MembershipJson["refusal"] {
  const known = [...new Set([...status.nodes, ...config.nodes].map((node) => node.id))].sort();
  if (known.includes(id)) return null;
  return {
    code: "member_unknown",
    reason:
      `unknown node ${id}: not listed in ${config.file} and not known to any sidecar; the known nodes are ` +
      `${known.join(", ")}`,
    missing: [id],
    next_step:
      "check the name. For a new node, start its sidecar first with a configuration file that lists it, or add " +
      `${id} to ${config.file}`,
  };
}

/** @throws with exit code 64 for the first name that is neither configured nor known to any node. */
export function requireKnownNodes(
  config: ClusterConfig,
  statuses: readonly StatusJson[],
  ids: readonly string[],
): void {
  const nodes = [...config.nodes, ...statuses.flatMap((status) => status.nodes)];
  const known = [...new Set(nodes.map(({ id }) => id))].sort();
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new CommandFailed(
    EXIT.usage,
    "unknown_node",
    `unknown node ${unknown}: not listed in ${config.file} and not known to any sidecar; nothing was changed. ` +
      `Hint: use one of ${known.join(", ")}.`,
  );
}

/** The consequences to show before the confirmation prompt. Empty if the node is not a member. */
function consequencesOfRemoval(status: StatusJson, id: string): string[] {
  const { ruleset, leader } = status;
  if (ruleset === null || !ruleset.cohort.includes(id)) return [];
  const remaining = ruleset.cohort.filter((member) => member !== id);
  const resultingRuleset = rulesetFromStatus(status, id);
  const forecast =
    resultingRuleset === null
      ? null
      : (validateRuleset(resultingRuleset)?.reason ?? describeFaultTolerance(resultingRuleset));
  const leaderWarning =
    id === leader ? [`${id} is the leader: its clients will be disconnected and another member will be elected`] : [];
  return [
    ...leaderWarning,
    `${remaining.join(" and ")} ${remaining.length === 1 ? "remains" : "remain"}${forecast === null ? "" : `: ${forecast}`}`,
  ];
}

export function isMember({ ruleset }: StatusJson, id: string): boolean {
  return ruleset?.cohort.includes(id) ?? false;
}

export type MembershipAction = "join" | "remove";

export interface MembershipChange extends Cluster {
  readonly verb: MembershipAction;
  readonly node: string;
  readonly singleNode?: boolean | undefined;
  readonly waitMs: number;
  readonly cause: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function changeMembership(
  context: AdminContext,
  change: MembershipChange,
  options: { readonly yes?: boolean },
): Promise<MembershipOutcome | null> {
  const { config, verb, node } = change;
  const { leader, status } = await findLeader(change);
  const unknown = refuseUnknownNode(config, status, node);
  const nothing = { ...EMPTY_CHANGE_OUTCOME, asked: leader.id, took_ms: 0, next_step: null };
  if (unknown !== null) return { ...nothing, refusal: unknown };
  const manual = { join: [], remove: [], [verb]: [node], policy: null, members: [] };
  const reverted = await checkAutomaticMembership(change, leader, manual);
  if (reverted !== null) return { ...nothing, refusal: reverted };
  // Without a terminal, as in a script, no confirmation is required.
  if (verb === "remove" && isMember(status, node) && context.prompter.isTty) {
    const question = [...consequencesOfRemoval(status, node), `remove ${node} from the cluster?`].join("\n");
    await requireConfirmation(context, options, { question });
  }
  const outcome = await requestMembershipChange(context, change);
  if (outcome === null) return null;
  if (verb === "remove" && outcome.ok && !isMember(status, node))
    context.stderr.write(`${node} was not a member; nothing was changed\n`);
  return outcome;
}

export type MembershipOutcome = Outcome & Pick<MembershipJson, "next_step">;

/** Returns null if interrupted by Ctrl-C. */
async function requestMembershipChange(
  context: AdminContext,
  change: MembershipChange,
): Promise<MembershipOutcome | null> {
  const { verb, node, singleNode, waitMs, cause } = change;
  const request = { join: [], remove: [], [verb]: [node], singleNode, waitMs, cause };
  const changeResponse = await requestRulesetChange(context, {
    ...change,
    description: `${verb === "join" ? "add" : "remove"} ${node}`,
    joiningNode: node,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeCohort, request, signal),
  });
  if (changeResponse === null) return null;
  const { outcome } = changeResponse;
  return { ...outcome, next_step: outcome.ok ? await configUpdateHint(change) : null };
}

/** Sidecars never edit configuration files, and wiped nodes with stale files could bootstrap a second cluster. */
async function configUpdateHint({ config, tls }: MembershipChange): Promise<string> {
  const status = mostCurrentStatus(await fetchAllStatuses(config, tls));
  const memberIds = status?.ruleset?.cohort ?? [];
  const entries = memberIds.map((id) => {
    const node = status?.nodes.find((entry) => entry.id === id);
    return node === undefined ? id : `${id} (${node.host}${hasPostgres(node) ? "" : ", witness: true"})`;
  });
  if (entries.length === 1) entries.push("with `single_node: true`");
  return `${bootstrappedHint()}${entries.length === 0 ? "" : `: ${entries.join(", ")}`}`;
}
