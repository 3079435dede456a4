import type { Command } from "commander";
import { sidecarStartHint, statusWithWarnings } from "../../admin/analysis/warnings.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { STATUS_EXIT } from "../../admin/errors.js";
import { requireClientTls } from "../../admin/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../admin/sidecars/status_query.js";
import { clusterState } from "../../core/status/cluster_state.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";
import { renderStatus } from "../output/status_text.js";
import { paintFor } from "../output/terminal.js";

/** The help of `--node` for commands that query all nodes. */
export const ALL_NODES_HELP =
  "node whose certificate to use; all nodes are queried, and the most current view is shown";

const EXAMPLES = `
Examples:
  quorate status -c quorate.yaml
  quorate status -c quorate.yaml -o json

Exit codes: 0 healthy, 1 degraded, 2 no leader that accepts writes, 3 no sidecar responded.`;

const EXIT_CODE_BY_STATE = {
  healthy: STATUS_EXIT.healthy,
  degraded: STATUS_EXIT.degraded,
  no_leader: STATUS_EXIT.noLeader,
} as const;

export function registerStatus(program: Command, context: CliContext): void {
  const command = program
    .command("status")
    .alias("list")
    .description("list the cluster members with their roles, replication lag and problems")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, ALL_NODES_HELP).action(async (_: unknown, self: Command) => {
    const options = self.opts<CommonOptions>();
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    if (options.node !== undefined) requireNode(context, config, options.node);
    const tls = await requireClientTls(context, config, options.node);
    const answers = await fetchAllStatuses(config, tls);
    const bestStatus = mostCurrentStatus(answers);
    const status = statusWithWarnings(config, answers, tls);
    const paint = paintFor(context.env, process.stdout.isTTY === true);
    if (options.output === "json") writeJson(context.stdout, status);
    else if (bestStatus === null) {
      const next = sidecarStartHint({ config, answers, hosts: context.hosts });
      writeLines(context.stdout, `${renderStatus(status, answers, paint)}\nnext: ${next}`);
    } else writeLines(context.stdout, renderStatus(status, answers, paint));
    context.exitWith(bestStatus === null ? STATUS_EXIT.unreachable : EXIT_CODE_BY_STATE[clusterState(status)]);
  });
}
