/** Changes the durability policy, optionally together with the members. */

import { type AdminContext, type Cluster, writeLines } from "../../../admin_client/context.js";
import { confirmLosses, refuseUnfitSuccessors } from "../../../admin_client/leadership/consent.js";
import {
  EMPTY_CHANGE_OUTCOME,
  findLeader,
  type Outcome,
  type RulesetChangeOptions,
  requestRulesetChange,
} from "../../../admin_client/leadership/ruleset_change.js";
import { requestCause } from "../../../admin_client/sidecars/requests.js";
import { type ClusterConfig, membersOf } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import type { RulesetChangePlan, RulesetChangeRequest } from "../../../core/messages/admin_requests.js";
import { allowsLeader } from "../../../core/ruleset/policy.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import { requireKnownNodes } from "../decide.js";
import { checkAutomaticMembership } from "./automatic_guard.js";

interface PolicyChange extends Pick<RulesetChangeRequest, "policy" | "join" | "remove" | "waitMs" | "dryRun"> {
  /** The configuration file that supplies the member settings. */
  readonly file: ClusterConfig | null;
  /** The policy or file name as the user typed it, for messages and the history. */
  readonly argument: string;
  readonly reason: string;
  readonly yes?: boolean | undefined;
}

/** Returns null if interrupted by Ctrl-C. */
export async function setPolicy(
  context: AdminContext,
  { config, tls }: Cluster,
  change: PolicyChange,
): Promise<{ outcome: Outcome; plan: RulesetChangePlan | null } | null> {
  const { policy, file, argument, join, remove, waitMs, reason, dryRun } = change;
  const { leader, status } = await findLeader({ config, tls });
  requireKnownNodes(config, [status], remove);
  const memberIds = [...(status.ruleset?.cohort ?? []).filter((id) => !remove.includes(id)), ...join];
  if (file !== null) for (const line of membershipWarnings(file, memberIds)) writeLines(context.stderr, line);
  const cause = `policy set ${argument}: ${requestCause(context, reason)}`;
  const request: RulesetChangeRequest = {
    ...(file === null ? { policy, members: [] } : rulesetChangeFromFile(file, memberIds)),
    join,
    remove,
    waitMs,
    cause,
    dryRun,
  };
  // A dry run remains useful before the file is edited.
  const refusal = dryRun ? null : await checkAutomaticMembership({ config, tls }, leader, request);
  if (refusal !== null)
    return { outcome: { ...EMPTY_CHANGE_OUTCOME, asked: leader.id, took_ms: 0, refusal }, plan: null };
  const changeOptions = (what: string | null, sent: RulesetChangeRequest): RulesetChangeOptions => ({
    config,
    tls,
    description: what,
    waitMs: sent.waitMs,
    cause,
    joiningNode: join[0] ?? null,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeRules, sent, signal),
  });
  const planned = await requestRulesetChange(context, changeOptions(null, { ...request, dryRun: true, waitMs: 0 }));
  if (planned?.plan != null) {
    const { members, policy: next } = planned.plan.after;
    const eligible = members.filter((member) => member.eligible && allowsLeader(next, member.id)).map(({ id }) => id);
    const unfit = refuseUnfitSuccessors(status, eligible);
    if (unfit !== null) return { outcome: { ...planned.outcome, ok: false, refusal: unfit }, plan: null };
    if (!eligible.includes(leader.id)) await confirmLosses(context, status, { yes: dryRun || change.yes });
  }
  const changeResponse =
    dryRun || planned === null
      ? planned
      : await requestRulesetChange(context, changeOptions(`apply ${argument}`, request));
  if (planned === null || changeResponse === null) return null;
  return { outcome: changeResponse.outcome, plan: planned.plan };
}

/** Membership changes must be explicit: omitting a node from the file must not remove it. */
function membershipWarnings({ file, nodes }: ClusterConfig, memberIds: readonly string[]): string[] {
  const listed = membersOf(nodes).map(({ id }) => id);
  const extra = listed.filter((id) => !memberIds.includes(id));
  const unlisted = memberIds.filter((id) => !listed.includes(id));
  return [
    ...extra.map((id) =>
      withHint(`${file} lists ${id}, which is not a member and will not be added`, `use --join ${id} to add it`),
    ),
    ...unlisted.map((id) =>
      withHint(`${file} does not list ${id}, which will remain a member`, `use --remove ${id} to remove it`),
    ),
  ];
}

/**
 * The leader derives the desired ruleset from these fields and the current ruleset (`withDesiredHome`). It keeps the
 * current home region, and makes the members outside it ineligible if failover is manual.
 * @param memberIds the members after the change.
 */
export function rulesetChangeFromFile(
  { policy, regions, nodes }: ClusterConfig,
  memberIds: readonly string[],
): Pick<RulesetChangeRequest, "policy" | "regions" | "members"> {
  const members = membersOf(nodes)
    .filter(({ id }) => memberIds.includes(id))
    .map(({ id, labels, lead, priority }) => ({ id, labels, eligible: lead, priority }));
  return { policy, regions: regions ?? null, members };
}
