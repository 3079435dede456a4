import { resolve } from "node:path";
import type { Command } from "commander";
import type { Compared } from "../../admin/configuration/running_config.js";
import { writeLines } from "../../admin/context.js";
import { EXIT } from "../../admin/errors.js";
import { requireMaterialOf } from "../../admin/sidecars/certificates.js";
import type { ConfigDiffJson } from "../../api/inspection_schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { shellWord } from "../../platform/shell_word.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate config diff                            list the sidecars whose configuration differs from the local file
  quorate config diff --json

Compares the local file with the configuration that each sidecar loaded at startup, except for passwords. Prints the
commands to copy and apply the file, but makes no changes.

Exit codes: 0 no differences, 1 a node differs or did not respond, 3 no sidecar responded, 78 invalid configuration.`;

export function addConfigDiff(config: Command, context: CliContext): void {
  const command = config
    .command("diff")
    .description("compare the local file with the running configuration of every node")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "node whose certificate to use; all nodes are queried").action(
    async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions>();
      const file = await requireConfig(context, { config: options.config, secrets: "skip" });
      const tls = await requireMaterialOf(context, file, options.node);
      // Imported lazily, because `config check` also loads this module and does not need it.
      const { compareFile } = await import("../../admin/configuration/running_config.js");
      const nodes = await Promise.all(file.nodes.map((node) => compareFile(context, file, node, tls)));
      const next = nodes.flatMap((node) => stepFor(context, file, node) ?? []);
      const ok = nodes.every(({ reason, differs }) => reason === null && differs.length === 0);
      const json: ConfigDiffJson = { schema: "quorate.config_diff/1", ok, file: file.file, nodes, next };
      const silent = nodes.every(({ reason }) => reason !== null);
      context.exitWith(ok ? EXIT.done : silent ? EXIT.nobodyAnswered : EXIT.failed);
      if (options.output === "json") return writeJson(context.stdout, json);
      writeLines(context.stdout, textOf(json));
    },
  );
}

/**
 * Returns the shell command that copies and applies the file. Sidecars never write their own configuration, so that an
 * operator reviews each change.
 */
function stepFor({ hosts }: CliContext, { file, nodes }: ClusterConfig, { node, file: theirs, differs }: Compared) {
  const host = nodes.find(({ id }) => id === node)?.host;
  if (differs.length === 0 || host === undefined || theirs === null) return null;
  const [own, other] = [shellWord(resolve(file)), shellWord(theirs)];
  const reload = `sudo quorate reload -c ${other} --node ${node}`;
  if (isOnThisHost(host, hosts)) return own === other ? reload : `sudo cp ${own} ${other} && ${reload}`;
  // A user who needs sudo cannot scp to the destination directly. `cp` preserves the owner and mode of the existing
  // file.
  const put = `sudo cp ${UNDER_WAY} ${other} && rm ${UNDER_WAY} && ${reload}`;
  return `scp ${own} ${host.includes(":") ? shellWord(`[${host}]`) : host}:${UNDER_WAY} && ssh -t ${host} ${shellWord(put)}`;
}

/** Uploaded to the home directory, where a file named quorate.yaml would become the default configuration. */
const UNDER_WAY = "quorate.yaml.new";

function textOf({ ok, file, nodes, next }: ConfigDiffJson): string {
  if (ok) return `the running configuration of ${nodes.map(({ node }) => node).join(", ")} matches ${file}`;
  const lines = nodes.flatMap(({ node, reason, differs, changed_since, file: theirs }) => {
    if (reason !== null) return [`${node}: ${reason}`];
    if (differs.length === 0) return [`${node} matches the local file`];
    const since = changed_since === true ? ` (${theirs} on that host was modified after the sidecar loaded it)` : "";
    const told = differs.map(
      (one) => `  ${one.path}: running ${one.in_force ?? "(not set)"}, local file ${one.file ?? "(not set)"}`,
    );
    return [`${node} differs from the local file${since}:`, ...told];
  });
  return [
    ...lines,
    ...(next.length === 0 ? [] : ["to apply the local file:", ...next.map((step) => `  ${step}`)]),
  ].join("\n");
}
