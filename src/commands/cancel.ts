import type { Command } from "commander";
import { writeLines } from "../admin_client/context.js";
import { EXIT } from "../admin_client/errors.js";
import { cancelAdminRequests } from "../admin_client/sidecars/cancellation.js";
import { addCommonOptions, type CommonOptions } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { writeJson } from "../cli/output/render.js";
import { openCluster } from "../cli/query.js";
import { withHint } from "../core/failure.js";
import type { CancelJson } from "../json_output/operation_schemas.js";

const EXAMPLES = `
Examples:
  quorate cancel -c quorate.yaml              cancel all pending requests, which quorate status lists
  quorate cancel -c quorate.yaml --node n2    cancel only the requests sent to n2
  quorate cancel -c quorate.yaml --job ID     cancel a job, such as a backup or the preparation of a restored copy

Applies to join, remove, policy set, switchover, failover and restart. A pending request ends immediately, with no
changes. A request cannot be cancelled once the leader has begun to reject client connections or PostgreSQL has been
stopped; the command reports this.

Exit codes: 0 cancelled or nothing pending, 1 a node did not respond, 3 no sidecar responded, 4 a request continues.
With --job, 1 also means that no such job is running.`;

export function registerCancel(program: Command, context: CliContext): void {
  const command = program
    .command("cancel")
    .description("cancel (flush) a pending join, remove, policy change, switchover or restart")
    .option("--job <id>", "cancel this job instead; quorate status shows the id")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "cancel only the requests sent to this node").action(async (_: unknown, self: Command) => {
    const options = self.opts<CommonOptions & { readonly job?: string }>();
    report(context, options, await cancelAdminRequests(await openCluster(context, options), options.node, options.job));
  });
}

function report(context: CliContext, { output }: CommonOptions, json: CancelJson): void {
  const { ok, orders, failed, other_jobs = [] } = json;
  if (!ok) context.exitWith(EXIT.failed);
  else context.exitWith(orders.every((request) => request.taken_back) ? EXIT.done : EXIT.refused);
  if (output === "json") return writeJson(context.stdout, json);
  for (const { node, order, taken_back, reason } of orders) {
    if (!taken_back) writeLines(context.stdout, `could not cancel ${order} on ${node}: ${reason}`);
    else writeLines(context.stdout, `cancelled: ${order}${reason === null ? "" : ` (${reason})`}`);
  }
  for (const { node, reason } of failed) writeLines(context.stderr, `could not cancel requests on ${node}: ${reason}`);
  if (ok && orders.length === 0) writeLines(context.stdout, "no request is pending");
  for (const { node, job, order } of other_jobs)
    writeLines(
      context.stdout,
      withHint(`a job continues on ${node} (${order})`, `to cancel it, use --job ${job}`, "open"),
    );
}
