import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { selectNode } from "../../config/select_node.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";

export const NAMES = ["quorate.yaml", "quorate.yml"] as const;
/** Where the systemd unit has it. */
const INSTALLED = "/etc/quorate";

/** For the help of `--config`. */
export const WHICH_CONFIG =
  "the configuration, the same file on every host (default: QUORATE_CONFIG, else quorate.yaml here, else in /etc/quorate)";

export interface ConfigFound {
  readonly file: string;
  /** `default`: nobody named it, so root takes it from its owners alone. */
  readonly source: "env" | "default";
  /** A second file beside it that is not read. */
  readonly ignored: string | null;
}

/** The configuration of a command that names none; null if there is none. */
export function findConfig(env: AdminContext["env"], folders: readonly string[] = ["", INSTALLED]): ConfigFound | null {
  const named = env.QUORATE_CONFIG ?? "";
  if (named !== "") return { file: named, source: "env", ignored: null };
  for (const folder of folders) {
    const [file, other] = NAMES.map((name) => join(folder, name)).filter((path) => existsSync(path));
    if (file !== undefined) return { file, source: "default", ignored: other ?? null };
  }
  return null;
}

/** The configuration that the sidecar of this host has, if a command reads `file`, which is another one. */
export function installedInstead(file: string, folder: string = INSTALLED): string | null {
  const installed = findConfig({}, [folder])?.file;
  return installed === undefined || resolve(file) === installed ? null : installed;
}

/** What to tell somebody who has named no file and has none; null if `file` was named, or is there. */
export function noConfig(file: string, { env }: Pick<AdminContext, "env">): string | null {
  if (file !== NAMES[0] || existsSync(file) || findConfig(env) !== null) return null;
  return [
    `there is no configuration: neither ${resolve(".")} nor ${INSTALLED} has a ${NAMES.join(" or ")}; name the file with -c FILE or QUORATE_CONFIG, or write one, such as`,
    "  cluster: shop",
    "  nodes: { n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3 }",
    "  policy: majority",
  ].join("\n");
}

/** The node of this name. If the configuration has none, the command line is wrong: exit code 64. */
export function nodeNamed({ file, nodes }: ClusterConfig, id: string): NodeConfig {
  const node = nodes.find((one) => one.id === id);
  if (node !== undefined) return node;
  const names = nodes.map((one) => one.id).join(", ");
  throw new CommandFailed(EXIT.usage, "unknown_node", `${file} has no node ${id}; choose one of ${names}`);
}

/** The node that --node or QUORATE_NODE names, or the one of this host. If that is not clear, exit code 78. */
export function requireNode(context: AdminContext, config: ClusterConfig, flag: string | undefined): NodeConfig {
  if (flag !== undefined) return nodeNamed(config, flag);
  const selection = selectNode(config, { env: context.env.QUORATE_NODE, hosts: context.hosts });
  if (selection.kind === "refused") throw new CommandFailed(EXIT.configuration, "node_not_selected", selection.message);
  return selection.node;
}
