/** The confirmation of a destructive command. */

import { withHint } from "../core/failure.js";
import type { AdminContext } from "./context.js";
import { CommandFailed, EXIT } from "./errors.js";

export interface Confirmation {
  readonly question: string;
  /** Makes the user type a text, such as the name of the cluster, instead of answering yes. */
  readonly accepts?: (typed: string) => boolean;
  /** Replace the default error messages. */
  readonly ifDeclined?: string;
  readonly ifNoTerminal?: string;
}

/** @throws if no prompt can be shown. Call it before a lengthy preparation that ends in a confirmation. */
export function requireTerminal(
  { prompter }: Pick<AdminContext, "prompter">,
  message = withHint("confirmation required, but there is no terminal; nothing was changed", "add --yes"),
): void {
  if (!prompter.isTty) throw new CommandFailed(EXIT.usage, "confirmation_required", message);
}

/**
 * A missing answer is never consent. For example, `echo y | quorate reinit` has no terminal and exits with 64, and
 * Ctrl-D at the prompt exits with 4.
 * @throws unless the user confirms or has passed --yes.
 */
export async function requireConfirmation(
  context: Pick<AdminContext, "prompter">,
  { yes }: { readonly yes?: boolean },
  { question, accepts, ifDeclined = "not confirmed; nothing was changed", ifNoTerminal }: Confirmation,
): Promise<void> {
  if (yes === true) return;
  requireTerminal(context, ifNoTerminal);
  const { prompter } = context;
  const isConfirmed =
    accepts === undefined ? await prompter.confirm(question) : accepts((await prompter.readLine(question)).trim());
  if (!isConfirmed) throw new CommandFailed(EXIT.refused, "not_confirmed", ifDeclined);
}
