import type { Command } from "commander";
import { CONFIG_OPTION_HELP, requireNode } from "../../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { DEFAULT_REASON } from "../../admin_client/sidecars/requests.js";
import { invalidConninfo, PASSFILE_LINE, warnAboutPassword } from "../../cli/arguments/client_login.js";
import {
  addCommonOptions,
  addOutputOption,
  type CommonOptions,
  nodeArgument,
  requireConfig,
} from "../../cli/arguments/options.js";
import { requireDuration } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { printText, reportOutcome, runOperation } from "../../cli/operation.js";
import { printResult } from "../../cli/output/render.js";
import { errorCodeOf, Failure, isFailure } from "../../core/failure.js";
import { INVALID_CONNINFO, isConninfo, parseConninfo, splitServers } from "../../postgres/session/conninfo.js";
import { fetchSilences } from "../silences/command.js";
import { renderSilences } from "../silences/text.js";
import { adopt } from "./command/adopt.js";
import { cancelSource, cutOver, followSource } from "./command/adopt_source.js";
import { type LeaveCluster, leaveNode } from "./command/leave/leave_node.js";
import { readFinalCheckpoint, readSource } from "./command/source_input.js";
import type { LeaveSettings } from "./decide.js";
import { AFTER_CUTOVER, formatAdoption, formatLeave, formatSource } from "./text.js";

const ADOPT_EXAMPLES = `
Examples:
  sudo -u postgres quorate adopt --plan /var/lib/postgresql/15/main > quorate.yaml
                                            generate a configuration from the server's settings, ports and pg_hba.conf
  quorate adopt --plan 'host=10.0.0.1 user=postgres passfile=/root/plan.pgpass' > quorate.yaml
                                            the same from another host; the password file needs mode 600 and a line
                                            ${PASSFILE_LINE}
  quorate adopt --dry-run -c quorate.yaml   show the plan for each node and any blockers, without making changes
  quorate adopt -c quorate.yaml             prompt, then make the existing primary the first leader
  quorate adopt --yes -c quorate.yaml       skip the prompt, for scripts
  quorate adopt --from 'postgres://postgres@old1,old2,old3?passfile=/root/old.pgpass'
                                            clone a cluster on other hosts and follow it; needs adopt: true in the
                                            configuration, and --dry-run only checks
  quorate adopt --cutover final.txt         promote a copy; final.txt is pg_controldata's output for the stopped primary

If Patroni manages the server, --plan also translates its configuration, as quorate config import does. Given a data
directory, it finds the file of that node itself.

Start the sidecars on all nodes first. Without --from, the data is converted in place, not copied. Existing
standbys become followers, and empty nodes are cloned. Write downtime is a few seconds, or longer if PostgreSQL is slow
to shut down.

Before anything is stopped, and also with --dry-run, the command creates Quorate's roles, schema and tables on the
primary in a transaction that it rolls back. If an extension or event trigger rejects this, the command names it.

Exit codes: 0 success, 1 outcome unknown (see the message), 3 no sidecar responded, 4 refused with no changes,
130 interrupted (the message states whether the request continues).`;

const PASSFILE_HINT = `use passfile=FILE, where FILE is owned by you, has mode 600 and contains ${PASSFILE_LINE}`;

interface AdoptOptions extends CommonOptions {
  readonly plan?: string;
  readonly from?: string;
  readonly cutover?: string;
  readonly cancel?: boolean;
  readonly discardLogicalSlots?: boolean;
  readonly assumeStopped?: boolean;
  readonly patroni?: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly emptyUnlogged?: boolean;
  readonly waitForClones?: boolean;
  readonly deadline: string;
  readonly reason: string;
}

export function registerAdopt(program: Command, context: CliContext): void {
  const command = program
    .command("adopt")
    .description("convert an existing PostgreSQL cluster in place, or move it in from other hosts")
    .option("--plan <source>", "print a quorate.yaml for the server with this data directory or connection string")
    .option("--patroni <path...>", "with --plan: the Patroni configuration of each node, that server's first")
    .option("--from <uri>", "clone and follow the cluster with these servers, logging in as a superuser")
    .option("--discard-logical-slots", "with --from: accept that logical replication slots are not copied")
    .option("--cutover <file>", "complete --from, given the output of pg_controldata for the stopped primary")
    .option(
      "--assume-stopped",
      "with --cutover: assert that unreachable source servers are stopped and were not promoted",
    )
    .option("--cancel", "abandon --from, and move the nodes' copies aside")
    .option("--dry-run", "show the plan without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option(
      "--empty-unlogged",
      "allow unlogged tables to be emptied, which happens unless the same server stays the primary",
    )
    .option("--wait-for-clones", "allow writes to block until empty nodes are cloned; required without standbys")
    .option("--deadline <duration>", "time to wait for the leader; the adoption continues after the timeout", "5m")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", ADOPT_EXAMPLES);
  addCommonOptions(command, "node whose certificate to use; the request goes to the primary's node").action(
    async (options: AdoptOptions) => {
      if (options.patroni !== undefined && options.plan === undefined)
        throw new CommandFailed(EXIT.usage, "missing_argument", "--patroni requires --plan", {
          hint: "add --plan SOURCE",
        });
      if ([options.plan, options.from, options.cutover, options.cancel].filter((each) => each !== undefined).length > 1)
        throw new CommandFailed(
          EXIT.usage,
          "invalid_argument",
          "specify only one of --plan, --from, --cutover and --cancel",
        );
      if (
        (options.assumeStopped && options.cutover === undefined) ||
        (options.discardLogicalSlots && options.from === undefined)
      )
        throw new CommandFailed(
          EXIT.usage,
          "missing_argument",
          "--assume-stopped requires --cutover, and --discard-logical-slots requires --from",
        );
      return options.plan === undefined ? run(context, options) : plan(context, options.plan, options);
    },
  );
}

/** Generates a configuration, and therefore needs neither a configuration nor a sidecar. */
async function plan(context: CliContext, source: string, { output, patroni = [] }: AdoptOptions): Promise<void> {
  warnAboutPassword(context, "--plan", source, PASSFILE_HINT);
  // Given a data directory, a root process then switches permanently to its owner.
  const { planAdoption } = await import("./command/plan_adoption.js");
  const config = await planAdoption(source, patroni, context.originalEnv).catch((error: Error) => {
    if (isFailure(error, INVALID_CONNINFO)) throw invalidConninfo("--plan", error);
    throw new CommandFailed(EXIT.failed, errorCodeOf(error, "inspection_failed"), error.message);
  });
  printResult(context, { output }, { schema: "quorate.adopt_plan/1", config }, () => config.trimEnd());
}

async function run(context: CliContext, options: AdoptOptions): Promise<void> {
  const deadlineMs = requireDuration("--deadline", options.deadline, "30s, 5m or 1h");
  const settings = { ...options, deadlineMs };
  if (options.from !== undefined) {
    warnAboutPassword(context, "--from", options.from, PASSFILE_HINT);
    const source = await readSource(options.from, context.originalEnv);
    return runOperation(context, options, {
      execute: (cluster) => followSource(context, cluster, source, settings),
      render: formatSource,
    });
  }
  if (options.cancel === true)
    return runOperation(context, options, {
      execute: (cluster) => cancelSource(context, cluster, settings),
      render: formatSource,
    });
  if (options.cutover !== undefined) {
    const checkpoint = await readFinalCheckpoint(options.cutover);
    return runOperation(context, options, {
      execute: (cluster) => cutOver(context, cluster, checkpoint, settings),
      render: (json) => formatAdoption(json, options.output !== "json", AFTER_CUTOVER),
    });
  }
  await runOperation(context, options, {
    execute: async (cluster) => {
      const json = await adopt(context, cluster, settings);
      if (json === null || !json.dry_run) return json;
      const silences = await fetchSilences(cluster);
      if (silences !== undefined) printText(context, options, renderSilences(silences));
      return { ...json, silences };
    },
    render: (json) => formatAdoption(json, options.output !== "json"),
  });
}

const LEAVE_EXAMPLES = `
Examples:
  sudo quorate uninstall --dry-run            show the plan and any blockers, without converting the node
  quorate pause                               run this first, so that no other node becomes the leader
  sudo quorate uninstall                      on the leader's host, with its sidecar stopped: convert to a plain primary
  sudo quorate uninstall --standby 'host=10.0.0.1 user=standby passfile=/var/lib/postgresql/standby.pgpass'
                                              on every other host: convert to a plain standby. The password file must
                                              belong to the PostgreSQL user, have mode 600 and contain a line
                                              ${PASSFILE_LINE}

The data is converted in place. The effective parameters and client authentication entries are written to the
PostgreSQL configuration files, with a backup of each modified file. Quorate's database objects are dropped.

The primary must have every acknowledged commit. To verify this, enough of the other sidecars must still be running.

With --dry-run, a stopped primary is briefly started, rejecting client connections, to determine the end of its WAL.

Exit codes: 0 success, 1 failure (see the message), 4 refused with no changes.`;

const STANDBY_PASSFILE_HINT = `use passfile=FILE, where FILE is owned by the PostgreSQL user, has mode 600 and contains ${PASSFILE_LINE}`;

type LeaveOptions = CommonOptions & LeaveSettings;

const leaveCluster: LeaveCluster = async (request) =>
  (await import("./command/leave/leave_cluster.js")).leaveCluster(request);

export function registerLeave(leave = leaveCluster) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("uninstall")
      .argument("[node]", "node name (default: the local node)")
      .description("convert the local node to plain PostgreSQL, to uninstall Quorate")
      .option("--standby [conninfo]", "configure a standby, using this connection string as primary_conninfo")
      .option("--dry-run", "show the plan without converting the node")
      .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
      .option("-c, --config <file>", CONFIG_OPTION_HELP)
      .option("--node <id>", "same as the argument")
      .addHelpText("after", LEAVE_EXAMPLES);
    addOutputOption(command).action(async (nodeName: string | undefined, options: LeaveOptions) => {
      requireConninfo(options);
      if (typeof options.standby === "string")
        warnAboutPassword(context, "--standby", options.standby, STANDBY_PASSFILE_HINT);
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, nodeArgument(nodeName, options.node));
      reportOutcome(context, options, await leaveNode({ context, config, node, options, leave }), formatLeave);
    });
  };
}

/** PostgreSQL would accept a malformed `primary_conninfo`, and never stream. */
function requireConninfo({ standby }: LeaveOptions): void {
  if (standby === undefined || standby === true) return;
  try {
    // In `--standby n2`, the node name is taken for the connection string.
    if (!isConninfo(standby))
      throw new Failure(INVALID_CONNINFO, "expected a connection string such as 'host=10.0.0.1 user=standby'", {
        hint: "put a node name before --standby",
      });
    splitServers(parseConninfo(standby));
  } catch (error) {
    throw invalidConninfo("--standby", error);
  }
}
