import { existsSync } from "node:fs";
import { type Command, Option } from "commander";
import { formatPendingSettings } from "../admin_client/analysis/pending_settings.js";
import { requireNode } from "../admin_client/configuration/lookup.js";
import { compareWithRunningConfig } from "../admin_client/configuration/running_config.js";
import { stderrLines, writeLines } from "../admin_client/context.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import type { Consent } from "../admin_client/leadership/consent.js";
import { transferLeadership } from "../admin_client/leadership/handover.js";
import { SidecarUnit } from "../admin_client/node/systemd_unit.js";
import { formatRefusal } from "../admin_client/refusal.js";
import { reload, requireValidConfig } from "../admin_client/restart/reload.js";
import { requireClientTls } from "../admin_client/sidecars/certificates.js";
import { DEFAULT_REASON, requestCause } from "../admin_client/sidecars/requests.js";
import {
  addCommonOptions,
  addConsentOptions,
  type CommonOptions,
  nodeArgument,
  requireConfig,
} from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { reportOutcome } from "../cli/operation.js";
import { printResult } from "../cli/output/render.js";
import { openCluster } from "../cli/query.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isOnThisHost } from "../config/hosts.js";
import { withHint } from "../core/failure.js";
import { type NodeReloadResult, reloadAll } from "../features/reload/rolling_reload.js";
import type { ReloadAllJson, ReloadJson } from "../json_output/operation_schemas.js";

const EXAMPLES = `
Examples:
  sudo quorate reload                            apply changes to /etc/quorate/quorate.yaml on this host
  quorate reload n2                              from another host: make n2 reload its own file; output as for --all
  quorate reload --all                           make every node reload its own file, one at a time
  quorate reload --all --switchover              the same, with a switchover if the change restarts PostgreSQL

Validates the file, tests its parameters with PostgreSQL, and restarts the sidecar. PostgreSQL keeps running, and no
connection is lost. The command then lists the parameters that are pending a PostgreSQL restart.

--all reloads the leader last, or first if timings.detect is lowered. It works from any host, including an
administrator's machine. It does not distribute the file: quorate config diff prints the commands for that. A node that
rejects its file reports the reason and keeps its current configuration.

Without --force, the command refuses if PostgreSQL would have to restart on the leader (for example, after a change of
archive_command, host or port), or if this node is the leader and another member is down.

With --switchover, a leader that would have to restart PostgreSQL switches over once all other members have reloaded,
and then reloads as a follower. Its sessions are terminated, as with quorate switchover. The new leader stays.

Exit codes: 0 applied, 1 the node is not back yet, 3 its sidecar did not respond, 4 refused with no changes, 78 invalid
file or parameter, with no changes. With --all: 0 applied on all nodes, 1 a node did not respond, or had no changes
although its file differs from the local one, 3 no node responded, 4 a node refused the reload or the switchover,
130 interrupted.`;

const SWITCHOVER_DEADLINE_MS = 30_000;

interface ReloadOptions extends CommonOptions, Consent {
  readonly switchover?: boolean;
  readonly all?: boolean;
  readonly inPlace?: boolean;
  readonly force?: boolean;
  readonly unit: string;
}

/** @param restartReason returns the reason why the new sidecar would have to restart PostgreSQL, or null. */
export function registerReload(restartReason: (node: NodeConfig) => Promise<string | null>) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("reload")
      .argument("[node]", "node name (default: the local node)")
      .description("reload the configuration of a node; only a few changes restart PostgreSQL")
      .option("--all", "reload every node, each from its own file")
      .addOption(
        new Option("--switchover", "with --all: switch over if the leader would have to restart PostgreSQL").conflicts(
          "force",
        ),
      )
      .option("--force", "proceed even if PostgreSQL must restart on the leader, or another member is down")
      .option("--in-place", "reload within the running process, as --all does")
      .option("--unit <name>", "systemd unit of the sidecar", "quorate")
      .addHelpText("after", EXAMPLES);
    addCommonOptions(addConsentOptions(command), "same as the argument").action(
      async (argument: string | undefined, options: ReloadOptions) => {
        const nodeName = nodeArgument(argument, options.node);
        if (options.all === true && nodeName !== undefined)
          throw new CommandFailed(
            EXIT.usage,
            "conflicting_arguments",
            `--all cannot be used together with node ${nodeName}`,
          );
        if (options.all === true) return reloadEach(context, options, null);
        if (options.switchover === true)
          throw new CommandFailed(EXIT.usage, "invalid_argument", "--switchover requires --all");
        const loaded = await requireConfig(
          { ...context, stderr: { write: () => undefined } },
          { config: options.config, secrets: "skip" },
        );
        const { id, host, data_dir: dataDir } = requireNode(context, loaded, nodeName);
        // Behind NAT or a host alias, only the data directory shows that the node is local.
        const isRemote = nodeName !== undefined && !isOnThisHost(host, context.hosts) && !existsSync(dataDir);
        // All pods have the same data_dir, and none has a systemd unit.
        if (options.inPlace === true || isRemote || loaded.kubernetes !== undefined)
          return reloadEach(context, options, id);
        const config = await requireConfig(context, { config: options.config, secrets: "read", node: id });
        const node = requireNode(context, config, id);
        const tls = await requireClientTls(context, config, id);
        const unit = new SidecarUnit(options.unit);
        await requireValidConfig(context, config, node);
        const warn = stderrLines(context);
        const json = await reload({ options, config, node, tls, unit, warn }, restartReason);
        reportOutcome(context, options, json, formatResult);
      },
    );
  };
}

/** @param only the node to reload, or null for all nodes. */
async function reloadEach(context: CliContext, options: ReloadOptions, only: string | null): Promise<void> {
  const { config, tls } = await openCluster(context, { config: options.config });
  const { yes, allowUnfit } = options;
  const request = {
    kind: "switchover",
    deadlineMs: SWITCHOVER_DEADLINE_MS,
    reason: DEFAULT_REASON,
    yes,
    allowUnfit,
  } as const;
  const json = await reloadAll({
    config,
    tls,
    only,
    force: options.force === true,
    cause: requestCause(context, DEFAULT_REASON),
    report: stderrLines(context),
    differs: async (node) => (await compareWithRunningConfig(context, config, node, tls)).differs.length > 0,
    switchOver: options.switchover === true ? () => transferLeadership(context, { config, tls }, request) : null,
  });
  const differing = json.nodes.filter(({ file_differs }) => file_differs === true).map(({ node }) => node);
  const isRefused = json.nodes.some(({ refusal }) => refusal !== null);
  if (json.interrupted === true) context.exitWith(EXIT.interrupted);
  else context.exitWith(json.ok ? EXIT.done : isRefused ? EXIT.refused : EXIT.failed);
  printResult(context, options, json, () => formatAllResults(json, config));
  if (differing.length > 0) writeLines(context.stderr, differingFilesWarning(config, differing));
}

/** Users of `patronictl edit-config` may expect that editing one file changes the whole cluster. */
function differingFilesWarning({ file, automatic }: ClusterConfig, nodes: readonly string[]): string {
  const hint =
    automatic?.reload === true
      ? "each node applies its own file automatically once that has changed"
      : "quorate config diff prints the commands to copy this file; quorate config apply FILE distributes only its " +
        "PostgreSQL settings";
  return withHint(`the local ${file} differs from the file on ${nodes.join(", ")}`, `${hint} (warning)`, "open");
}

function formatResult({ node, pending, postgres_restarted, refusal, reason }: ReloadJson): string {
  if (refusal !== null) return formatRefusal(refusal);
  if (reason !== null) return reason;
  const postgres = postgres_restarted ? "PostgreSQL was restarted" : "PostgreSQL kept running";
  const pendingNote =
    pending.length === 0
      ? ""
      : withHint(
          `\npending restart: ${formatPendingSettings(pending)}`,
          `run quorate restart ${node} --pending`,
          "open",
        );
  return `${node} reloaded its configuration; ${postgres}${pendingNote}`;
}

function formatAllResults({ nodes, switchover }: ReloadAllJson, { automatic }: ClusterConfig): string {
  const anyPending = automatic?.reload !== true && nodes.some(({ pending }) => pending.length > 0);
  const leaderChange =
    switchover?.ok === true
      ? [`switched over from ${switchover.from}: ${switchover.leader} is the leader in term ${switchover.term}`]
      : [];
  return [
    ...nodes.flatMap(nodeResultLines),
    ...leaderChange,
    ...(anyPending ? ["next: quorate restart --all --pending"] : []),
  ].join("\n");
}

function nodeResultLines(result: NodeReloadResult): string[] {
  const { node, changed, changed_keys = [], pending, postgres_restarted, refusal, reason } = result;
  if (refusal !== null)
    return [
      `${node} refused the reload and keeps its current configuration: ${refusal.reason}`,
      `  next: ${refusal.next_step}`,
    ];
  if (reason !== null) return [`${node}: ${reason}`];
  const postgres = postgres_restarted ? " and restarted PostgreSQL" : "";
  const unchangedNote = changed.length > 0 || pending.length > 0 ? "" : "; no changes";
  return [
    `${node} reloaded its configuration${postgres}${unchangedNote}`,
    ...changed_keys.map(({ key, from, to }) => `  applied: ${key}: ${to ?? "(not set)"}, was ${from ?? "(not set)"}`),
    ...(pending.length > 0 ? [`  pending restart: ${formatPendingSettings(pending)}`] : []),
  ];
}
