import { existsSync } from "node:fs";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import { findOurPostmaster } from "../../postgres/server/postmaster_record.js";
import { type Refusal, tryConfiguration } from "../../postgres/trial/try_configuration.js";
import { postgresOf } from "../privileges/command.js";
import { closedFiles, userOf } from "../privileges/node_user.js";
import { startOptionsOf } from "../start_options.js";

/**
 * Why a sidecar that root starts could not read its TLS files, else what the Postgres of this machine refuses of a node's
 * configuration. A process of root is Postgres' user afterwards.
 * @throws if there is none that could try it.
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
  // The unit of a node that was never started may name any user.
  if (!existsSync(join(node.data_dir, "state"))) return [];
  const closed = await closedFiles(node.tls, await userOf(node));
  return closed.flatMap(({ name, trouble }) => (trouble === null ? [] : [{ ...trouble, key: ["tls", name] }]));
}

/**
 * Why the next sidecar of this node would stop the Postgres that runs, and start it anew; null: it would let it run. A
 * process of root is Postgres' user afterwards.
 */
export async function whyStartsAnew(node: NodeConfig): Promise<string | null> {
  const { user, binaries } = await postgresOf(node);
  const places = { dataDir: postgresDirOf(node), stateDir: join(node.data_dir, "state") };
  const found = await findOurPostmaster(startOptionsOf(node, { binaries: () => binaries, user, ...places }));
  return typeof found === "string" ? found : null;
}
