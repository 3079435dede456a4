import type { Command } from "commander";
import { CONFIG_OPTION_HELP, requireNode } from "../../../admin/configuration/lookup.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import type { LeaveJson } from "../../../api/operation_schemas.js";
import { PASSFILE_LINE, warnAboutPassword } from "../../../cli/arguments/client_login.js";
import { addOutputOption, type CommonOptions, nodeArgument, requireConfig } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import { reportOutcome } from "../../../cli/operation.js";
import { type LeaveCluster, type LeaveSettings, leaveNode } from "./leave/leave_node.js";

const EXAMPLES = `
Examples:
  sudo quorate leave --dry-run                show the plan and any blockers, without converting the node
  quorate pause                               run this first, so that no other node becomes the leader
  sudo quorate leave                          on the leader's host, with its sidecar stopped: convert to a plain primary
  sudo quorate leave --standby 'host=10.0.0.1 user=standby passfile=/var/lib/postgresql/standby.pgpass'
                                              on every other host: convert to a plain standby. The password file must
                                              belong to the PostgreSQL user, have mode 600 and contain a line
                                              ${PASSFILE_LINE}

The data is converted in place. The effective parameters and client authentication entries are written to the
PostgreSQL configuration files, with a backup of each modified file. Quorate's database objects are dropped.

The primary must have every acknowledged commit. To verify this, enough of the other sidecars must still be running.

With --dry-run, a stopped primary is briefly started, rejecting client connections, to determine the end of its WAL.

Exit codes: 0 success, 1 failure (see the message), 4 refused with no changes.`;

const PASSFILE_HINT = `use passfile=FILE, where FILE is owned by the PostgreSQL user, has mode 600 and contains ${PASSFILE_LINE}`;

type LeaveOptions = CommonOptions & LeaveSettings;

const leaveCluster: LeaveCluster = async (request) => (await import("./leave/leave_cluster.js")).leaveCluster(request);

export function registerLeave(leave = leaveCluster) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("leave")
      .argument("[node]", "node name (default: the local node)")
      .description("convert the local node to plain PostgreSQL, to uninstall Quorate")
      .option("--standby [conninfo]", "configure a standby, using this connection string as primary_conninfo")
      .option("--dry-run", "show the plan without converting the node")
      .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
      .option("-c, --config <file>", CONFIG_OPTION_HELP)
      .option("--node <id>", "same as the argument")
      .addHelpText("after", EXAMPLES);
    addOutputOption(command).action(async (nodeName: string | undefined, options: LeaveOptions) => {
      requireConninfo(options);
      if (typeof options.standby === "string") warnAboutPassword(context, "--standby", options.standby, PASSFILE_HINT);
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, nodeArgument(nodeName, options.node));
      reportOutcome(context, options, await leaveNode({ context, config, node, options, leave }), formatLeave);
    });
  };
}

/** Rejects `--standby n2`, where the node name would be parsed as the connection string. */
function requireConninfo({ standby }: LeaveOptions): void {
  if (standby === undefined || standby === true || /^\s*(\w+\s*=|postgres(ql)?:\/\/)/.test(standby)) return;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_argument",
    `invalid --standby ${standby}: expected a connection string such as 'host=10.0.0.1 user=standby'. Hint: put ` +
      "a node name before --standby.",
  );
}

function formatLeave({ node, as, timeline, kept, next_steps, refusal, plan }: LeaveJson): string {
  if (refusal !== null) return `refused, ${node} is unchanged: ${refusal.reason}. Hint: ${refusal.next_step}`;
  if (plan !== null) {
    const heading = `${node} can be converted to a plain ${as}. quorate leave would:`;
    return [heading, ...numbered(plan), "dry run: nothing was changed"].join("\n");
  }
  const lines = [`${node} is now a plain ${as} on timeline ${timeline}`];
  if (kept.length > 0) lines.push("backups of the modified files:", ...kept.map((path) => `  ${path}`));
  return [...lines, "next:", ...numbered(next_steps)].join("\n");
}

function numbered(steps: readonly string[]): readonly string[] {
  return steps.map((step, i) => `  ${i + 1}. ${step}`);
}
