/** Decides when a data node protects its WAL from restartpoints (`features/regions/service/lost_wal/held_wal.ts`). */
import type { NodeConfig } from "../../config/cluster_config.js";
import { regionOf } from "../../core/ruleset/regions.js";
import type { State } from "../../core/state/state.js";
import type { NodeEnvironment } from "../../node/environment.js";
import { errorMessage } from "../../platform/errors.js";
import type { Log } from "../../telemetry/log.js";
import { holdWal, releaseWal } from "./service/lost_wal/held_wal.js";

interface Parts {
  readonly node: Pick<NodeConfig, "labels">;
  readonly environment: Pick<NodeEnvironment, "dataDir" | "user" | "durable">;
  readonly log: Log;
}

/**
 * A node in a region may have been force-removed while it was down, so it holds its WAL from before PostgreSQL starts
 * until it follows or leads. Any node holds it once it is notified of its removal. Without an upstream the WAL does not
 * grow, so this costs no disk space.
 *
 * @returns the function to call after each step of the core.
 */
export async function startWalHold({ node, environment, log }: Parts): Promise<(state: State) => void> {
  const { dataDir, user, durable } = environment;
  let held: boolean | null = null;
  let last = Promise.resolve();
  const set = (hold: boolean) => {
    if (held === hold) return;
    held = hold;
    last = last
      .then(() => (hold ? holdWal(dataDir, user) : releaseWal(dataDir)))
      .catch((err: unknown) =>
        log.logger.warn({ err }, `could not ${hold ? "create" : "remove"} links to WAL segments: ${errorMessage(err)}`),
      );
  };
  if (durable.givenUp === true || regionOf(node) !== null) set(true);
  await last;
  return ({ durable: { givenUp }, volatile: { following, leading } }) => {
    if (givenUp === true) set(true);
    else if (following !== null || leading !== null) set(false);
  };
}
