/** The output and the confirmation of `quorate move switch --source-lost`. */
import type { PossibleLoss } from "../migration/api.js";
import { type CliContext, CommandFailed } from "./context.js";
import { EXIT } from "./exit_codes.js";
import { terminalAnswerer } from "./question.js";
import { writeLines } from "./render.js";

function linesOf(loss: PossibleLoss): readonly string[] {
  const { last_applied_lsn: lsn, last_applied_at: at, untraceable_sequences: sequences } = loss;
  const last = `LSN ${lsn} of the source, committed at ${at ?? "an unknown time"}`;
  return [
    lsn === null ? "all changes after the initial copy" : `all changes after ${last}`,
    ...loss.incomplete.map((problem) => `rows: ${problem}`),
    ...(sequences.length === 0
      ? []
      : [`the values of sequences that no integer column uses; set them with setval: ${sequences.join(", ")}`]),
    `changes of large objects since the last quorate move start or cutover (the target has ${loss.large_objects})`,
    ...loss.unrefreshed_views.map((view) => `the current rows of materialized view ${view}`),
  ];
}

export function possibleLossText(losses: readonly PossibleLoss[]): string {
  return [
    "the target cluster may lack:",
    ...losses.flatMap((loss) => linesOf(loss).map((line) => `  ${loss.database}: ${line}`)),
    "  databases, tables (with their rows), other schema changes, roles and passwords since the last quorate move start",
    "the source cluster is not fenced: if it starts again, it accepts writes. Keep it down",
  ].join("\n");
}

export async function confirmSourceLost(context: CliContext, losses: readonly PossibleLoss[]): Promise<void> {
  const answerer = terminalAnswerer();
  writeLines(context.stderr, possibleLossText(losses));
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "nothing was changed: to confirm without a terminal, add --yes",
    );
  if (!(await answerer.yes("Open the target cluster without these changes?")))
    throw new CommandFailed(EXIT.refused, "not_confirmed", "nothing was changed");
}
