import type { Command } from "commander";
import { requireNode, WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { type Answerer, writeLines } from "../../admin/context.js";
import { CommandFailed, codeOf, EXIT } from "../../admin/errors.js";
import type { NodeDataPorts } from "../../admin/node/data_removal.js";
import { type Outcome, reinit } from "../../admin/node/reinit.js";
import { SidecarUnit } from "../../admin/node/systemd_unit.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import type { ReinitJson } from "../../api/operation_schemas.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { terminalAnswerer } from "../arguments/confirmation.js";
import { addOutputOption, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  sudo quorate reinit --dry-run                  whether it may be done; nothing is touched
  sudo quorate reinit                            the node of this host
  sudo quorate reinit n2 --yes --no-wait

Run it on the host of the node. It stops the sidecar and its Postgres, removes their data, and starts the sidecar again,
which copies everything from the leader. A sidecar that systemd does not run is stopped and started by you.

It refuses if the node leads, or if its copy may be needed: every other member must stream, and writes must go on
without the node. Tablespaces and WAL on disks of their own are not removed: see "Reinitialize a node" in
docs/operations/nodes.md#reinitialize-a-node.

Exit codes: 0 done, 1 failed (the message says what to do), 3 no sidecar answered, 4 refused, the data is untouched.`;

interface ReinitOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly wait: boolean;
  readonly unit: string;
}

export function registerReinit(ports: NodeDataPorts, answerer: Answerer = terminalAnswerer()) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("reinit")
      .argument("[node]", "the node (default: the one of this host)")
      .description("remove the data of the node of this host, and copy it anew from the leader")
      .option("--dry-run", "say what would happen, and touch nothing")
      .option("-y, --yes", "do not ask; needed without a terminal")
      .option("--no-wait", "do not wait until the node streams again")
      .option("--unit <name>", "the systemd unit of the sidecar", "quorate")
      .option("-c, --config <file>", WHICH_CONFIG)
      .addHelpText("after", EXAMPLES);
    addOutputOption(command).action(async (named: string | undefined, _: unknown, self: Command) => {
      const options = self.opts<ReinitOptions>();
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, named);
      const tls = await requireMaterial(context, config, node.id);
      const unit = new SidecarUnit(options.unit);
      await ports.leaveRoot(node).catch((error: Error) => {
        throw new CommandFailed(EXIT.failed, codeOf(error, "reinit_failed"), error.message);
      });
      const asked = { context, options, config, node, tls, ports, unit };
      const startedMs = performance.now();
      const outcome = await reinit(asked, answerer);
      report(context, options, node, { ...outcome, took_ms: Math.round(performance.now() - startedMs) });
    });
  };
}

function report(
  context: CliContext,
  options: ReinitOptions,
  node: NodeConfig,
  told: Outcome & Pick<ReinitJson, "took_ms">,
): void {
  const { ok, refusal, leader, streams, next_step, took_ms } = told;
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  const dry_run = options.dryRun === true;
  const json: ReinitJson = { schema: "quorate.reinit/1", node: node.id, dry_run, ...told };
  if (options.output === "json") writeJson(context.stdout, json);
  const said =
    refusal !== null
      ? `refused, the data of ${node.id} is untouched: ${refusal.reason}; next: ${refusal.next_step}`
      : dry_run
        ? `the data of ${node.id} in ${node.data_dir} would be removed, and copied anew from ${leader}; nothing was done`
        : streams
          ? `${node.id} streams from ${leader} again, after ${took_ms} ms`
          : `the data of ${node.id} is removed; next: ${next_step}`;
  writeLines(options.output === "json" || !ok ? context.stderr : context.stdout, said);
}
