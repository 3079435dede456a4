import { withTimeout } from "../../platform/polling.js";
import { hasUnloggedRows } from "../../postgres/data_directory/unlogged_files.js";
import type { NodeContext } from "./service.js";

const TIMEOUT_MS = 10_000;

/**
 * Whether a switchover of this leader could lose unlogged rows, so that it must restart in place. The count in its
 * status can be a minute old. Never rejects.
 */
export function mayLoseUnloggedRows({ environment, log }: Pick<NodeContext, "environment" | "log">): Promise<boolean> {
  const timedOut = () => {
    throw new Error(`the data directory was not listed within ${TIMEOUT_MS} ms`);
  };
  return withTimeout(hasUnloggedRows(environment.dataDir), TIMEOUT_MS, timedOut).catch((err: unknown) => {
    log.logger.warn({ err }, "could not check for unlogged tables, so the primary restarts without a switchover");
    return true;
  });
}
