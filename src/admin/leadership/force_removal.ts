/** Force-removes lost members, so that the remaining ones can elect a leader. */

import type { GiveUpJson } from "../../api/operation_schemas.js";
import { type ClusterConfig, membersOf } from "../../config/cluster_config.js";
import type { Policy } from "../../core/ruleset/policy.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import type { AdminContext, Cluster, Interrupts, TypedAnswerer } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { mustBeKnown } from "../ruleset/membership.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { causeOf, orderTo } from "../sidecars/requests.js";
import { ask } from "../sidecars/status_query.js";
import { type GiveUpPlan, planGiveUp } from "./force_removal_plan.js";
import { outcomeOf, whoLeadsNow } from "./handover.js";

/** Exceeds the time that the sidecar may still wait after its deadline for a leader to be established. */
const ANSWER_MARGIN_MS = 30_000;

/** The user's terminal, or a test's substitute. */
export interface Person {
  readonly interrupts: Interrupts;
  readonly answerer: TypedAnswerer;
}

interface ForceRemovalAsked {
  readonly nodes: readonly string[];
  readonly policy: Policy | null;
  /** The node that receives the request. */
  readonly node?: string;
  readonly deadlineMs: number;
  readonly reason: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  /** Called before the confirmation prompt. */
  readonly showPlan: (plan: GiveUpPlan) => void;
}

/** Returns null if interrupted by Ctrl-C. */
export async function forceRemove(
  context: AdminContext,
  { config, tls }: Cluster,
  options: ForceRemovalAsked,
  person: Person,
): Promise<GiveUpJson | null> {
  const { nodes, policy, deadlineMs } = options;
  const answers = await ask(config, tls);
  if (answers.every(({ id, status }) => status === null || nodes.includes(id)))
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      "could not reach the sidecar of any remaining node: " +
        `${answers.map(({ id, reason }) => `${id}: ${reason ?? "is to be force-removed"}`).join("; ")}`,
    );
  mustBeKnown(
    config,
    answers.flatMap(({ status }) => status ?? []),
    nodes,
  );
  const configured = membersOf(config.nodes).map(({ id }) => id);
  const observers = config.nodes.map(({ id }) => id).filter((id) => !configured.includes(id));
  const planned = planGiveUp(answers, { nodes, policy, configured, observers });
  const head = { schema: "quorate.give_up/1" as const, nodes: [...nodes], dry_run: options.dryRun === true };
  const nothing = { ...NOTHING, asked: null, took_ms: 0 };
  if (!planned.ok) return { ...head, ...nothing, refusal: planned.refusal, plan: null };
  const { plan } = planned;
  options.showPlan(plan);
  if (head.dry_run) return { ...head, ...nothing, ok: true, plan: plan.json };
  await mustAgree(options, person.answerer, nodes);
  const asked = nodeToAsk(config, options.node ?? plan.asked);
  const { id } = asked;
  const to = { ...orderTo(config, asked, tls), deadlineMs: deadlineMs + ANSWER_MARGIN_MS };
  const cause = causeOf(context, options.reason);
  const giveUp = { nodes: plan.gone, policy };
  const startedMs = performance.now();
  const reply = await replyUnlessInterrupted({
    context,
    interrupts: person.interrupts,
    to,
    cause,
    order: (signal) => giveOrder(to, ORDERS.giveUp, { to: null, deadlineMs, cause, giveUp }, signal),
  });
  if (reply === null) return null;
  const outcome = reply.ok
    ? outcomeOf(reply.result)
    : reply.unimplemented
      ? { ...NOTHING, refusal: earlier(id) }
      : await whoLeadsNow(config, tls, id, reply);
  const took_ms = Math.round(performance.now() - startedMs);
  const next_step = outcome.ok ? whatNext(plan) : null;
  return { ...head, ...outcome, asked: id, took_ms, plan: plan.json, next_step };
}

const NOTHING = { ok: false, leader: null, term: null, refusal: null, reason: null };

function nodeToAsk(config: ClusterConfig, id: string) {
  const found = config.nodes.find((node) => node.id === id);
  if (found === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "unknown_node",
      `node ${id} is not listed in ${config.file}. Hint: add it to the file.`,
    );
  return found;
}

/** @throws unless the user retypes the node names or has passed --yes. */
async function mustAgree({ yes }: ForceRemovalAsked, answerer: TypedAnswerer, nodes: readonly string[]): Promise<void> {
  if (yes === true) return;
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "confirmation required, but there is no terminal; nothing was changed. Hint: add --yes.",
    );
  const said = await answerer.said(
    `to confirm that these nodes will never run again, type their names (${nodes.join(" ")}):`,
  );
  const typed = said.split(/[\s,]+/).filter((word) => word !== "");
  if ([...new Set(typed)].sort().join() !== [...new Set(nodes)].sort().join())
    throw new CommandFailed(EXIT.refused, "not_confirmed", "the node names do not match; nothing was changed");
}

function earlier(id: string): NonNullable<GiveUpJson["refusal"]> {
  return {
    code: "earlier_version",
    reason: `${id} runs an older version of Quorate that does not support force-removal`,
    missing: [],
    next_step: "upgrade the remaining nodes, then try again",
  };
}

function whatNext({ gone, json }: GiveUpPlan): string {
  const names = gone.join(" and ");
  const copies = json.remaining.length === 1 ? "only one copy of the data remains, so act now: " : "";
  return (
    `${copies}start new nodes and add them with quorate join; never start ${names} with the old data directories, ` +
    "and remove them from all configuration files"
  );
}
