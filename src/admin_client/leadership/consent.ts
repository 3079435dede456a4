/** Asks the operator before a planned leader change loses something: docs/operations/takeover-checks.md#consent */

import { withHint } from "../../core/failure.js";
import { unfitHint } from "../../core/messages/takeover.js";
import { isSoleSlotProblem } from "../../core/view/slot_loss.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { describeUnloggedTables, takeoverConsequence } from "../analysis/takeover_summary.js";
import { requireConfirmation } from "../confirmation.js";
import { type AdminContext, writeLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { newRefusal } from "../refusal.js";

export interface Consent {
  /** Accepts what every leader change loses. */
  readonly yes?: boolean | undefined;
  readonly allowUnfit?: boolean | undefined;
  /** An earlier step of the same command has reported the losses. */
  readonly areLossesConfirmed?: boolean | undefined;
  /** Nobody is expected at the terminal any more. */
  readonly isUnattended?: boolean | undefined;
}

const SLOTS_NEED_CONSENT = withHint(
  "confirmation required: the leader change would destroy a logical replication slot; nothing was changed",
  "to accept the loss, add --yes. quorate restart keeps the slot",
);

/** Describes the slots that only the leader has. */
export function slotLosses({ nodes, leader }: StatusJson): string[] {
  const problems = nodes.find(({ id }) => id === leader)?.troubles ?? [];
  return problems.filter(isSoleSlotProblem).map(({ text }) => text);
}

/**
 * Reports what a leader change loses, whichever node takes over, and asks on a terminal. A script needs `--yes` to
 * destroy a slot, but not to empty unlogged tables, which any crash does too.
 * @returns the options for the later steps of the command.
 * @throws without the consent that is needed.
 */
export async function confirmLosses<T extends Consent>(
  context: AdminContext,
  status: StatusJson,
  options: T,
): Promise<T> {
  if (options.areLossesConfirmed === true) return options;
  const slots = slotLosses(status);
  const losses = [...describeUnloggedTables(status), ...slots];
  for (const loss of losses) writeLines(context.stderr, `warning: ${loss}`);
  if (losses.length > 0 && mayAsk(context, options)) await requireConfirmation(context, {}, { question: "Continue?" });
  else if (slots.length > 0 && options.yes !== true)
    throw new CommandFailed(EXIT.usage, "confirmation_required", SLOTS_NEED_CONSENT);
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
  return (await context.prompter.confirm("Make it the leader anyway?")) ? send(true) : result;
}
