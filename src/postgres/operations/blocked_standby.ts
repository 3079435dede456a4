/** Supplies the WAL without which hot standby cannot begin: docs/development/protocol.md#blocked-hot-standby */
import { errorMessage, hasCode } from "../../platform/errors.js";
import { appendLeaderWal, type LeaderServer, readWalEnd } from "../clone/leader_wal.js";
import { withStallGuard } from "../clone/stall_guard.js";
import { DamagedWal } from "../data_directory/wal_damage.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { WalNotStored } from "../wal_stream/pg_wal_sink.js";
import { WAL_REMOVED } from "../wal_stream/stream.js";

const STALL_MS = 30_000;

/**
 * Appends all WAL that the leader has now. PostgreSQL must be stopped. If the leader is unreachable, the WAL that
 * has arrived may still be enough to start, so that is only a warning.
 * @throws {DamagedWal} if the leader cannot continue this node's WAL, so that only a clone helps.
 */
export async function supplyLeaderWal({ dataDir, user, warn }: SafeStartOptions, leader: LeaderServer): Promise<void> {
  const end = await readWalEnd(dataDir);
  const guard = { what: "fetching WAL from the leader", signal: leader.signal, limitMs: () => STALL_MS };
  try {
    await withStallGuard(guard, (signal, onProgress) =>
      appendLeaderWal({ ...leader, signal }, { dataDir, user, end, onProgress }),
    );
  } catch (error) {
    if (error instanceof WalNotStored || !(error instanceof Error)) throw error;
    if (!hasCode(error, WAL_REMOVED, "not_in_history"))
      return warn?.(`could not fetch the WAL that hot standby needs from the leader: ${error.message}`);
    throw new DamagedWal(`hot standby needs later WAL, which the leader cannot supply (${errorMessage(error)})`, error);
  }
}
