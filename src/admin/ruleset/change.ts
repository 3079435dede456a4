/** Sends a ruleset change to the leader, prints its progress, and returns the outcome. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CohortJson } from "../../api/ruleset_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import type { ChangeResult, RulesPlan } from "../../core/messages/operators.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { OrderReply, OrderTo } from "../../transport/order_client.js";
import { rejoinShown } from "../analysis/rejoin_progress.js";
import type { AdminContext, Cluster, Interrupts } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { orderTo, refusalJson, refusedText, withNextStep } from "../sidecars/requests.js";
import { pause } from "../sidecars/status_polling.js";
import { ask, best } from "../sidecars/status_query.js";

/** Longer than a leader needs to finish a change that can no longer be rolled back. */
const ANSWER_MARGIN_MS = 120_000;
const LEADER_WITHIN_MS = 10_000;
const LOOK_AGAIN_MS = 500;

export interface RulesAsked extends Cluster {
  /** Describes the change in the progress message. Null suppresses the message. */
  readonly what: string | null;
  readonly waitMs: number;
  readonly cause: string;
  /** The joining node, whose clone progress is printed. */
  readonly joins: string | null;
  readonly order: (to: OrderTo, signal: AbortSignal) => Promise<OrderReply<ChangeResult>>;
}

export type Outcome = Pick<CohortJson, "ok" | "asked" | "number" | "took_ms" | "refusal" | "reason">;

interface Ordered {
  readonly outcome: Outcome;
  /** The result of a dry run. */
  readonly plan: RulesPlan | null;
}

/**
 * Sends the request to the leader. A node that lost leadership in the meantime changes nothing, so the request is
 * retried on its successor. Returns null if interrupted by Ctrl-C.
 */
export async function askLeader(
  context: AdminContext,
  asked: RulesAsked,
  interrupts: Interrupts,
): Promise<Ordered | null> {
  const startedMs = performance.now();
  for (;;) {
    const { leader } = await findLeader(asked);
    if (asked.what !== null) context.stderr.write(`requesting leader ${leader.id} to ${asked.what}\n`);
    const reply = await watched(context, asked, leader, interrupts);
    if (reply === null) return null;
    const moved = reply.ok && reply.result.kind === "refused" && reply.result.refusal.code === "not_leader";
    const took_ms = Math.round(performance.now() - startedMs);
    if (!moved || took_ms > LEADER_WITHIN_MS) {
      const plan = reply.ok && reply.result.kind === "planned" ? reply.result.plan : null;
      return { outcome: { asked: leader.id, took_ms, ...outcomeOf(reply) }, plan };
    }
    await sleep(LOOK_AGAIN_MS);
  }
}

export async function findLeader({ config, tls }: Cluster): Promise<{ leader: NodeConfig; status: StatusJson }> {
  const deadline = deadlineAfter(LEADER_WITHIN_MS);
  for (;;) {
    const answers = await ask(config, tls);
    const seen = best(answers);
    if (seen === null) {
      const reasons = answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
      throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", `could not reach any sidecar: ${reasons}`);
    }
    if (seen.leader !== null && seen.established) {
      const found = config.nodes.find(({ id }) => id === seen.leader);
      if (found !== undefined) return { leader: found, status: seen };
      throw new CommandFailed(
        EXIT.failed,
        "leader_not_in_config",
        `leader ${seen.leader} is not listed in ${config.file}. Hint: add it to the file.`,
      );
    }
    if (deadline.hasPassed())
      throw new CommandFailed(
        EXIT.refused,
        "no_leader",
        "cannot change the members or the policy: there is no leader. Hint: run quorate explain to see why.",
      );
    await sleep(LOOK_AGAIN_MS);
  }
}

/**
 * Waits for the leader's response and prints the progress of the change to stderr. Returns null if interrupted by
 * Ctrl-C.
 */
async function watched(
  context: AdminContext,
  { config, tls, waitMs, cause, joins, order }: RulesAsked,
  leader: NodeConfig,
  interrupts: Interrupts,
): Promise<OrderReply<ChangeResult> | null> {
  const to = orderTo(config, leader, tls);
  const over = new AbortController();
  const reply = replyUnlessInterrupted({
    context,
    interrupts,
    to,
    cause,
    order: (signal) => order({ ...to, deadlineMs: waitMs + ANSWER_MARGIN_MS }, signal),
  }).finally(() => over.abort());
  let said = "";
  while (!over.signal.aborted) {
    await pause(LOOK_AGAIN_MS, over.signal);
    const status = over.signal.aborted ? null : best(await ask(config, tls, over.signal));
    const text = over.signal.aborted ? "" : progressOf(status, joins);
    if (text !== "" && text !== said) context.stderr.write(`${text}\n`);
    said = text;
  }
  return reply;
}

function progressOf(status: StatusJson | null, joins: string | null): string {
  const change = status?.change;
  if (change == null) return "";
  const { line } = rejoinShown(status?.nodes.find(({ id }) => id === joins)?.rejoin);
  return [`${change.stage}${change.waits_for === null ? "" : `: ${change.waits_for}`}`, line]
    .filter((part) => part !== null)
    .join("; ");
}

export const NOTHING = { ok: false, number: null, refusal: null, reason: null };

function outcomeOf(reply: OrderReply<ChangeResult>): Omit<Outcome, "asked" | "took_ms"> {
  const refusal = reply.ok ? null : refusedByEarlier(reply);
  if (refusal !== null) return { ...NOTHING, refusal };
  if (!reply.ok) return { ...NOTHING, reason: `the leader did not report the outcome: ${reply.reason}. ${LOOK}` };
  return { ...NOTHING, ...resultOf(reply.result) };
}

const LOOK = "Hint: check with quorate status whether the change was applied, and run the command again if not.";

function resultOf(result: ChangeResult): Partial<Outcome> {
  switch (result.kind) {
    case "done":
      return { ok: true, number: [Number(result.number.term), result.number.subterm] };
    case "refused":
      return { refusal: refusalJson(result.refusal) };
    case "voided":
      return { reason: withNextStep(result.refusal) };
    case "unknown":
      return { reason: withNextStep(result) };
    case "planned": {
      const { refusal } = result.plan;
      return refusal === null ? { ok: true } : { refusal: refusalJson(refusal) };
    }
  }
}

/** Describes a change that was refused, failed, or has an unknown outcome. */
export function whyNotDone({ refusal, reason }: Pick<Outcome, "refusal" | "reason">): string {
  return refusal === null ? (reason ?? "") : refusedText(refusal, "nothing was changed");
}

/**
 * Recognizes the errors of a leader that runs an older version: it does not implement policy changes, and it rejects
 * node names that only newer versions allow. The command has already validated the name, so there is no other cause.
 */
export function refusedByEarlier({
  reason,
  unimplemented,
}: Extract<OrderReply<never>, { ok: false }>): CohortJson["refusal"] {
  if (unimplemented)
    return {
      code: "earlier_version",
      reason: "the leader runs an older version of Quorate that does not support policy changes",
      missing: [],
      next_step: "upgrade all nodes, then try again",
    };
  // This matches the error text of 0.1.0 sidecars, which send no code. Do not reword the pattern.
  const name = /(?:join|remove)\[\d+\] is no node id: "(.*)"/.exec(reason)?.[1];
  if (name === undefined) return null;
  return {
    code: "invalid_ruleset",
    reason: `the leader runs an older version of Quorate that does not allow the node name ${name}`,
    missing: [],
    next_step: "upgrade all nodes, then try again",
  };
}
