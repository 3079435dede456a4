import { setTimeout as sleep } from "node:timers/promises";
import type { Credentials } from "../../core/ports.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { maxLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { formatPosition } from "../../core/wal/position.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { Instance } from "../server/instance.js";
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
/** If no WAL arrives for this long, the source has removed it or is unreachable. */
const STALLED_MS = 5_000;
const REPLAY_STALLED_MS = 60_000;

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
      password: credentials.replicationPassword,
      application_name: options.name,
      connect_timeout: "3",
      options: walsenderOptions(instance.start.userSettings),
    }),
    primary_slot_name: "",
  });
  await control.reload();
  // An election is waiting for this replay, so conflicting queries are canceled immediately.
  const conflicts = new ReplayConflicts(instance.session);
  const progress = new CatchUpProgress(position);
  while (!signal.aborted) {
    const { receiveLsn, replayLsn } = await observeStandby(instance.session);
    if (replayLsn !== null && replayLsn >= position.lsn) return;
    await conflicts.resolve();
    await progress.wait((receiveLsn ?? 0n) + (replayLsn ?? 0n), receiveLsn !== null && receiveLsn >= position.lsn);
  }
}

/** Detects a source that sends no WAL. */
export class CatchUpProgress {
  private reached: Lsn = 0n;
  private deadline = deadlineAfter(STALLED_MS);

  constructor(private readonly target: Position) {}

  /**
   * Waits for the next poll. @throws if `progress` has not grown for too long.
   * @param hasAllWal one record can take long to replay, which is no fault of the source.
   */
  async wait(progress: bigint, hasAllWal = false): Promise<void> {
    if (progress > this.reached) this.deadline = deadlineAfter(hasAllWal ? REPLAY_STALLED_MS : STALLED_MS);
    this.reached = maxLsn(progress, this.reached);
    if (this.deadline.hasPassed())
      throw new Error(
        `could not catch up to ${formatPosition(this.target)}: ` +
          (hasAllWal
            ? `WAL replay has not advanced for ${REPLAY_STALLED_MS} ms`
            : `no WAL arrived for ${STALLED_MS} ms. The source standby has removed the WAL or is unreachable.`),
      );
    await sleep(POLL_MS);
  }
}
