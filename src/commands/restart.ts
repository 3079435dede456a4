import type { Command } from "commander";
import { requireNode } from "../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import type { Consent } from "../admin_client/leadership/consent.js";
import { exitCodeOf } from "../admin_client/refusal.js";
import { restartNode } from "../admin_client/restart/restart.js";
import { DEFAULT_REASON } from "../admin_client/sidecars/requests.js";
import {
  addCommonOptions,
  addConsentOptions,
  type CommonOptions,
  nodeArgument,
  requireConfig,
} from "../cli/arguments/options.js";
import { requireDuration } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { reportOutcome } from "../cli/operation.js";
import { formatAllResults, formatResult, rollingRestart } from "../cli/restarts.js";
import type { RestartAllJson } from "../json_output/operation_schemas.js";

const EXAMPLES = `
Examples:
  quorate restart n2 -c quorate.yaml             restart PostgreSQL on n2 with its current parameters
  quorate restart n2 --pending -c quorate.yaml   restart only if a parameter requires it (see quorate status)
  quorate restart n1 -c quorate.yaml -o json     if n1 is the leader, it switches over and returns as a follower
  quorate restart --all --pending                rolling restart of the nodes that require it, while writes continue

A standby performs a restartpoint, shuts down cleanly, starts and resumes streaming. Its sessions are terminated, but
transactions behind quorate pooler get half of --deadline to finish. Without --force, the command refuses if one takes
longer, or if commits would block during the restart. A leader switches over to the best candidate as with quorate
switchover, which restarts PostgreSQL. Parameters such as max_connections are raised on the standbys first, and lowered
on the primary first. To lower one, or if a switchover would lose unlogged rows or a replication slot, the leader
restarts PostgreSQL without a switchover, and writes pause meanwhile.
Ctrl-C cancels the request until PostgreSQL is stopped; after that, the request continues.

--all restarts the standbys first and the leader last, then the standbys again if a parameter was lowered. It stops if
a restart is refused or a node does not come back. With --pending, repeating the command resumes from that node.

Exit codes: 0 streaming again (or, with --pending, no restart needed), 1 not streaming yet, 3 the sidecar did not
respond, 4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

interface RestartOptions extends CommonOptions, Consent {
  readonly force?: boolean;
  readonly pending?: boolean;
  readonly all?: boolean;
  readonly deadline: string;
  readonly reason: string;
}

export function registerRestart(program: Command, context: CliContext): void {
  const command = program
    .command("restart")
    .argument("[node]", "node name (default: the local node)")
    .description("restart PostgreSQL on one node, or on all nodes (rolling restart)")
    .option("--pending", "restart only if a parameter change is pending a restart")
    .option("--all", "restart every node, one at a time")
    .option(
      "--force",
      "proceed even if commits would block, a transaction behind quorate pooler must be terminated, or other " +
        "nodes should restart first; also starts a former primary that is cut off, at the cost of a rewind or clone",
    )
    .option("--deadline <duration>", "time to wait for the restart", "60s")
    .option("--reason <text>", "reason to record in the logs", DEFAULT_REASON)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(addConsentOptions(command), "same as the argument").action(
    async (nodeName: string | undefined, options: RestartOptions) => {
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const only = nodeArgument(nodeName, options.node);
      const deadlineMs = requireDuration("--deadline", options.deadline, "60s, 1500ms or 5m");
      const request = { context, config, options, deadlineMs };
      if (options.all !== true) {
        const json = await restartNode(request, requireNode(context, config, only));
        return reportOutcome(context, options, json, formatResult);
      }
      if (only !== undefined)
        throw new CommandFailed(EXIT.usage, "conflicting_arguments", `--all cannot be used together with node ${only}`);
      const exitCode = (json: RestartAllJson) => (json.interrupted ? EXIT.interrupted : exitCodeOf(json));
      reportOutcome(context, options, await rollingRestart(request), formatAllResults, exitCode);
    },
  );
}
