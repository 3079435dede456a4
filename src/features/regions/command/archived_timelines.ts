import type { AdminContext, Cluster } from "../../../admin/context.js";
import { CommandFailed } from "../../../admin/errors.js";
import type { StatusResponse } from "../../../admin/sidecars/status_query.js";
import type { Term } from "../../../core/wal/position.js";
import { sendBackupRequest } from "../../backup/client.js";

/** Undefined without the section `backup`, or if the repository is unreadable: it may have been lost with the nodes. */
export async function highestArchivedTimeline(
  context: AdminContext,
  cluster: Cluster,
  responses: readonly StatusResponse[],
  removed: readonly string[],
): Promise<Term | undefined> {
  const remaining = responses.filter(({ id, status }) => status !== null && !removed.includes(id)).map(({ id }) => id);
  const node = cluster.config.nodes.find(({ id, witness, backup }) => remaining.includes(id) && !witness && backup);
  if (node === undefined) return undefined;
  try {
    return BigInt((await sendBackupRequest(cluster, node, { kind: "timelines" }, "timelines")).highest);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`warning: could not list the archived timelines, continuing without them: ${error.message}\n`);
    return undefined;
  }
}
