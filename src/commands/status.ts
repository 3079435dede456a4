import type { Command } from "commander";
import { withUnsupervised } from "../admin_client/analysis/unsupervised.js";
import { sidecarStartHint, statusWithWarnings } from "../admin_client/analysis/warnings.js";
import { STATUS_EXIT } from "../admin_client/errors.js";
import { fetchAllStatuses, mostCurrentStatus } from "../admin_client/sidecars/status_query.js";
import { addCommonOptions, type CommonOptions } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import { paintFor } from "../cli/output/terminal.js";
import { openCluster } from "../cli/query.js";
import { clusterState } from "../core/status/cluster_state.js";
import { renderStatus } from "./output/status_text.js";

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
  addCommonOptions(command, ALL_NODES_HELP).action(async (options: CommonOptions) => {
    const { config, tls } = await openCluster(context, options);
    const answers = await fetchAllStatuses(config, tls);
    const bestStatus = mostCurrentStatus(answers);
    const status = await withUnsupervised(config, answers, statusWithWarnings(config, answers, tls));
    const paint = paintFor(context.env, process.stdout.isTTY === true);
    printResult(context, options, status, () => {
      const text = renderStatus(status, answers, paint);
      return bestStatus !== null
        ? text
        : `${text}\nnext: ${sidecarStartHint({ config, answers, hosts: context.hosts })}`;
    });
    context.exitWith(bestStatus === null ? STATUS_EXIT.unreachable : EXIT_CODE_BY_STATE[clusterState(status)]);
  });
}
