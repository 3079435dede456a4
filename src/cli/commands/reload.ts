import { existsSync } from "node:fs";
import type { Command } from "commander";
import { pendingText } from "../../admin/analysis/pending_settings.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { compareFile } from "../../admin/configuration/running_config.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { SidecarUnit } from "../../admin/node/systemd_unit.js";
import { mustBeTaken, reload } from "../../admin/restart/reload.js";
import { type Reloaded, reloadAll } from "../../admin/restart/rolling_reload.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { causeOf, exitCodeOf, NO_REASON, refusedText } from "../../admin/sidecars/requests.js";
import type { ReloadAllJson, ReloadJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import type { TlsMaterial } from "../../tls/material.js";
import { addCommonOptions, type CommonOptions, namedOnce, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  sudo quorate reload                            after a change of /etc/quorate/quorate.yaml on this host
  quorate reload n2                              from another machine: n2 reads its own file. It answers as --all does
  quorate reload --all                           every node reads its own file, one after the other

It checks the file, lets Postgres try its settings, and restarts the sidecar. Postgres runs on, and no connection breaks. Then
it names the settings that wait for a restart of Postgres.

--all works from any host, and from an administrator's machine. No node gets a file by it: quorate config diff prints the
commands that copy one. A node that refuses its file says why, and runs on as before.

It refuses if Postgres would have to start anew on a leader, as after a change of archive_command, host or port, or if
another member is away while this node leads; --force does it all the same.

Exit codes: 0 the file is in force, 1 the node is not back yet, 3 its sidecar does not answer, 4 refused, nothing was
done, 78 the file or a setting in it is refused, nothing was done. Of --all: 0 on all nodes, 4 a node refused, 1 a node did not
answer, 3 none did.`;

interface ReloadOptions extends CommonOptions {
  readonly all?: boolean;
  readonly force?: boolean;
  readonly unit: string;
}

/** @param whyStartsAnew why the next sidecar would not let the Postgres that runs go on. */
export function registerReload(whyStartsAnew: (node: NodeConfig) => Promise<string | null>) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("reload")
      .argument("[node]", "the node (default: the one of this host)")
      .description("put the changed configuration of a node in force, while Postgres runs on")
      .option("--all", "every node, each with its own file")
      .option("--force", "even if Postgres starts anew on a leader, or another member is away")
      .option("--unit <name>", "the systemd unit of the sidecar", "quorate")
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command, "the same as the argument").action(
      async (argument: string | undefined, _, self: Command) => {
        const options = self.opts<ReloadOptions>();
        const named = namedOnce(argument, options.node);
        if (options.all === true && named !== undefined)
          throw new CommandFailed(EXIT.usage, "conflicting_arguments", `--all and ${named}: name one node, or all`);
        if (options.all === true) return reloadEach(context, options, null);
        const loaded = await requireConfig(
          { ...context, stderr: { write: () => undefined } },
          { config: options.config, secrets: "skip" },
        );
        const { id, host, data_dir: dataDir } = requireNode(context, loaded, named);
        // Behind NAT or under an alias, only its folder shows that a node is here.
        const isElsewhere = named !== undefined && !isOnThisHost(host, context.hosts) && !existsSync(dataDir);
        if (isElsewhere) return reloadEach(context, options, id);
        const config = await requireConfig(context, { config: options.config, secrets: "read", node: id });
        const node = requireNode(context, config, id);
        const tls = await requireMaterial(context, config, id);
        const unit = new SidecarUnit(options.unit);
        await mustBeTaken(context, config, node);
        report(context, options, await reload({ options, config, node, tls, unit }, whyStartsAnew));
      },
    );
  };
}

/** @param only null: all nodes. */
async function reloadEach(context: CliContext, options: ReloadOptions, only: string | null): Promise<void> {
  const { config: file, force, output } = options;
  const config = await requireConfig(context, { config: file, secrets: "skip" });
  const tls = await requireMaterial(context, config, undefined);
  const json = await reloadAll({
    config,
    tls,
    only,
    force: force === true,
    cause: causeOf(context, NO_REASON),
    tell: (line) => writeLines(context.stderr, line),
  });
  const isRefused = json.nodes.some(({ refusal }) => refusal !== null);
  context.exitWith(json.ok ? EXIT.done : isRefused ? EXIT.refused : EXIT.failed);
  if (output === "json") writeJson(context.stdout, json);
  else writeLines(context.stdout, reloadedText(json));
  const reloaded = config.nodes.filter(({ id }) => json.nodes.some((one) => one.node === id && one.ok));
  await warnOfOtherFiles(context, config, reloaded, tls);
}

/** People who come from `patronictl edit-config` change one file, and take it for that of the cluster. */
async function warnOfOtherFiles(
  context: CliContext,
  config: ClusterConfig,
  nodes: readonly NodeConfig[],
  tls: TlsMaterial | null,
): Promise<void> {
  const compared = await Promise.all(nodes.map((node) => compareFile(context, config, node, tls)));
  const others = compared.filter(({ differs }) => differs.length > 0).map(({ node }) => node);
  if (others.length === 0) return;
  writeLines(
    context.stderr,
    `${config.file} of this machine differs from the file of ${others.join(", ")}, and no node gets a file by itself; next: quorate config diff prints the commands that copy it (warning)`,
  );
}

function report(context: CliContext, { output }: ReloadOptions, json: ReloadJson): void {
  context.exitWith(exitCodeOf(json));
  if (output === "json") writeJson(context.stdout, json);
  writeLines(output === "json" || !json.ok ? context.stderr : context.stdout, sentence(json));
}

function sentence({ node, pending, postgres_restarted, refusal, reason }: ReloadJson): string {
  if (refusal !== null) return refusedText(refusal);
  if (reason !== null) return reason;
  const postgres = postgres_restarted ? "its Postgres has started anew" : "its Postgres ran on";
  const waits =
    pending.length === 0
      ? ""
      : `\nwaits for a restart: ${pendingText(pending)}; next: quorate restart ${node} --pending`;
  return `${node} has read its file; ${postgres}${waits}`;
}

function reloadedText({ nodes }: ReloadAllJson): string {
  const waits = nodes.some(({ pending }) => pending.length > 0);
  return [...nodes.flatMap(linesOf), ...(waits ? ["next: quorate restart --all --pending"] : [])].join("\n");
}

function linesOf({ node, changed, pending, postgres_restarted, refusal, reason }: Reloaded): string[] {
  if (refusal !== null)
    return [`${node} refused, and runs on as before: ${refusal.reason}`, `  next: ${refusal.next_step}`];
  if (reason !== null) return [`${node}: ${reason}`];
  const postgres = postgres_restarted ? ", and its Postgres has started anew" : "";
  const known = changed.length > 0 || pending.length > 0 ? "" : "; nothing in it has changed";
  return [
    `${node} has read its file${postgres}${known}`,
    ...changed.map(({ path, from, to }) => `  in force: ${path}: ${to ?? "not there"}, was ${from ?? "not there"}`),
    ...(pending.length > 0 ? [`  waits for a restart: ${pendingText(pending)}`] : []),
  ];
}
