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
  quorate config diff                            which sidecars run with other values than this host's file?
  quorate config diff --json

Compares the file with what each sidecar has read when it started. Passwords are not compared. It prints the commands that copy
the file and put it in force, and changes nothing.

Exit codes: 0 all run with this file, 1 one differs or does not answer, 3 no sidecar answered, 78 the file is refused.`;

export function addConfigDiff(config: Command, context: CliContext): void {
  const command = config
    .command("diff")
    .description("compare this host's file with the configuration in force on every node")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "the node whose certificate to use; all nodes are asked").action(
    async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions>();
      const file = await requireConfig(context, { config: options.config, secrets: "skip" });
      const tls = await requireMaterialOf(context, file, options.node);
      // `config check` loads this file too, and asks no sidecar for its configuration.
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

/** No sidecar writes its own configuration: a person does, and sees what it changes. */
function stepFor({ hosts }: CliContext, { file, nodes }: ClusterConfig, { node, file: theirs, differs }: Compared) {
  const host = nodes.find(({ id }) => id === node)?.host;
  if (differs.length === 0 || host === undefined || theirs === null) return null;
  const [own, other] = [shellWord(resolve(file)), shellWord(theirs)];
  const reload = `sudo quorate reload -c ${other} --node ${node}`;
  if (isOnThisHost(host, hosts)) return own === other ? reload : `sudo cp ${own} ${other} && ${reload}`;
  // Who needs sudo cannot write there by scp. `cp` keeps the owner and the mode of the file that is there.
  const put = `sudo cp ${UNDER_WAY} ${other} && rm ${UNDER_WAY} && ${reload}`;
  return `scp ${own} ${host.includes(":") ? shellWord(`[${host}]`) : host}:${UNDER_WAY} && ssh -t ${host} ${shellWord(put)}`;
}

/** In the home folder. Under its own name, commands that are typed there would read it. */
const UNDER_WAY = "quorate.yaml.new";

function textOf({ ok, file, nodes, next }: ConfigDiffJson): string {
  if (ok) return `${nodes.map(({ node }) => node).join(", ")} run with ${file}`;
  const lines = nodes.flatMap(({ node, reason, differs, changed_since, file: theirs }) => {
    if (reason !== null) return [`${node}: ${reason}`];
    if (differs.length === 0) return [`${node} runs with this file`];
    const since = changed_since === true ? ` (${theirs} has changed there since its sidecar read it)` : "";
    const told = differs.map(
      (one) => `  ${one.path}: ${one.in_force ?? "not there"}, and ${one.file ?? "not"} in the file`,
    );
    return [`${node} runs with other values${since}:`, ...told];
  });
  return [...lines, ...(next.length === 0 ? [] : ["if this file is right:", ...next.map((step) => `  ${step}`)])].join(
    "\n",
  );
}
