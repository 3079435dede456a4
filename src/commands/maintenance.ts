import type { Command } from "commander";
import { requireNodeByName } from "../admin_client/configuration/lookup.js";
import { EXIT } from "../admin_client/errors.js";
import { beginMaintenance, endMaintenance, type MaintenanceSettings } from "../admin_client/leadership/maintenance.js";
import { describeChangeFailure } from "../admin_client/refusal.js";
import { requireClientTlsForNode } from "../admin_client/sidecars/certificates.js";
import { DEFAULT_REASON } from "../admin_client/sidecars/requests.js";
import {
  addCommonOptions,
  addConsentOptions,
  type CommonOptions,
  EXIT_CODES_HELP,
  NODE_OR_CERTIFICATE_HELP,
  requireConfig,
  requireNodeArgument,
} from "../cli/arguments/options.js";
import { requireCacheWait } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { reportOutcome } from "../cli/operation.js";
import type { MaintenanceJson } from "../json_output/membership.js";

const EXAMPLES = `
Examples:
  quorate maintenance n2 -c quorate.yaml          prepare n2 to be stopped, patched or rebooted
  quorate maintenance n2 --end -c quorate.yaml    make n2 eligible as leader again

If the node is the leader, it switches over first. It remains a voting member and a synchronous standby while it runs.
The command refuses if writes would block without the node, unless you use --force. Automatic failover stays enabled
for the other nodes; use quorate pause to disable it.${EXIT_CODES_HELP}`;

type MaintenanceOptions = CommonOptions & MaintenanceSettings & { readonly waitForCache?: string };

export function registerMaintenance(program: Command, context: CliContext): void {
  const command = program
    .command("maintenance")
    .argument("[node]", "node name")
    .description("put a node in maintenance mode, so that it cannot be the leader (nofailover)")
    .option("--end", "end maintenance mode, so that the node can be the leader again")
    .option(
      "--force",
      "proceed even if writes would block without the node, or a transaction behind quorate pooler must be " +
        "terminated",
    )
    .option("--wait-for-cache <duration>", "wait this long for warm standby caches before a switchover, or else refuse")
    .option("--reason <text>", "reason to record in the history", DEFAULT_REASON)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(addConsentOptions(command), NODE_OR_CERTIFICATE_HELP).action(
    async (argument: string | undefined, options: MaintenanceOptions) => {
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNodeByName(config, requireNodeArgument(argument, options.node));
      const certificateOf = argument === undefined ? undefined : options.node;
      const cluster = { config, tls: await requireClientTlsForNode(context, config, certificateOf) };
      const step = options.end === true ? endMaintenance : beginMaintenance;
      const result = await step(context, cluster, node, { ...options, cacheWaitMs: requireCacheWait(options) });
      if (result === null) return context.exitWith(EXIT.interrupted);
      const { outcome, done } = result;
      const may_lead = options.end === true;
      const json: MaintenanceJson = { schema: "quorate.maintenance/1", node: node.id, may_lead, ...outcome };
      reportOutcome(context, options, json, ({ ok }) => (ok ? done.join("\n") : describeChangeFailure(outcome)));
    },
  );
}
