/** The output of `quorate init` and `quorate setup`. */

import { join, relative } from "node:path";
import { renderFields, renderTable } from "../../cli/output/render.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { TLS_DIR } from "./layout.js";
import type { InitJson, SetupJson } from "./schema.js";

function shown(path: string): string {
  const short = relative(process.cwd(), path);
  return shellQuote(short.startsWith("..") || short.startsWith("-") ? path : short);
}

export function nextSteps(file: string, nodes: InitJson["nodes"]): InitJson["next_steps"] {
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
        "quorate setup waits for the other hosts:",
      commands: ["apt install ./quorate_*.deb", "quorate setup NODE --disable-postgresql --wait 30m"],
    },
    {
      text: "On this machine, check that the cluster is healthy:",
      commands: [`quorate status${option}`],
    },
  ];
}

export function formatInit({ cluster, dir, config, nodes, created, warnings, next_steps }: InitJson): string {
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

export function formatSetup(
  { cluster, node, config, postgres, started, bootstrapped }: SetupJson,
  bundle: string,
): string {
  return [
    renderFields([
      ["node", `${node} of cluster ${cluster}`],
      ["configuration", config],
      ["PostgreSQL", postgres ?? "none (witness)"],
      ["quorate.service", started ? "enabled and running" : "not started (--no-start)"],
      ["bootstrap", bootstrapped ? "complete" : "begins when all nodes are running"],
    ]),
    "",
    `next: check the cluster with \`quorate status\`${bootstrapped ? `, and delete the bundle directory ${bundle}, which contains a private key` : ""}`,
  ].join("\n");
}
