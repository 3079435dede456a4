/**
 * Moves the leader and the home region to another region (design/regions.md#home-region). Each step is
 * skipped if it is done already, so an interrupted switch is completed by running the command again.
 */

import { memberRegion } from "../../admin_client/analysis/home_region.js";
import type { AdminContext, Cluster } from "../../admin_client/context.js";
import { type Consent, confirmLosses } from "../../admin_client/leadership/consent.js";
import { transferLeadership } from "../../admin_client/leadership/handover.js";
import { findLeader, requestRulesetChange } from "../../admin_client/leadership/ruleset_change.js";
import { describeChangeFailure } from "../../admin_client/refusal.js";
import { requestCause } from "../../admin_client/sidecars/requests.js";
import { withHint } from "../../core/failure.js";
import type { HomeSwitch } from "../../core/ruleset/home.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { HandoverJson } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { checkRegionSwitch, chooseRegionLeader } from "./decide/region_switch.js";

export interface RegionSwitchOptions extends Consent {
  readonly region: string;
  readonly to?: string;
  readonly deadlineMs: number;
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly reason: string;
}

interface RegionSwitch {
  readonly context: AdminContext;
  readonly cluster: Cluster;
  readonly options: RegionSwitchOptions;
}

/** The fields that differ from those of a refusal. Null if interrupted by Ctrl-C. */
type Result = Promise<Partial<HandoverJson> | null>;

/** Returns null if interrupted by Ctrl-C. */
export async function switchRegion(request: RegionSwitch): Promise<HandoverJson | null> {
  const { context, cluster, options } = request;
  const { region, to, dryRun = false } = options;
  const startedMs = performance.now();
  const { leader, status } = await findLeader(cluster);
  const chosen = chooseRegionLeader(status, region, to);
  const result = typeof chosen === "string" ? await checkAndSwitch(request, status, chosen) : { refusal: chosen };
  if (result === null) {
    context.stderr.write(`${withHint("the region switch may be incomplete", resumeHint(region))}\n`);
    return null;
  }
  return {
    schema: "quorate.switchover/1",
    ok: false,
    leader: leader.id,
    term: status.term,
    refusal: null,
    reason: null,
    home: status.ruleset?.regions?.home ?? null,
    ...result,
    from: leader.id,
    asked: leader.id,
    took_ms: Math.round(performance.now() - startedMs),
    region,
    candidate: typeof chosen === "string" ? chosen : null,
    dry_run: dryRun,
  };
}

function resumeHint(region: string): string {
  return `check quorate status, and run quorate switchover --region ${region} again`;
}

async function checkAndSwitch(request: RegionSwitch, before: StatusJson, candidate: string): Result {
  const { region, dryRun } = request.options;
  const regions = before.ruleset?.regions;
  // The leader's region stays eligible for now. Otherwise the leader would step down without pausing any client.
  const first = { to: region, from: memberRegion(before, before.leader) };
  const planned = await changeHome(request, regions === undefined ? undefined : first, null);
  if (planned === null) return null;
  const { plan, outcome } = planned;
  if (plan === null || !outcome.ok) return { refusal: outcome.refusal, reason: outcome.reason };
  const refusal = checkRegionSwitch(before, plan.after, candidate);
  if (refusal !== null || dryRun === true) return { ok: refusal === null, refusal };
  const { context, cluster, options } = request;
  // Asked before the home region changes.
  const asked = candidate === before.leader ? options : await confirmLosses(context, before, options);
  if (regions !== undefined) {
    const changed = await changeHome(request, first, `make ${region} the home region`);
    if (changed === null) return null;
    if (changed.outcome.refusal !== null) return { refusal: changed.outcome.refusal };
    if (!changed.outcome.ok) return { reason: changed.outcome.reason, home: null };
  }
  const handover =
    candidate === before.leader
      ? { ok: true }
      : await transferLeadership(context, cluster, { ...asked, kind: "switchover", to: candidate });
  if (handover === null) return null;
  const { status } = await findLeader(cluster);
  const isMoved = handover.ok || memberRegion(status, status.leader) === region;
  return isMoved ? complete(request, status, handover) : rollBack(request, before, status, handover);
}

/** Makes the previous region ineligible if failover is manual, and verifies the result. */
async function complete(request: RegionSwitch, moved: StatusJson, handover: Partial<HandoverJson>): Result {
  const { region, to } = request.options;
  const previous = moved.ruleset?.regions?.previous_home ?? null;
  let failure: string | null = null;
  if (previous !== null && memberRegion(moved, moved.leader) === region) {
    const changed = await changeHome(request, { to: region, from: null }, `make region ${previous} ineligible`);
    if (changed === null) return null;
    if (!changed.outcome.ok) failure = changed.outcome.refusal?.reason ?? changed.outcome.reason;
  }
  const { status } = await findLeader(request.cluster);
  const { leader, term, ruleset } = status;
  const { home = null, previous_home: pending = null } = ruleset?.regions ?? {};
  const isLeaderThere = memberRegion(status, leader) === region && (to ?? leader) === leader;
  const ok = failure === null && isLeaderThere && (home ?? region) === region && pending === null;
  const cause = failure ?? handover.reason ?? "the leader or the home region has changed meanwhile";
  const reason = ok ? null : withHint(`the switch to region ${region} is not complete: ${cause}`, resumeHint(region));
  return { ...handover, ok, leader, term, home, refusal: null, reason };
}

/** Restores the home region after a switchover that left the leader in another region than the requested one. */
async function rollBack(
  request: RegionSwitch,
  before: StatusJson,
  now: StatusJson,
  handover: Partial<HandoverJson>,
): Result {
  const result = { ...handover, leader: now.leader, term: now.term };
  const regions = before.ruleset?.regions;
  if (regions === undefined) return result;
  const { home, previous_home: from } = regions;
  const changed = await changeHome(request, { to: home, from }, `restore home region ${home}`);
  if (changed === null) return null;
  if (changed.outcome.ok) return result;
  const reason = withHint(
    `could not switch over: ${handover.refusal?.reason ?? handover.reason}. Could not restore the home region ` +
      `either: ${describeChangeFailure(changed.outcome)}`,
    `run quorate switchover --region ${home}`,
  );
  return { ...result, refusal: null, reason, home: null };
}

/** @param description null for a dry run. */
function changeHome(request: RegionSwitch, homeSwitch: HomeSwitch | undefined, description: string | null) {
  const { context, cluster, options } = request;
  const cause = `switchover to region ${options.region}: ${requestCause(context, options.reason)}`;
  const waitMs = options.deadlineMs;
  const dryRun = description === null;
  const change = { policy: null, members: [], join: [], remove: [], homeSwitch, waitMs, cause, dryRun };
  return requestRulesetChange(context, {
    ...cluster,
    description,
    waitMs,
    cause,
    joiningNode: null,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeRules, change, signal),
  });
}
