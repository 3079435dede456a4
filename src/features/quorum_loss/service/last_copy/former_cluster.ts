/** Sidecars before 0.7.0 do not record the cluster's name in the data directory, but leave other traces in it. */
import { join, resolve } from "node:path";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { nameInPostgres } from "../../../../core/ruleset/node_names.js";
import { listDirectory } from "../../../../platform/exists.js";
import { readAutoConf } from "../../../../postgres/data_directory/auto_conf.js";
import { followerOfSlot } from "../../../../postgres/replication/slots.js";
import { readStartParameters, settingsFilePath } from "../../../../postgres/server/settings_file.js";

/**
 * Returns what suggests that the data last ran outside these nodes, or null. It is no proof: a last copy may have been
 * given another `data_dir`, or new nodes.
 */
export async function findTraceOfOtherCluster(
  dataDir: string,
  nodes: readonly Pick<NodeConfig, "id" | "data_dir">[],
): Promise<string | null> {
  // The default data_dir contains the cluster's name.
  const configFile = (await readStartParameters(dataDir)).get("config_file") ?? "";
  const formerDir = resolve(configFile, "../../..");
  const ranIn = (dir: string) => configFile === settingsFilePath(join(dir, "state"));
  if (ranIn(formerDir) && !nodes.some(({ data_dir }) => ranIn(data_dir))) return `it last ran in ${formerDir}`;
  // With Helm, data_dir is always the same, but the nodes' names contain the cluster's.
  const { primary_slot_name = "" } = await readAutoConf(dataDir);
  const slots = [primary_slot_name, ...(await listDirectory(join(dataDir, "pg_replslot")))];
  const followers = [...new Set(slots.flatMap((slot) => followerOfSlot(slot) ?? []))].sort();
  const isOwn = followers.length === 0 || nodes.some(({ id }) => followers.includes(nameInPostgres(id)));
  return isOwn ? null : `its replication slots are for ${followers.join(", ")}`;
}
