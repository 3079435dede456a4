/** Notifies the other sidecars before the last leader becomes a standalone primary. */

import type { Cluster } from "../../../../admin_client/context.js";
import { callJsonRpc } from "../../../../admin_client/sidecars/json_request.js";
import { withHint } from "../../../../core/failure.js";
import type { LeaveRefusal } from "../../../../core/proposal/last_leader.js";
import { UNINSTALL_RPC, type UninstallNotice } from "../../schema.js";

const REQUEST_TIMEOUT_MS = 10_000;

/**
 * Refuses if the pause has ended since the statuses were read, which was before the confirmation prompt. A node that
 * cannot store the notice causes only a warning, so that its full disk or old version does not prevent the conversion.
 */
export async function notifyPeers(
  cluster: Cluster,
  notice: UninstallNotice,
  warn: (text: string) => void,
): Promise<LeaveRefusal | null> {
  const outdated: string[] = [];
  const peers = cluster.config.nodes.filter(({ id }) => id !== notice.node);
  const notifications = peers.map(async (peer) => {
    const reply = await callJsonRpc(cluster, peer, UNINSTALL_RPC, notice, REQUEST_TIMEOUT_MS);
    if (reply.ok && reply.result !== undefined) {
      if (!reply.result.stored) outdated.push(peer.id);
      return;
    }
    const reason = reply.ok ? "unrecognized response" : reply.reason;
    warn(
      withHint(
        `warning: could not notify the sidecar of ${peer.id}: ${reason}`,
        "do not run quorate resume or quorate failover, which could elect a second primary",
      ),
    );
  });
  await Promise.all(notifications);
  if (outdated.length === 0) return null;
  outdated.sort();
  return {
    code: "not_paused",
    reason: `elections were resumed or held on ${outdated.join(" and ")} while this command was running`,
    missing: outdated,
    next_step: "run quorate pause, then start again with the current leader",
  };
}
