/** `quorate restore --commit` and `--undo`: confirms, sends the request, and verifies its effect on the new leader. */
import { setTimeout as delay } from "node:timers/promises";
import type { Confirmation } from "../../../admin/confirmation.js";
import type { Cluster } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { refusalJson } from "../../../admin/refusal.js";
import { sendInterruptibly } from "../../../admin/sidecars/cancellation.js";
import { requestCause, requestTarget } from "../../../admin/sidecars/requests.js";
import type { Refusal } from "../../../api/operation_schemas.js";
import type { CliContext } from "../../../cli/context.js";
import { type ApprovalOptions, approvePlan } from "../../../cli/operation.js";
import type { CommitRestoreRequest, CommitRestoreResult } from "../../../core/messages/restore.js";
import { deadlineAfter } from "../../../platform/polling.js";
import { ADMIN_CALLS, type AdminRequestReply, sendAdminRequest } from "../../../transport/admin_request_client.js";
import { type CommitAction, type CommitPlan, formatCommitPlan, planCommit } from "../decide/commit_plan.js";
import type { RestoreCommitJson, RestoreStateJson } from "../schema/commit.js";
import { fetchRestoreStates, leaderOf, requireAnyResponse, statesOf } from "./restore_states.js";

/** The sidecar limits each stage, and replay takes as long as it advances. A dead sidecar ends the call earlier. */
const CALL_DEADLINE_MS = 24 * 3_600_000;
/** Includes listing the archive. */
const DRY_RUN_DEADLINE_MS = 90_000;
const POLL_MS = 500;

export interface CommitOptions extends ApprovalOptions {
  readonly action: CommitAction;
  /** The nodes whose directory may be used. */
  readonly nodes?: readonly string[] | undefined;
  /** The id of the restored copy that this command has prepared. */
  readonly copyId?: string | undefined;
  readonly deadlineMs: number;
  readonly reason: string;
  readonly dryRun: boolean;
  readonly assumeNoMigration?: boolean | undefined;
}

type Outcome = Pick<RestoreCommitJson, "ok" | "changed" | "restore" | "leader" | "term" | "refusal" | "reason">;

const UNCHANGED: Outcome = {
  ok: false,
  changed: false,
  restore: null,
  leader: null,
  term: null,
  refusal: null,
  reason: null,
};

/** Returns null if interrupted by Ctrl-C. */
export async function commitRestore(
  context: CliContext,
  cluster: Cluster,
  options: CommitOptions,
): Promise<RestoreCommitJson | null> {
  const { action, dryRun, deadlineMs, assumeNoMigration } = options;
  const responses = await fetchRestoreStates(cluster);
  requireAnyResponse(responses);
  const head = { schema: "quorate.restore_commit/1" as const, action, dry_run: dryRun, ...UNCHANGED, took_ms: 0 };
  const unplanned = { ...head, asked: null, target: null, discarded: null, notes: [] };
  const planned = planCommit(action, responses, options, new Date());
  if ("refusal" in planned) return { ...unplanned, refusal: planned.refusal };
  const { plan } = planned;
  const cause = requestCause(context, options.reason);
  const requestFor = ({ restore_term }: RestoreStateJson): CommitRestoreRequest => {
    const terms = { minTerm: 0n, lastRestoreTerm: BigInt(restore_term) };
    return {
      source: plan.source,
      bootstrap: plan.discarded === null,
      ...terms,
      dryRun: false,
      assumeNoMigration,
      deadlineMs,
      cause,
    };
  };
  const { asked, refusal } = await chooseNode(cluster, plan, requestFor);
  const described = { ...head, asked: asked.node, target: plan.target, discarded: plan.discarded, notes: plan.notes };
  if (refusal !== null) return { ...described, refusal };
  const name = cluster.config.cluster;
  const confirmation = typeClusterName(name, "replace the data of this cluster");
  const isApproved = await approvePlan(context, options, formatCommitPlan(plan, name, asked.node), confirmation);
  if (!isApproved) return { ...described, ok: true };
  const startedMs = performance.now();
  const to = { ...targetOf(cluster, asked), deadlineMs: CALL_DEADLINE_MS };
  const reply = await sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS.commitRestore, requestFor(asked), signal),
  });
  if (reply === null) return null;
  const before = Math.max(...statesOf(responses).map(({ restore_term }) => restore_term));
  const outcome = await verify(cluster, reply, { asked: asked.node, action, before, deadlineMs });
  return { ...described, ...outcome, took_ms: Math.round(performance.now() - startedMs) };
}

function targetOf({ config, tls }: Cluster, { node }: RestoreStateJson) {
  const configured = config.nodes.find(({ id }) => id === node);
  if (configured === undefined) throw new CommandFailed(EXIT.usage, "unknown_node", `${node} is not in ${config.file}`);
  return requestTarget(config, configured, tls);
}

/** Sends a dry run to each candidate until one may lead, so that nobody confirms a request that is then refused. */
async function chooseNode(
  cluster: Cluster,
  { candidates }: CommitPlan,
  requestFor: (state: RestoreStateJson) => CommitRestoreRequest,
): Promise<{ readonly asked: RestoreStateJson; readonly refusal: Refusal | null }> {
  let first: { readonly asked: RestoreStateJson; readonly refusal: Refusal } | undefined;
  for (const asked of candidates) {
    const to = { ...targetOf(cluster, asked), deadlineMs: DRY_RUN_DEADLINE_MS };
    const reply = await sendAdminRequest(to, ADMIN_CALLS.commitRestore, { ...requestFor(asked), dryRun: true });
    if (!reply.ok)
      throw new CommandFailed(
        EXIT.unreachable,
        "no_sidecar_answered",
        `${asked.node}: ${reply.reason}; nothing was changed`,
      );
    if (reply.result.kind !== "refused") return { asked, refusal: null };
    const refusal = refusalJson(reply.result.refusal);
    if (refusal.code !== "target_not_eligible" && refusal.code !== "not_member") return { asked, refusal };
    first ??= { asked, refusal };
  }
  if (first === undefined) throw new Error("a restore plan has no candidate");
  return first;
}

export function typeClusterName(cluster: string, what: string): Confirmation {
  return {
    question: `to ${what}, type its name (${cluster}):`,
    accepts: (typed) => typed === cluster,
    ifDeclined: "that is not the name of the cluster; nothing was changed",
  };
}

interface Sent {
  readonly asked: string;
  readonly action: CommitAction;
  /** The term of the last attempt before this one. */
  readonly before: number;
  readonly deadlineMs: number;
}

/** Success is reported only once an established leader has the record, whatever the sidecar has replied. */
async function verify(cluster: Cluster, reply: AdminRequestReply<CommitRestoreResult>, sent: Sent): Promise<Outcome> {
  const result = reply.ok ? reply.result : null;
  if (result?.kind === "refused") return { ...UNCHANGED, refusal: refusalJson(result.refusal) };
  if (result?.kind === "failed") return { ...UNCHANGED, reason: result.reason };
  const cause = !reply.ok ? `${sent.asked}: ${reply.reason}` : result?.kind === "unknown" ? result.reason : null;
  const deadline = deadlineAfter(sent.deadlineMs);
  do {
    const outcome = outcomeOf(statesOf(await fetchRestoreStates(cluster)), sent);
    if (outcome !== null)
      return outcome.ok || cause === null ? outcome : { ...outcome, reason: `${cause}; ${outcome.reason}` };
    await delay(POLL_MS);
  } while (deadline.remainingMs() > 0);
  return {
    ...UNCHANGED,
    changed: null,
    reason: cause ?? "could not read the restore record from an established leader",
  };
}

/**
 * Returns null until a leader is established in a term after the restore's. Its data then decides for good. For example,
 * the restore was promised in term 5. The leader of term 4 proves nothing, because it can still be replaced. If the
 * leader of term 6 has the record of term 5, the restore took effect, and otherwise it never will.
 */
export function outcomeOf(states: readonly RestoreStateJson[], { asked, action, before }: Sent): Outcome | null {
  const leader = leaderOf(states);
  if (leader?.leads_term == null) return null;
  const elected = { ...UNCHANGED, leader: leader.node, term: leader.leads_term };
  const restore = leader.database?.last_restore ?? null;
  if (restore !== null && restore.term > before) {
    if (restore.node === asked && (restore.kind === "undo") === (action === "undo"))
      return { ...elected, ok: true, changed: true, restore };
    return { ...elected, changed: null, reason: `another restore took effect in term ${restore.term}` };
  }
  const attempted = Math.max(...states.map(({ restore_term }) => restore_term));
  if (attempted <= before || leader.leads_term <= attempted) return null;
  return { ...elected, reason: `${leader.node} was elected with the data from before this request` };
}
