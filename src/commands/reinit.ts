import { type Command, Option } from "commander";
import { CONFIG_OPTION_HELP, requireNode } from "../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import type { NodeDataPorts } from "../admin_client/node/data_removal.js";
import { describeSource, reinit } from "../admin_client/node/reinit.js";
import { SidecarUnit } from "../admin_client/node/systemd_unit.js";
import { requireClientTls } from "../admin_client/sidecars/certificates.js";
import { addOutputOption, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { reportOutcome } from "../cli/operation.js";
import type { NodeConfig } from "../config/cluster_config.js";
import { errorCodeOf, withHint } from "../core/failure.js";
import type { ReinitJson } from "../json_output/operation_schemas.js";
import { CLONE_SOURCES, type RequestedSource } from "../platform/requested_source.js";

const EXAMPLES = `
Examples:
  sudo quorate reinit --dry-run                  check whether the node can be reinitialized, without making changes
  sudo quorate reinit                            reinitialize the local node
  sudo quorate reinit n2 --yes --no-wait

Run this on the node's host. It stops the sidecar and PostgreSQL, deletes their data, and restarts the sidecar, which
clones the data. If a backup cannot be used, the source is the leader. If systemd does not manage the sidecar, stop and
start it yourself. Data without a usable state file is moved to before_reinit_* in data_dir instead of being deleted.
In Kubernetes, use --dry-run, which prints the kubectl commands if the checks pass.

The command refuses if the node is the leader or its data may be needed: every other member must be streaming, and
writes must be able to continue without the node. It also refuses data that may have commits which the leader lacks, as
after a restore or a forced removal. Kept directories, tablespaces and WAL on separate disks are not deleted; see
docs/operations/nodes.md#reinitialize-a-node.

Exit codes: 0 success, 1 failure (see the message), 3 no sidecar responded, 4 refused with no data deleted.`;

interface ReinitOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly discardOldData?: boolean;
  readonly wait: boolean;
  readonly from?: RequestedSource;
  readonly unit: string;
}

export function registerReinit(ports: NodeDataPorts) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("reinit")
      .argument("[node]", "node name (default: the local node)")
      .description("reinitialize the local node: delete its data and clone it again")
      .addOption(
        new Option(
          "--from <source>",
          "choose the source of the clone (default: backup if backup.replicas is on)",
        ).choices(CLONE_SOURCES),
      )
      .option("--discard-old-data", "delete the data even if it is not provably part of the leader's history")
      .option("--dry-run", "show the plan without making changes")
      .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
      .option("--no-wait", "do not wait until the node is streaming again")
      .option("--unit <name>", "systemd unit of the sidecar", "quorate")
      .option("-c, --config <file>", CONFIG_OPTION_HELP)
      .addHelpText("after", EXAMPLES);
    addOutputOption(command).action(async (nodeName: string | undefined, options: ReinitOptions) => {
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, nodeName);
      const tls = await requireClientTls(context, config, node.id);
      const unit = new SidecarUnit(options.unit);
      await ports.dropRoot(node).catch((error: Error) => {
        throw new CommandFailed(EXIT.failed, errorCodeOf(error, "reinit_failed"), error.message);
      });
      const request = { context, options, config, node, tls, ports, unit };
      const startedMs = performance.now();
      const outcome = await reinit(request);
      const head = { schema: "quorate.reinit/1", node: node.id, dry_run: options.dryRun === true } as const;
      const json: ReinitJson = { ...head, ...outcome, took_ms: Math.round(performance.now() - startedMs) };
      reportOutcome(context, options, json, () => formatResult(json, node, options));
    });
  };
}

function formatResult(json: ReinitJson, node: NodeConfig, { from }: ReinitOptions): string {
  const { refusal, dry_run, leader, streams, next_step, took_ms, keeps_data, kept } = json;
  if (refusal !== null)
    return withHint(`refused, the data of ${node.id} is unchanged: ${refusal.reason}`, refusal.next_step, "open");
  if (dry_run)
    return withHint(
      `dry run: the data of ${node.id} in ${node.data_dir} would be ${keeps_data ? "set aside" : "deleted"} and cloned from ` +
        `${describeSource(node, from, leader)}; nothing was changed`,
      next_step ?? undefined,
      "open",
    );
  const oldData =
    kept === undefined ? "was deleted" : `is kept in ${kept}, because it may have commits that ${leader} lacks`;
  if (!streams) return withHint(`the data of ${node.id} ${oldData}`, next_step ?? undefined, "open");
  return `${node.id} is streaming from ${leader} again (took ${took_ms} ms)${keeps_data ? `; its old data ${oldData}` : ""}`;
}
