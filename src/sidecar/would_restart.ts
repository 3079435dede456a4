import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../config/cluster_config.js";
import { findOurPostmaster } from "../postgres/server/postmaster_record.js";
import { postgresOf } from "./privileges/command.js";
import { startOptionsOf } from "./start_options.js";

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
