import { existsSync } from "node:fs";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import { findOurPostmaster } from "../../postgres/server/postmaster_record.js";
import { type Refusal, tryConfiguration } from "../../postgres/trial/try_configuration.js";
import { postgresOf } from "../privileges/command.js";
import { closedFiles, userOf } from "../privileges/node_user.js";
import { startOptionsOf } from "../start_options.js";

/**
 * Validates a node's configuration on this host: first that a sidecar started as root can read the TLS files, then that
 * PostgreSQL accepts the settings. Permanently drops root privileges, if any.
 * @throws if no PostgreSQL binaries are available.
 */
export async function tryNode(node: NodeConfig): Promise<readonly Refusal[]> {
  const closed = await closedTlsFiles(node);
  if (closed.length > 0) return closed;
  const { user, binaries } = await postgresOf(node);
  const places = { dataDir: postgresDirOf(node), stateDir: join(node.data_dir, "state") };
  const refused = await tryConfiguration(startOptionsOf(node, { binaries: () => binaries, user, ...places }));
  return refused.map((each) => ({ ...each, key: ["postgres", ...each.key] }));
}

async function closedTlsFiles(node: NodeConfig): Promise<readonly Refusal[]> {
  if (process.geteuid?.() !== 0 || node.tls === null) return [];
  // A node that has never been started can run as any user, depending on its unit.
  if (!existsSync(join(node.data_dir, "state"))) return [];
  const closed = await closedFiles(node.tls, await userOf(node));
  return closed.flatMap(({ name, trouble }) => (trouble === null ? [] : [{ ...trouble, key: ["tls", name] }]));
}

/**
 * Returns why the next sidecar would restart the running PostgreSQL server, or null if it would not. Permanently drops
 * root privileges, if any.
 */
export async function whyStartsAnew(node: NodeConfig): Promise<string | null> {
  const { user, binaries } = await postgresOf(node);
  const places = { dataDir: postgresDirOf(node), stateDir: join(node.data_dir, "state") };
  const found = await findOurPostmaster(startOptionsOf(node, { binaries: () => binaries, user, ...places }));
  return typeof found === "string" ? found : null;
}
