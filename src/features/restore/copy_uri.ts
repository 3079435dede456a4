/** `quorate psql --restored`: a restored copy accepts connections only on a private socket of its host. */

import { access } from "node:fs/promises";
import { join } from "node:path";
import { requireNode } from "../../admin_client/configuration/lookup.js";
import type { ClientOptions } from "../../admin_client/connection/client_uri.js";
import type { AdminContext } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { requireClientTls } from "../../admin_client/sidecars/certificates.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { selectNode } from "../../config/select_node.js";
import { hasCode } from "../../platform/errors.js";
import { adminOptions } from "../../postgres/session/startup_options.js";
import { MAJOR_MIN } from "../../postgres/versions.js";
import { openCopy } from "./command/copies.js";

/** @param userOptions the user's PGOPTIONS, which take precedence. */
export async function restoredCopyUri(
  context: AdminContext,
  config: ClusterConfig,
  options: Pick<ClientOptions, "user" | "database"> & { readonly node?: string },
  userOptions = "",
): Promise<string> {
  const node = requireNode(context, config, options.node);
  if (node.witness)
    throw new CommandFailed(EXIT.failed, "node_is_witness", `${node.id} is a witness and has no restored copy`, {
      hint: "run the command on a data node",
    });
  const notLocal = (detail: string) =>
    new CommandFailed(
      EXIT.failed,
      "restored_copy_not_local",
      `could not connect to the restored copy of ${node.id}: ${detail}`,
      { hint: `run the command where ${node.id} runs, as root or as PostgreSQL's OS user` },
    );
  // Hosts often use the same paths, and the socket here would then be that of another copy.
  const local = selectNode(config, { env: context.env.QUORATE_NODE, hosts: context.hosts });
  if (local.kind !== "refused" && local.node.id !== node.id && local.node.data_dir === node.data_dir)
    throw notLocal(`this is the host of ${local.node.id}`);
  const cluster = { config, tls: await requireClientTls(context, config, node.id) };
  const { directory, port, superuser } = await openCopy(context, cluster, node);
  await access(join(directory, `.s.PGSQL.${port}`)).catch((error: unknown) => {
    throw notLocal(hasCode(error, "EACCES") ? `no permission for ${directory}` : "its socket is not on this host");
  });
  const [user, database] = [options.user ?? superuser, options.database].map(encodeURIComponent);
  const uri = `postgresql://${user}@/${database}?host=${encodeURIComponent(directory)}&port=${port}`;
  if (options.user !== undefined) return uri;
  // The copy has the role and database settings of its time, and is read-only.
  return `${uri}&options=${encodeURIComponent(`${adminOptions(MAJOR_MIN, {})} ${userOptions}`.trim())}`;
}
