/** Compares the command's `masking` and `restore_from` with what the sidecars would use. */

import { compareWithRunningConfig } from "../../admin_client/configuration/running_config.js";
import type { AdminContext, Cluster } from "../../admin_client/context.js";
import { newRefusal } from "../../admin_client/refusal.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { hasPublicCode } from "../../core/failure.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import { compareMaskingFiles, type HostFiles, notLoaded } from "./decide/masking.js";
import { digestMaskingFiles } from "./masking_files.js";
import type { RestoreStateJson } from "./schema.js";

/** A node whose disks are busy with the restore may miss the short deadline of one request. */
const ATTEMPTS = 5;
const THIS_HOST = "this host";

/** @param states those of the nodes that may mask the copy. */
export async function checkCopyConfiguration(
  context: AdminContext,
  cluster: Cluster,
  states: readonly RestoreStateJson[],
): Promise<Refusal | null> {
  const nodes = cluster.config.nodes.filter(({ id }) => states.some(({ node }) => node === id));
  const refusals = await Promise.all(nodes.map((node) => checkLoaded(context, cluster, node)));
  const refusal = [...refusals, ...states.map(({ masking }) => masking?.refusal)].find((each) => each != null);
  if (refusal) return refusal;
  const hosts: HostFiles[] = states.flatMap(({ node, masking }) => (masking ? { host: node, ...masking } : []));
  try {
    hosts.push({ host: THIS_HOST, files: await digestMaskingFiles({ id: THIS_HOST, masking: nodes[0]?.masking }) });
  } catch (error) {
    if (!hasPublicCode(error)) throw error;
    // An administrator's machine need not have the files.
    if (error.code !== "masking_unreadable") return newRefusal(error.code, error.reason, error.hint ?? "");
  }
  return compareMaskingFiles(hosts);
}

/** Also covers a file that was edited only on the command's host. */
export async function checkLoaded(
  context: Pick<AdminContext, "env">,
  { config, tls }: Cluster,
  node: NodeConfig,
): Promise<Refusal | null> {
  const compare = () => compareWithRunningConfig(context, config, node, tls);
  let { reason, differs } = await compare();
  for (let attempt = 1; reason !== null && attempt < ATTEMPTS; attempt++) ({ reason, differs } = await compare());
  if (reason !== null) {
    const text = `could not compare ${config.file} with the configuration of ${node.id}: ${reason}`;
    return newRefusal("configuration_unknown", text, "check quorate status, then retry", [node.id]);
  }
  const differenceIn = (key: string) =>
    differs.find(({ path }) => [key, `nodes.${node.id}.${key}`].some((each) => `${path}.`.startsWith(`${each}.`)));
  const masking = differenceIn("masking");
  if (masking !== undefined) {
    const [file, loaded] = [masking.file, masking.in_force].map((json) => JSON.parse(json ?? "null"));
    return notLoaded(node.id, config.file, { file, loaded });
  }
  return differenceIn("restore_from") === undefined ? null : notLoaded(node.id, config.file, "restore_from");
}
