/** Reads and validates a host's copy of a bundle. Each file is read once, so that what was validated is installed. */

import { lstat, stat } from "node:fs/promises";
import { join } from "node:path";
import type { AdminContext } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import { findSecrets, isWorldReadable } from "../../../config/exposed_secrets.js";
import { loadConfig } from "../../../config/load.js";
import { formatProblem } from "../../../config/problems.js";
import { ConfigSource } from "../../../config/source.js";
import { readText } from "../../../config/text.js";
import type { FailureOptions } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import { readMaterial, type TlsMaterial, type TlsPaths } from "../../../platform/tls/material.js";
import { CONFIG_FILE, NODE_FILE, NODE_TLS_DIR, nodeOfEnvironmentFile, tlsPathsIn } from "../layout.js";
import { requireTrustedPath } from "../new_files.js";
import { requireBundledTls } from "./init.js";

export interface Bundle {
  readonly configText: string;
  /** Whether its mode or a secret in it shows that other users must not read the configuration file. */
  readonly isConfigPrivate: boolean;
  /** With the paths that apply once the file is installed. */
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly tls: TlsMaterial;
  /** The content of each TLS file. */
  readonly tlsTexts: TlsPaths;
}

type Context = Pick<AdminContext, "env">;

const invalid = (message: string, options?: FailureOptions) =>
  new CommandFailed(EXIT.configuration, "invalid_bundle", message, options);

export async function readBundle(context: Context, dir: string, configDir: string): Promise<Bundle> {
  const file = join(dir, CONFIG_FILE);
  const id = nodeOfEnvironmentFile(await readPart(context, join(dir, NODE_FILE)));
  const text = await readPart(context, file);
  const asIfAt = join(configDir, CONFIG_FILE);
  const loaded = await loadConfig({ file, text, asIfAt, env: context.env, secrets: "skip" });
  if (loaded.kind === "refused")
    throw new CommandFailed(EXIT.configuration, "invalid_config", loaded.problems.map(formatProblem).join("\n"));
  const { config } = loaded;
  const node = config.nodes.find((each) => each.id === id);
  if (node === undefined)
    throw invalid(`${join(dir, NODE_FILE)} does not name a node of ${file}`, { hint: "copy the bundle again" });
  requireBundledTls({ ...config, file }, configDir);
  const paths = tlsPathsIn(join(dir, NODE_TLS_DIR));
  const texts = new Map<string, string>();
  for (const path of Object.values(paths)) texts.set(path, await readPart(context, path));
  // The copy may have lost its mode in transit. The key is installed with mode 0600.
  const files = { read: async (path: string) => ({ text: texts.get(path) ?? "", uid: 0, mode: 0o600 }) };
  const read = await readMaterial(paths, { cluster: config.cluster, node: node.id, nowMs: Date.now() }, files);
  if (read.kind === "refused")
    throw invalid(
      `could not use the certificate of ${node.id}:\n${read.problems.map(({ message }) => message).join("\n")}`,
    );
  const isConfigPrivate = !(await isWorldReadable(file)) || findSecrets(new ConfigSource(file, text)).length > 0;
  const textOf = (path: string) => texts.get(path) ?? "";
  const tlsTexts = { ca: textOf(paths.ca), cert: textOf(paths.cert), key: textOf(paths.key) };
  return { configText: text, isConfigPrivate, config, node, tls: read.material, tlsTexts };
}

async function readPart(context: Context, path: string): Promise<string> {
  const info = await stat(path).catch(async (error: unknown) => {
    const isLink = await lstat(path).then(
      (entry) => entry.isSymbolicLink(),
      () => false,
    );
    const hint = isLink
      ? "copy the bundle with a command that follows symbolic links, such as scp -r or rsync -rL"
      : "specify a copy of bundles/NODE, which quorate init creates";
    throw invalid(`could not read the bundle: ${errorMessage(error)}`, { hint });
  });
  requireTrustedPath(context, path);
  if (!info.isFile() || (info.mode & 0o022) !== 0)
    throw invalid(`${path} is not a regular file that only its owner can write`, {
      hint: "check it, and run chmod go-w",
    });
  const read = await readText(path);
  if (read.kind === "refused") throw invalid(`could not read ${path}: ${read.message}`);
  return read.text;
}
