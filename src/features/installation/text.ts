/** The output of `quorate init` and `quorate setup`. */

import { dirname, join, relative } from "node:path";
import { renderFields, renderTable } from "../../cli/output/render.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { TLS_DIR } from "./layout.js";
import type { InitJson, SetupJson } from "./schema.js";

function shown(path: string): string {
  const short = relative(process.cwd(), path);
  return shellQuote(short.startsWith("..") || short.startsWith("-") ? path : short);
}

export function nextSteps(file: string, packages: readonly string[]): InitJson["next_steps"] {
  const option = shown(file) === "quorate.yaml" ? "" : ` -c ${shown(file)}`;
  const dir = option === "" ? "" : ` --dir ${shown(dirname(file))}`;
  return [
    {
      text:
        `Review ${shown(file)}. Then set up the hosts over SSH, or copy each bundle to its host and run quorate setup.\n` +
        "Omit --with if PostgreSQL is installed:",
      commands: [`quorate deploy quorate_*.deb${dir} --with ${packages.join(",")} --disable-postgresql --wait 30m`],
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
