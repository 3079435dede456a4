import { setTimeout as sleep } from "node:timers/promises";
import type { Credentials } from "../../core/ports.js";
import type { Position } from "../../core/wal/position.js";
import { formatPosition } from "../../core/wal/position.js";
import { noteProgress, type ProgressDeadline } from "../../platform/progress.js";
import type { Instance } from "../server/instance.js";
import { ensurePassfile } from "../server/passfile.js";
import { serverDeadline } from "../server/server_progress.js";
import { walsenderOptions } from "../server/timeouts.js";
import { conninfo } from "../session/conninfo.js";
import { libpqTarget, type ServerAddress } from "../session/server_address.js";
import { createPostgresControl } from "./local_control.js";
import { observeStandby } from "./observe.js";
import { ReplayConflicts } from "./replay_conflicts.js";

export interface CatchUpOptions {
  readonly instance: Instance;
  /** Address of the source standby, which has stopped replication at `position`. */
  readonly address: ServerAddress;
  readonly replicationUser: string;
  readonly credentials: Credentials;
  readonly name: string;
  readonly position: Position;
  readonly signal: AbortSignal;
}

const POLL_MS = 20;
/** If the server is idle for this long, the source has removed the WAL or is unreachable. */
export const CATCH_UP_STALL_MS = 5_000;

/**
 * Streams from another standby until replay reaches the position or the signal aborts. The caller must then stop
 * replication again.
 *
 * No slot is needed: no commit waits for a cascading connection, and both nodes have promised the same attempt.
 * @throws if streaming stalls.
 */
export async function catchUp(options: CatchUpOptions): Promise<void> {
  const { instance, address, credentials, position, signal } = options;
  const control = createPostgresControl(instance);
  await control.setAutoConf({
    primary_conninfo: conninfo({
      ...libpqTarget(address),
      user: options.replicationUser,
      passfile: await ensurePassfile(instance.start, credentials),
      application_name: options.name,
      connect_timeout: "3",
      options: walsenderOptions(instance.start.userSettings),
    }),
    primary_slot_name: "",
  });
  await control.reload();
  // An election is waiting for this replay, so conflicting queries are canceled immediately.
  const conflicts = new ReplayConflicts(instance.session);
  const progress = serverDeadline(instance.running, CATCH_UP_STALL_MS);
  while (!signal.aborted) {
    const { receiveLsn, replayLsn } = await observeStandby(instance.session);
    if (replayLsn !== null && replayLsn >= position.lsn) return;
    await conflicts.resolve();
    // Slow replay is no fault of the source.
    if (receiveLsn !== null && receiveLsn >= position.lsn) progress.advanced();
    await awaitMoreWal(progress, (receiveLsn ?? 0n) + (replayLsn ?? 0n), position);
  }
}

/** Waits for the next poll. @throws if `reached` has not grown for too long. */
export async function awaitMoreWal(deadline: ProgressDeadline, reached: bigint, target: Position): Promise<void> {
  if (deadline.reached(reached)) noteProgress();
  if (deadline.hasPassed())
    throw new Error(
      `could not catch up to ${formatPosition(target)}: no WAL arrived for ${deadline.limitMs} ms. The source ` +
        "standby has removed the WAL or is unreachable.",
    );
  await sleep(POLL_MS);
}
