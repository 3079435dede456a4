import type { Command } from "commander";
import { shownOf, startAdvice } from "../../admin/analysis/warnings.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { STATUS_EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { ask, best } from "../../admin/sidecars/status_query.js";
import { clusterState } from "../../core/status/cluster_state.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";
import { render } from "../output/status_text.js";
import { paintFor } from "../output/terminal.js";

/** The help of `--node` for commands that query all nodes. */
export const EVERY_NODE = "node whose certificate to use; all nodes are queried, and the most current view is shown";

const EXAMPLES = `
Examples:
  quorate status -c quorate.yaml
  quorate status -c quorate.yaml -o json

Exit codes: 0 healthy, 1 degraded, 2 no leader that accepts writes, 3 no sidecar responded.`;

const CODES = {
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
  addCommonOptions(command, EVERY_NODE).action(async (_: unknown, self: Command) => {
    const options = self.opts<CommonOptions>();
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    if (options.node !== undefined) requireNode(context, config, options.node);
    const tls = await requireMaterial(context, config, options.node);
    const answers = await ask(config, tls);
    const known = best(answers);
    const status = shownOf(config, answers, tls);
    const paint = paintFor(context.env, process.stdout.isTTY === true);
    if (options.output === "json") writeJson(context.stdout, status);
    else if (known === null) {
      const next = startAdvice({ config, answers, hosts: context.hosts });
      writeLines(context.stdout, `${render(status, answers, paint)}\nnext: ${next}`);
    } else writeLines(context.stdout, render(status, answers, paint));
    context.exitWith(known === null ? STATUS_EXIT.unreachable : CODES[clusterState(status)]);
  });
}
