/** Makes force-removed nodes members again: design/regions.md#returning-nodes */
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, stderrLines } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { findLeader } from "../../../../admin_client/leadership/ruleset_change.js";
import type { CliContext } from "../../../../cli/context.js";
import { type ApprovalOptions, approvePlan } from "../../../../cli/operation.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { regionOf } from "../../../../core/ruleset/regions.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import { defersDiscard, type PlanOptions, type RejoinPlan, type ReturningNode } from "../../decide/rejoin.js";
import type { RejoinJson, RejoinStateJson } from "../../schema/rejoin.js";
import { formatRejoinPlan } from "../../text.js";
import { type OnProgress, saveLostCommits } from "../lost/save.js";
import { catchUp, RESUME_HINT } from "./catch_up.js";
import { planRejoin } from "./plan.js";
import { askNode, fetchLeader } from "./requests.js";

const RESTART_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 200;

export interface RejoinOptions extends PlanOptions, ApprovalOptions {
  readonly allowUnsaved?: boolean;
  readonly waitMs: number;
}

export async function rejoin(context: CliContext, cluster: Cluster, options: RejoinOptions): Promise<RejoinJson> {
  const found = (await fetchLeader(cluster)) ?? (await findLeader(cluster));
  const plan = await planRejoin(cluster, found, options);
  const head = { schema: "quorate.rejoin/1" as const, dry_run: options.dryRun === true, leader: found.leader.id };
  const nothing = { took_ms: 0, nodes: [], remaining: [], policy: null, refusal: null, next_step: null };
  if ("code" in plan) return { ...head, ...nothing, ok: false, refusal: plan };
  const policy = plan.change?.request.policy ?? null;
  const planned = {
    ...head,
    ...nothing,
    ok: true,
    nodes: plan.nodes.map(({ node, state, steps }) => summarize(node, state, steps)),
    remaining: [...plan.remaining],
    policy: typeof policy === "string" ? policy : policy && { ...policy },
  };
  if (plan.nodes.length === 0) return planned;
  if (!(await approvePlan(context, options, formatRejoinPlan(plan), { question: "continue?" }))) return planned;
  const progress = stderrLines(context);
  const renewing = plan.nodes.filter(({ state }) => state.is_force_removed).map(({ node }) => node.id);
  const allowsUnsaved = options.allowUnsaved === true;
  // No node is changed until all have tried to save their commits.
  const saved = renewing.length === 0 ? [] : await saveLostCommits(cluster, renewing, allowsUnsaved, progress);
  const kept = plan.nodes.filter((each) => defersDiscard(each, saved));
  const prepared = await Promise.all(
    plan.nodes.map(async (each) => {
      const loss = saved.find(({ node }) => node === each.node.id);
      const lost = loss === undefined ? null : { directory: loss.directory, transactions: loss.transactions };
      const steps = each.steps.filter((step) => step !== "discard" || !kept.includes(each));
      const state = await prepare(cluster, { ...each, steps }, allowsUnsaved, progress);
      return { ...summarize(each.node, state, steps), lost };
    }),
  );
  // The clone may not fit beside the old data, so the command does not wait for it.
  if (kept.length > 0) throw oldDataKept(kept.map(({ node }) => node.id));
  const leader = await catchUp(context, cluster, plan, options.waitMs);
  return { ...planned, leader: leader.id, nodes: prepared, next_step: nextStep(cluster, plan, leader) };
}

function oldDataKept(ids: readonly string[]): CommandFailed {
  return new CommandFailed(
    EXIT.failed,
    "loss_not_saved",
    `did not delete the old data of ${ids.join(" and ")}, which may hold the only copy of commits that were not saved`,
    { hint: "run quorate lost-commits and copy what is needed. Repeating this command then deletes the old data" },
  );
}

function summarize({ id }: NodeConfig, { old_data }: RejoinStateJson, steps: readonly string[]) {
  return { id, steps: [...steps], old_data, lost: null };
}

function failure(what: string, reason: string): CommandFailed {
  return new CommandFailed(EXIT.failed, "rejoin_incomplete", `could not ${what}: ${reason}`, { hint: RESUME_HINT });
}

/** Gives the node a new incarnation and discards its old data, as far as the plan requires. */
async function prepare(cluster: Cluster, returning: ReturningNode, allowsUnsaved: boolean, progress: OnProgress) {
  const { node, steps } = returning;
  if (steps.includes("renew")) progress(`${node.id}: restarting the sidecar as a new incarnation`);
  const state = steps.includes("renew") ? await renew(cluster, returning, allowsUnsaved) : returning.state;
  if (!steps.includes("discard")) return state;
  progress(`${node.id}: deleting ${state.old_data.join(" and ")}`);
  const reply = await askNode(cluster, node, { action: "discard", unsaved_data: returning.state.unsaved_data });
  if (reply.state?.old_data.length === 0) return reply.state;
  throw failure(`delete the old data of ${node.id}`, reply.state === null ? reply.reason : "it still exists");
}

/** The request is idempotent, and is repeated until the new incarnation responds. */
async function renew(cluster: Cluster, { node, state: { incarnation } }: ReturningNode, allow_unsaved: boolean) {
  const request = { action: "renew", incarnation, allow_unsaved } as const;
  const what = `give ${node.id} a new incarnation`;
  const first = await askNode(cluster, node, request);
  if (first.state === null) throw failure(what, first.reason);
  let reason = "its sidecar has not restarted";
  for (const deadline = deadlineAfter(RESTART_TIMEOUT_MS); !deadline.hasPassed();) {
    await sleep(POLL_INTERVAL_MS);
    const reply = await askNode(cluster, node, request);
    if (reply.state === null) reason = reply.reason;
    else if (reply.state.incarnation !== incarnation) return reply.state;
  }
  throw failure(what, reason);
}

function nextStep({ config }: Cluster, { nodes, change }: RejoinPlan, leader: NodeConfig): string | null {
  const region = nodes
    .filter(({ node, steps }) => steps.includes("join") && !node.witness)
    .map(({ node }) => regionOf(node))
    .find((each) => each !== null && each !== regionOf(leader));
  if (region == null) return null;
  const command = change?.isMirrored === true ? `policy set ${config.file}` : `switchover --region ${region}`;
  return `to move leadership back to region ${region}, run quorate ${command}`;
}
