/** Adopts an existing primary as the first leader. */

import type { AdoptJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { AdoptionPlan, AdoptRequest, AdoptResult } from "../../core/messages/operators.js";
import type { TlsMaterial } from "../../tls/material.js";
import { giveOrder, ORDERS, type OrderReply } from "../../transport/order_client.js";
import { type AdminContext, type Answerer, type Cluster, type Person, writeLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { causeOf, orderTo } from "../sidecars/requests.js";
import { ask } from "../sidecars/status_query.js";
import { outcomeOf, whoLeadsNow } from "./handover.js";

/** Exceeds the time that the sidecar may still wait after its deadline for a leader to be established. */
const ANSWER_MARGIN_MS = 30_000;
const PLAN_WITHIN_MS = 10_000;

interface AdoptionAsked {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly emptyUnlogged?: boolean;
  readonly waitForClones?: boolean;
  readonly deadlineMs: number;
  readonly reason: string;
  /** Called before the confirmation prompt. */
  readonly showPlan: (plan: AdoptionPlan) => void;
}

/** Returns null if interrupted by Ctrl-C. */
export async function adopt(
  context: AdminContext,
  { config, tls }: Cluster,
  options: AdoptionAsked,
  person: Person,
): Promise<AdoptJson | null> {
  const { deadlineMs } = options;
  const answers = await ask(config, tls);
  const there = answers.filter(({ status }) => status !== null).map(({ id }) => id);
  if (there.length === 0)
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      `could not reach any sidecar: ${answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ")}. Hint: ` +
        "start quorate run on every node first.",
    );
  const cause = causeOf(context, options.reason);
  const accepted = { emptyUnlogged: options.emptyUnlogged === true, waitForClones: options.waitForClones === true };
  const request = { ...accepted, deadlineMs, cause };
  const asked = await planned(config, tls, there, { ...request, dryRun: true });
  const head = { schema: "quorate.adopt/1" as const, dry_run: options.dryRun === true, took_ms: 0 };
  const { plan } = asked;
  if (plan !== null) options.showPlan(plan);
  const told = { ...head, plan: plan === null ? null : jsonOf(plan) };
  if (asked.kind === "answered") return { ...told, ...asked.outcome };
  const { node } = asked;
  if (head.dry_run) return { ...told, ...NOTHING, ok: true };
  await mustAgree(options, person.answerer);
  const to = { ...orderTo(config, node, tls), deadlineMs: deadlineMs + ANSWER_MARGIN_MS };
  writeLines(context.stderr, `stopping PostgreSQL on ${node.id} and restarting it as the leader`);
  const startedMs = performance.now();
  const reply = await replyUnlessInterrupted({
    context,
    interrupts: person.interrupts,
    to,
    cause,
    order: (signal) => giveOrder(to, ORDERS.adopt, { ...request, dryRun: false }, signal),
  });
  if (reply === null) return null;
  const outcome = reply.ok ? adopted(reply.result) : await whoLeadsNow(config, tls, node.id, reply);
  return { ...told, ...outcome, took_ms: Math.round(performance.now() - startedMs) };
}

const NOTHING = { ok: false, leader: null, term: null, refusal: null, reason: null };

const adopted = (result: AdoptResult) =>
  result.kind === "planned"
    ? { ...NOTHING, reason: "nothing was changed: the sidecar responded with a dry-run plan" }
    : outcomeOf(result);

type Planned =
  | { readonly kind: "planned"; readonly plan: AdoptionPlan; readonly node: NodeConfig }
  /** Includes the plan if resolving the blockers would not change it. */
  | {
      readonly kind: "answered";
      readonly outcome: ReturnType<typeof outcomeOf>;
      readonly plan: AdoptionPlan | null;
    };

/** Requests the plan from the node that runs the primary. Any other node redirects to that one. */
async function planned(
  config: ClusterConfig,
  tls: TlsMaterial | null,
  there: readonly string[],
  request: AdoptRequest,
): Promise<Planned> {
  let last: OrderReply<AdoptResult> = { ok: false, reason: "the request was not sent to any node" };
  const waiting = [...there];
  const done = new Set<string>();
  for (let id = waiting.shift(); id !== undefined; id = waiting.shift()) {
    const node = config.nodes.find((n) => n.id === id);
    if (node === undefined || done.has(id)) continue;
    done.add(id);
    last = await giveOrder({ ...orderTo(config, node, tls), deadlineMs: PLAN_WITHIN_MS }, ORDERS.adopt, request);
    if (!last.ok) continue;
    if (last.result.kind === "planned") return { kind: "planned", plan: last.result.plan, node };
    if (last.result.kind !== "refused" || last.result.refusal.code !== "not_here") break;
    waiting.unshift(...last.result.refusal.missing);
  }
  if (last.ok) {
    const plan = last.result.kind === "refused" ? (last.result.plan ?? null) : null;
    return { kind: "answered", outcome: adopted(last.result), plan };
  }
  const reason = last.unimplemented
    ? "the sidecars run an older version of Quorate that does not support adoption. Hint: upgrade them."
    : last.reason;
  return { kind: "answered", outcome: { ...NOTHING, reason: `nothing was changed: ${reason}` }, plan: null };
}

function jsonOf({ leader, systemIdentifier, term, nodes, toDo = [] }: AdoptionPlan): NonNullable<AdoptJson["plan"]> {
  const to_do = toDo.map(({ reason, nextStep }) => ({ reason, next_step: nextStep }));
  return { leader, system_identifier: systemIdentifier, term: Number(term), nodes: [...nodes], to_do };
}

/** @throws unless the user confirms or has passed --yes. */
async function mustAgree({ yes }: AdoptionAsked, answerer: Answerer): Promise<void> {
  if (yes === true) return;
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "confirmation required, but there is no terminal; nothing was changed. Hint: add --yes.",
    );
  if (await answerer.yes("stop this PostgreSQL server now and restart it as the leader of the cluster?")) return;
  throw new CommandFailed(EXIT.refused, "not_confirmed", "not confirmed; nothing was changed");
}
