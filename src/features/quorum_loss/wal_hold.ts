/** Decides when a data node protects its WAL from restartpoints (`features/quorum_loss/service/lost_wal/held_wal.ts`). */

import { regionOf } from "../../core/ruleset/regions.js";
import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import type { NodeContext, Service } from "../../sidecar/node/service.js";
import { holdWal, releaseWal } from "./service/lost_wal/held_wal.js";

/**
 * A node in a region may have been force-removed while it was down, so it holds its WAL from before PostgreSQL starts
 * until it follows or leads. Any node holds it once it is notified of its removal. Without an upstream the WAL does not
 * grow, so this costs no disk space.
 *
 * Example: the east loses power, and the west is promoted without its last commits. When an east node starts again, a
 * restartpoint could recycle the only WAL of those commits before any member has notified the node of its removal.
 */
export async function startWalHold({ node, environment, log }: NodeContext): Promise<Service> {
  const { dataDir, user, durable } = environment;
  let held: boolean | null = null;
  const changes = new Mutex();
  const set = (hold: boolean) => {
    if (held === hold) return;
    held = hold;
    void changes.run(async () => {
      try {
        await (hold ? holdWal(dataDir, user) : releaseWal(dataDir));
      } catch (err) {
        log.logger.warn({ err }, `could not ${hold ? "create" : "remove"} links to WAL segments: ${errorMessage(err)}`);
      }
    });
  };
  if (durable.forceRemoved === true || regionOf(node) !== null) set(true);
  await changes.idle();
  return {
    afterStep: ({ durable: { forceRemoved }, volatile: { following, leading } }) => {
      if (forceRemoved === true) set(true);
      else if (following !== null || leading !== null) set(false);
    },
  };
}
