/** Requests a switchover or a failover, and waits for its outcome. */
import { setTimeout as sleep } from "node:timers/promises";
import type { HandoverJson } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { HandoverResult } from "../../core/messages/operators.js";
import type { LeaderTransfer } from "../../core/state/orders.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { giveOrder, ORDERS, type OrderReply } from "../../transport/order_client.js";
import type { AdminContext, Cluster, Interrupts } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { causeOf, orderTo, refusalJson, withNextStep } from "../sidecars/requests.js";
import { type Answer, ask, askNode, best } from "../sidecars/status_query.js";

const LOOK_EVERY_MS = 100;
/** Does not cover a clone, which takes too long to wait for. */
const WITHIN_MS = 15_000;

export interface Changed {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  readonly before: StatusJson;
  readonly leader: string;
  readonly term: number;
}

/**
 * Waits until the new leader has the same streaming members as the old one had. Right after a leader change, the
 * ruleset is not yet decided in the new term and the old leader has not rejoined, so restarting a sidecar would cause
 * another failover.
 * @returns what is still in progress, or null if nothing is.
 */
export async function settled(changed: Changed, withinMs = WITHIN_MS): Promise<string | null> {
  const deadline = deadlineAfter(withinMs);
  for (;;) {
    const under = underWay(changed, best(await ask(changed.config, changed.tls)));
    if (under === null || deadline.hasPassed()) return under;
    await sleep(LOOK_EVERY_MS);
  }
}

export function underWay({ before, leader, term }: Omit<Changed, "config" | "tls">, now: StatusJson | null) {
  if (now === null) return "no sidecar is reachable";
  if ((now.term ?? 0) > term)
    return `a newer term has begun: term ${now.term}, leader ${now.leader ?? "not elected yet"}`;
  if (now.leader !== leader || !now.established) return `not all nodes recognize ${leader} as the leader yet`;
  if (now.ruleset?.decided === false) return "the ruleset is not decided in the new term yet";
  const late = serving(before).filter((id) => !serving(now).includes(id));
  return late.length === 0 ? null : `${late.join(" and ")} ${late.length > 1 ? "are" : "is"} not streaming yet`;
}

/** The nodes that currently count toward the quorum. */
function serving({ nodes, leader }: StatusJson): string[] {
  const there = nodes.filter((n) => n.reachable && n.voter && (n.id === leader || n.streaming === true));
  return there.map(({ id }) => id);
}

/** Warns that the leader's unlogged tables will be lost: they are not replicated, and every start empties them. */
export function tellOfUnlogged({ stderr }: AdminContext, { nodes, leader }: StatusJson): void {
  const tables = nodes.find(({ id }) => id === leader)?.unlogged_tables ?? 0;
  if (tables === 0) return;
  const what = tables === 1 ? "1 unlogged table" : `${tables} unlogged tables`;
  stderr.write(`${leader} has ${what} with rows that will be lost: unlogged tables are not replicated\n`);
}

/** Exceeds the time that the sidecar may still wait after its deadline for a leader to be established. */
const ANSWER_MARGIN_MS = 30_000;
const LOOK_AGAIN_MS = 200;
const WHO_LEADS_MS = 10_000;
/** A node that did not respond to a request may be down, so do not wait long for its status. */
const SUSPECT_STATUS_MS = 500;

interface HandoverAsked {
  readonly kind: LeaderTransfer["kind"];
  readonly to?: string;
  /** The node that coordinates a failover. */
  readonly node?: string;
  readonly deadlineMs: number;
  readonly force?: boolean;
  readonly reason: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function handOver(
  context: AdminContext,
  { config, tls }: Cluster,
  options: HandoverAsked,
  interrupts: Interrupts,
): Promise<HandoverJson | null> {
  const { kind, deadlineMs } = options;
  const answers = await ask(config, tls);
  const before = best(answers);
  if (before === null) throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", silent(answers));
  const asked = whomToAsk(config, options, answers, before);
  const goal = options.to ?? "the best candidate";
  context.stderr.write(`requesting a ${kind} from ${before.leader ?? "no leader"} to ${goal}, via ${asked.id}\n`);
  tellOfUnlogged(context, before);
  const startedMs = performance.now();
  const { id } = asked;
  const to = { ...orderTo(config, asked, tls), deadlineMs: deadlineMs + ANSWER_MARGIN_MS };
  const force = options.force === true ? { force: true } : {};
  const request = { to: options.to ?? null, deadlineMs, cause: causeOf(context, options.reason), ...force };
  const reply = await replyUnlessInterrupted({
    context,
    interrupts,
    to,
    cause: request.cause,
    order: (signal) => giveOrder(to, ORDERS[kind], request, signal),
  });
  if (reply === null) return null;
  const head = {
    schema: `quorate.${kind}/1` as const,
    from: before.leader,
    asked: id,
    took_ms: Math.round(performance.now() - startedMs),
  };
  const outcome = reply.ok ? outcomeOf(reply.result) : await whoLeadsNow(config, tls, id, reply);
  const { leader, term } = outcome;
  const known = outcome.ok && leader !== null && term !== null;
  const waits = known ? await settled({ config, tls, before, leader, term }) : null;
  return { ...head, ...outcome, ...(known ? { under_way: waits } : {}) };
}

/** A switchover is sent to the leader. A failover is sent to another node, preferably the target. */
function whomToAsk(
  config: ClusterConfig,
  { kind, to, node }: HandoverAsked,
  answers: readonly Answer[],
  { leader, term }: StatusJson,
): NodeConfig {
  const answering = answers.filter(({ status }) => status !== null).map(({ id }) => id);
  const others = answering.filter((id) => id !== leader);
  const wanted =
    kind === "switchover"
      ? leader
      : (node ?? [to, ...others, ...answering].find((id) => id !== undefined && answering.includes(id)));
  if (wanted == null)
    throw new CommandFailed(
      EXIT.refused,
      "no_leader",
      `cannot switch over: there is no leader${term === null ? "" : ` in term ${term}`}. Hint: run quorate ` +
        "explain to see why, or quorate failover to elect one.",
    );
  const found = config.nodes.find(({ id }) => id === wanted);
  if (found === undefined)
    throw new CommandFailed(
      EXIT.failed,
      "leader_not_in_config",
      `leader ${wanted} is not listed in ${config.file}. Hint: add it to the file.`,
    );
  return found;
}

type Outcome = Pick<HandoverJson, "ok" | "leader" | "term" | "refusal" | "reason">;

export function outcomeOf(result: HandoverResult): Outcome {
  const noLeader = { ok: false, leader: null, term: null, refusal: null, reason: null };
  switch (result.kind) {
    case "done":
      return { ...noLeader, ok: true, leader: result.leader, term: Number(result.term) };
    case "failed":
      return { ...noLeader, leader: result.leader, term: Number(result.term), reason: result.reason };
    case "unknown":
      return { ...noLeader, reason: withNextStep(result) };
    case "refused":
      return { ...noLeader, refusal: refusalJson(result.refusal) };
  }
}

/**
 * Determines the outcome from the status of all nodes, after the sidecar that received the request failed to respond.
 */
export async function whoLeadsNow(
  config: ClusterConfig,
  tls: TlsMaterial | null,
  asked: string,
  reply: OrderReply<never> & { ok: false },
): Promise<Outcome> {
  const deadline = deadlineAfter(WHO_LEADS_MS);
  let seen: StatusJson | null = null;
  for (;;) {
    const answers = await Promise.all(
      config.nodes.map((node) =>
        askNode(config, node, tls, undefined, node.id === asked ? SUSPECT_STATUS_MS : undefined),
      ),
    );
    seen = best(answers);
    // The other nodes keep reporting a failed leader until their own timeout expires.
    if (seen?.leader === asked && !answers.some(({ id, status }) => id === asked && status !== null)) seen = null;
    if ((seen?.leader != null && seen.established) || deadline.hasPassed()) break;
    await sleep(LOOK_AGAIN_MS);
  }
  const reason = `${asked} did not report the outcome: ${reply.reason}`;
  const known = seen?.established === true ? { leader: seen.leader, term: seen.term } : { leader: null, term: null };
  return { ok: false, ...known, refusal: null, reason };
}

function silent(answers: readonly Answer[]): string {
  return `could not reach any sidecar: ${answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ")}`;
}
