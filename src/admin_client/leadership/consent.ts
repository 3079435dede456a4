/** Asks the operator before a planned leader change loses something: docs/operations/takeover-checks.md#consent */

import { unfitHint } from "../../core/messages/takeover.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { describeUnloggedTables, takeoverConsequence } from "../analysis/takeover_summary.js";
import { requireConfirmation } from "../confirmation.js";
import { type AdminContext, writeLines } from "../context.js";
import { newRefusal } from "../refusal.js";

export interface Consent {
  /** Skips the question about what every leader change loses. */
  readonly yes?: boolean | undefined;
  readonly allowUnfit?: boolean | undefined;
  /** An earlier step of the same command has reported the losses. */
  readonly areLossesConfirmed?: boolean | undefined;
  /** Nobody is expected at the terminal any more. */
  readonly isUnattended?: boolean | undefined;
}

/** Slots that only the leader has. */
const SLOT_CODES = ["logical_slot_kept_by_leader_alone", "logical_slot_ends_with_leader"];

/** What a leader change loses, whichever node takes over. */
function unavoidableLosses(status: StatusJson): string[] {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  const slots = (leader?.troubles ?? []).filter(({ code }) => SLOT_CODES.includes(code));
  return [...describeUnloggedTables(status), ...slots.map(({ text }) => text)];
}

/**
 * Reports the losses, and asks on a terminal. A script proceeds, because no choice of the node would avoid them.
 * @returns the options for the later steps of the command.
 * @throws if the operator declines.
 */
export async function confirmLosses<T extends Consent>(
  context: AdminContext,
  status: StatusJson,
  options: T,
): Promise<T> {
  const losses = options.areLossesConfirmed === true ? [] : unavoidableLosses(status);
  for (const loss of losses) writeLines(context.stderr, `warning: ${loss}`);
  if (losses.length > 0 && mayAsk(context, options)) await requireConfirmation(context, {}, { question: "Continue?" });
  return { ...options, areLossesConfirmed: true };
}

/**
 * Refuses a ruleset change that makes the leader step down, if only unfit nodes could be elected.
 * @param eligible the members that may lead after the change.
 */
export function refuseUnfitSuccessors({ nodes, leader }: StatusJson, eligible: readonly string[]): Refusal | null {
  if (leader === null || eligible.includes(leader)) return null;
  const successors = nodes.filter(({ id, reachable }) => reachable && eligible.includes(id));
  const [first] = successors;
  if (first === undefined || successors.some(({ takeover }) => takeover?.state !== "unfit")) return null;
  const consequences = successors.map((node) => `${node.id} ${takeoverConsequence(node)}`).join(", and ");
  const ids = successors.map(({ id }) => id);
  return newRefusal("target_unfit", `${leader} would step down, but ${consequences}`, unfitHint(first.id), ids);
}

function mayAsk({ prompter }: AdminContext, { yes, isUnattended }: Consent): boolean {
  return prompter.isTty && yes !== true && isUnattended !== true;
}

/**
 * Sends a request, and repeats it if the leader refuses an unfit successor that the operator then accepts on a terminal.
 * @param send resolves to null if interrupted.
 */
export async function withFitnessConsent<T extends { readonly refusal: Refusal | null }>(
  context: AdminContext,
  options: Consent,
  send: (acceptsUnfit: boolean) => Promise<T | null>,
): Promise<T | null> {
  const result = await send(options.allowUnfit === true);
  if (result?.refusal?.code !== "target_unfit" || !mayAsk(context, options)) return result;
  writeLines(context.stderr, result.refusal.reason);
  return (await context.prompter.confirm("Switch over anyway?")) ? send(true) : result;
}
