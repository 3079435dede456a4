import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { selectNode } from "../../config/select_node.js";
import { withHint } from "../../core/failure.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";

export const CONFIG_FILE_NAMES = ["quorate.yaml", "quorate.yml"] as const;
/** The directory that the systemd unit uses. */
export const SYSTEM_CONFIG_DIR = "/etc/quorate";

/** Help text of `--config`. */
export const CONFIG_OPTION_HELP =
  "configuration file, the same on every host (default: QUORATE_CONFIG, or quorate.yaml in . or /etc/quorate)";

export interface ConfigLocation {
  readonly file: string;
  /** `default`: the user did not specify the file, so root accepts it only from trusted owners. */
  readonly source: "env" | "default";
  /** A second configuration file in the same directory, which is not read. */
  readonly ignored: string | null;
}

/** Finds the configuration file of a command without `--config`. Returns null if there is none. */
export function findConfig(
  env: AdminContext["env"],
  directories: readonly string[] = ["", SYSTEM_CONFIG_DIR],
): ConfigLocation | null {
  const fromEnv = env.QUORATE_CONFIG ?? "";
  if (fromEnv !== "") return { file: fromEnv, source: "env", ignored: null };
  for (const directory of directories) {
    const [file, other] = CONFIG_FILE_NAMES.map((name) => join(directory, name)).filter((path) => existsSync(path));
    if (file !== undefined) return { file, source: "default", ignored: other ?? null };
  }
  return null;
}

/** Returns the configuration file of this host's sidecar if it is not `file`. */
export function otherInstalledConfig(file: string, directory: string = SYSTEM_CONFIG_DIR): string | null {
  const installed = findConfig({}, [directory])?.file;
  return installed === undefined || resolve(file) === installed ? null : installed;
}

/** The error message if no configuration file was specified or found. Null if `file` was specified or exists. */
export function missingConfigMessage(file: string, { env }: Pick<AdminContext, "env">): string | null {
  if (file !== CONFIG_FILE_NAMES[0] || existsSync(file) || findConfig(env) !== null) return null;
  return [
    withHint(
      `could not find a configuration file: no ${CONFIG_FILE_NAMES.join(" or ")} in ${resolve(".")} or ` +
        `${SYSTEM_CONFIG_DIR}`,
      "specify the file with -c FILE or QUORATE_CONFIG, or create one, for example:",
      "open",
    ),
    "  cluster: shop",
    "  nodes: { n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3 }",
    "  policy: majority",
  ].join("\n");
}

/** Looks up a node by name. An unknown name is a usage error (exit code 64). */
export function requireNodeByName({ file, nodes }: ClusterConfig, id: string): NodeConfig {
  const node = nodes.find((entry) => entry.id === id);
  if (node !== undefined) return node;
  const names = nodes.map((entry) => entry.id).join(", ");
  throw new CommandFailed(EXIT.usage, "unknown_node", `node ${id} is not listed in ${file}`, {
    hint: `use one of ${names}`,
  });
}

/**
 * The node given by --node or QUORATE_NODE, or else the node of this host. Fails with exit code 78 if that is
 * ambiguous.
 */
export function requireNode(context: AdminContext, config: ClusterConfig, flag: string | undefined): NodeConfig {
  if (flag !== undefined) return requireNodeByName(config, flag);
  const selection = selectNode(config, { env: context.env.QUORATE_NODE, hosts: context.hosts });
  if (selection.kind === "refused") throw new CommandFailed(EXIT.configuration, "node_not_selected", selection.message);
  return selection.node;
}
