/** The prompts and results of `quorate join`, `remove` and `policy`. */

import { describeChangeFailure } from "../../../admin_client/refusal.js";
import { withHint } from "../../../core/failure.js";
import { validateRuleset } from "../../../core/quorum/validate_ruleset.js";
import { describeFaultTolerance, rulesetFromStatus } from "../../../core/status/fault_tolerance_summary.js";
import type { MembershipJson, PolicyJson } from "../../../json_output/membership.js";
import type { StatusJson } from "../../../json_output/schemas.js";

/** The consequences to show before the confirmation prompt. Empty if the node is not a member. */
export function consequencesOfRemoval(status: StatusJson, id: string): string[] {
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

export function formatMembershipChange(verb: "join" | "remove", json: MembershipJson): string {
  const { ok, node, took_ms, next_step, refusal, reason } = json;
  if (!ok) return describeChangeFailure({ refusal, reason });
  const next = next_step == null ? "" : `\nnext: ${next_step}`;
  return `${node} is ${verb === "join" ? "now" : "no longer"} a member (took ${took_ms} ms)${next}`;
}

export function formatPolicyChange({ ok, dry_run, plan, refusal, reason, took_ms, next_step }: PolicyJson): string {
  if (ok && dry_run) return "the change can start now; nothing was changed";
  if (ok) return `policy applied (took ${took_ms} ms)\nnext: ${next_step}`;
  if (dry_run && plan !== null)
    return withHint(`the change cannot start now: ${refusal?.reason}`, refusal?.next_step, "open");
  return describeChangeFailure({ refusal, reason });
}
