import { join, relative } from "node:path";
import type { Command } from "commander";
import { addOutputOption, type OutputFormat } from "../../cli/arguments/options.js";
import { collect } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { printResult, renderTable } from "../../cli/output/render.js";
import { formatProblem } from "../../config/problems.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { bundleDir, type InitResult, initWorkingDirectory } from "./command/init.js";
import { TLS_DIR } from "./layout.js";
import type { InitJson } from "./schema.js";

const EXAMPLES = `
Examples:
  quorate init --cluster shop 10.0.0.1 10.0.0.2 10.0.0.3
  quorate init --cluster shop --zones a,b,c db1=db1.example.com db2=db2.example.com --witness w=10.0.0.3
  quorate init                  create the missing certificates and bundles for the nodes in ./quorate.yaml

Run it on the administrator's machine, not on a node. It writes quorate.yaml, a CA and certificates in quorate-tls/,
and one bundle per host in bundles/NODE, which \`quorate setup\` installs. Other commands work in that directory.

A bundle has symbolic links to quorate.yaml and the node's certificate, so it reflects later edits. Copy it with
scp -r or rsync -rL. Existing files are never replaced, and a failed command removes the files that it created.`;

interface InitOptions {
  readonly cluster?: string;
  readonly witness?: readonly string[];
  readonly zones?: string;
  readonly dataDir?: string;
  readonly dir: string;
  readonly output: OutputFormat;
}

export function registerInit(program: Command, context: CliContext): void {
  const command = program
    .command("init")
    .description("write the configuration, the certificates and one bundle per host for a new cluster")
    .argument("[host...]", "PostgreSQL hosts, each as HOST or NAME=HOST (default names: n1, n2, ...)")
    .option("--cluster <name>", "name of the new cluster")
    .option("--witness <host>", "add a witness, as HOST or NAME=HOST; can be repeated", collect)
    .option("--zones <list>", "label the hosts with these comma-separated zones, in order, witnesses last")
    .option("--data-dir <dir>", "store each node's data in DIR/NODE (default: /var/lib/quorate/CLUSTER)")
    .option("--dir <dir>", "write the files to this directory", ".");
  addOutputOption(command)
    .addHelpText("after", EXAMPLES)
    .action(async (hosts: readonly string[], options: InitOptions) => {
      const result = await initWorkingDirectory(context, {
        hosts,
        witnesses: options.witness ?? [],
        zones: options.zones?.split(",") ?? [],
        cluster: options.cluster ?? null,
        dataRoot: options.dataDir ?? null,
        dir: options.dir,
      });
      const json = resultJson(result);
      printResult(context, options, json, render);
    });
}

function shown(path: string): string {
  const short = relative(process.cwd(), path);
  return shellQuote(short.startsWith("..") || short.startsWith("-") ? path : short);
}

function resultJson({ dir, config, warnings, created }: InitResult): InitJson {
  const nodes = config.nodes.map(({ id, host, witness }) => ({ id, host, witness, bundle: bundleDir(dir, id) }));
  const members = config.nodes.filter(({ observer }) => !observer).length;
  return {
    schema: "quorate.init/1",
    cluster: config.cluster,
    dir,
    config: config.file,
    nodes,
    created: [...created],
    warnings: [
      ...warnings.map(formatProblem),
      ...(members === 1
        ? ["a single node tolerates no failure. Hint: configure backups, and add two hosts before production use."]
        : []),
      ...(members === 2 ? ["two nodes tolerate no failure. Hint: add a third host or a witness."] : []),
    ],
    next_steps: nextSteps(config.file, nodes),
  };
}

function nextSteps(file: string, nodes: InitJson["nodes"]): InitJson["next_steps"] {
  const option = shown(file) === "quorate.yaml" ? "" : ` -c ${shown(file)}`;
  const destination = (host: string) => (host.includes(":") ? `'root@[${host}]:'` : `root@${host}:`);
  return [
    {
      text: `Review ${shown(file)}. Then copy the package and a bundle to each host:`,
      commands: nodes.map(({ host, bundle }) => `scp -r quorate_*.deb ${shown(bundle)} ${destination(host)}`),
    },
    {
      text:
        "On all hosts at the same time, as root, with the node's name as NODE (for an .rpm, use dnf install).\n" +
        "quorate setup waits for the other hosts, then sets `founded: true`, which prevents a second bootstrap:",
      commands: ["apt install ./quorate_*.deb", "quorate setup NODE --disable-postgresql --wait 30m"],
    },
    {
      text: "On this machine, check that the cluster is healthy:",
      commands: [`quorate status${option}`],
    },
    {
      text: `Set \`founded: true\` in ${shown(file)} too. Then apply the hosts' files:`,
      commands: [`quorate reload --all${option}`],
    },
  ];
}

function render({ cluster, dir, config, nodes, created, warnings, next_steps }: InitJson): string {
  const state = (path: string) => (created.includes(path) ? "written" : "kept");
  const rows = nodes.map(({ id, host, witness, bundle }) => [
    id,
    host,
    witness ? "witness" : "PostgreSQL",
    `${shown(bundle)} (${state(bundle)})`,
  ]);
  return [
    `configuration of cluster ${cluster}: ${shown(config)} (${state(config)})`,
    "",
    renderTable(["node", "host", "runs", "bundle"], rows),
    ...warnings.flatMap((warning) => ["", `warning: ${warning}`]),
    ...next_steps.flatMap(({ text, commands }, i) => [
      "",
      `${i + 1}. ${text.replaceAll("\n", "\n   ")}`,
      ...commands.map((line) => `     ${line}`),
    ]),
    "",
    `Do not store ${shown(join(dir, TLS_DIR, "ca.key"))} on a node: anyone with this key can impersonate any node.`,
  ].join("\n");
}
