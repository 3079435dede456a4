/**
 * The server of a delayed observer. It never runs a walreceiver, and its replay is never awaited or resumed:
 * design/promotion.md#delayed-observers
 */
import type { History } from "../../core/wal/history.js";
import { formatPosition, type Position } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { poll, withTimeout } from "../../platform/polling.js";
import { forkPoint, setWalAside } from "../data_directory/diverged_wal.js";
import { readHistory } from "../data_directory/history_file.js";
import { newestTimeline } from "../data_directory/normalize.js";
import { findWalEnd } from "../data_directory/wal_end.js";
import type { ActionOf, LocalPostgresOptions } from "../local_options.js";
import { createPostgresControl } from "../replication/local_control.js";
import { observeStandby } from "../replication/observe.js";
import {
  REPLAY_PAUSE,
  REPLAY_RESUME,
  retryOnRecoveryConflict,
  timelineOfRecord,
  WAIT_END_OF_WAL,
} from "../replication/revoke.js";
import type { StoppedReplication } from "../replication/stop_replication.js";
import { Instance } from "../server/instance.js";
import { findReattachablePostmaster } from "../server/postmaster_record.js";
import { serverDeadline } from "../server/server_progress.js";
import { readStartParameters } from "../server/settings_file.js";
import { oneRow } from "../session/runner.js";
import type { ClientAccessManager } from "./client_access.js";
import type { ServerLifecycle } from "./lifecycle.js";

const STALL_MS = 30_000;
const REATTACH_DEADLINE_MS = 5_000;
const POLL_MS = 50;
/** After a pause request, the startup process applies no further record once it is in one of these waits. */
const HALTED = ["RecoveryPause", "RecoveryApplyDelay"];
const IS_DETACHED = "select pg_is_in_recovery() and current_setting('primary_conninfo') = '' as detached";

export class DelayedStandby {
  /** Whether the server had a delay when replication was last stopped. */
  isActive = false;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly clientAccess: ClientAccessManager,
  ) {}

  /**
   * Keeps the delayed server of the previous sidecar, since a restart would resume paused replay. The core need not
   * decide: like a server after a safe start, it is a standby without an upstream. Returns false if there is none.
   */
  async reattach(): Promise<boolean> {
    const { start, warn } = this.options;
    if (start.applyDelayMs === undefined || (await this.runningDelayMs()) === 0) return false;
    const postmaster = await findReattachablePostmaster(start);
    if (postmaster === null || typeof postmaster === "string") return false;
    const inspect = async () => {
      const instance = await Instance.attach({ start, superuser: start.hba.superuser, warn }, postmaster);
      const { detached } = await oneRow<{ detached: boolean }>(instance.session, IS_DETACHED);
      const { kind } = await instance.connector.probe();
      return detached && kind !== "unknown" ? { instance, kind } : "it is not in the expected state";
    };
    // The caller fences a server that is not kept, which also ends these sessions.
    const found = await withTimeout(inspect().catch(errorMessage), REATTACH_DEADLINE_MS, () => "it did not respond");
    if (typeof found === "string") {
      warn(`could not reattach to the delayed PostgreSQL server, so it will be restarted: ${found}`, found);
      return false;
    }
    this.clientAccess.reattach(found.kind);
    this.lifecycle.reattach({ instance: found.instance, facts: { as: { kind: "standby" } } });
    return true;
  }

  /** Stops the server if the request or a changed delay needs a restart. No WAL may be arriving. */
  async stopIfNeeded({ restartFirst, discardOutside }: Omit<ActionOf<"revoke">, "kind">): Promise<void> {
    const { lifecycle } = this;
    const wantedMs = this.options.start.applyDelayMs?.();
    if (wantedMs === undefined || lifecycle.instance === null || lifecycle.maybePrimary) return;
    const runningMs = await this.runningDelayMs();
    if (runningMs !== wantedMs || (runningMs > 0 && restartFirst === true)) await lifecycle.stop();
    else if (runningMs > 0 && discardOutside !== undefined) await this.discard(lifecycle.instance, discardOutside);
  }

  /** Returns the end of the received WAL, or null if the server has no delay. */
  async position(instance: Instance): Promise<StoppedReplication | null> {
    const { dataDir, applyDelayMs } = this.options.start;
    this.isActive = applyDelayMs !== undefined && (await this.runningDelayMs()) > 0;
    if (!this.isActive) return null;
    const end = await poll(serverDeadline(instance.running.process, STALL_MS), POLL_MS, async () => {
      const { replayLsn, startupWait } = await retryOnRecoveryConflict(() => observeStandby(instance.session));
      if (replayLsn === null) return undefined;
      const { timeline } = await createPostgresControl(instance).identify();
      // The last replayed byte is in a segment that exists, even if the WAL ends at a segment boundary.
      const found = await findWalEnd(dataDir, { timeline, lsn: replayLsn - 1n });
      if (found !== null && found.lsn >= replayLsn) return { position: found, replayLsn, names: null };
      if (startupWait !== WAIT_END_OF_WAL) return undefined;
      const position = { timeline: await timelineOfRecord(dataDir, timeline, replayLsn), lsn: replayLsn };
      return { position, replayLsn, names: null };
    });
    if (end === undefined) throw new Error(`could not find the end of the received WAL in ${dataDir}/pg_wal`);
    return end;
  }

  /** Changes nothing if replay has passed the fork point, or if an operator has paused it. */
  private async discard(instance: Instance, leaders: History): Promise<void> {
    const { dataDir, user } = this.options.start;
    const { timeline } = await createPostgresControl(instance).identify();
    const own = await readHistory(dataDir, await newestTimeline(dataDir, timeline));
    const fork = own.kind === "history" ? forkPoint(own.history, leaders) : null;
    if (fork === null || !(await this.stopBefore(instance, fork))) return;
    const aside = await setWalAside(dataDir, fork, user);
    if (aside !== null)
      this.options.logLine(`moved unreplayed WAL after ${formatPosition(fork)} to ${aside}: the leader lacks it`);
  }

  /** Stops the server and returns true, unless it has replayed WAL after `fork` or is paused. */
  private async stopBefore(instance: Instance, fork: Position): Promise<boolean> {
    const { session } = instance;
    const observe = () => retryOnRecoveryConflict(() => observeStandby(session));
    const before = await observe();
    if (before.replayPaused || before.replayLsn === null || before.replayLsn > fork.lsn) return false;
    await session.query(REPLAY_PAUSE);
    try {
      const halted = await poll(serverDeadline(instance.running.process, STALL_MS), POLL_MS, async () =>
        HALTED.includes((await observe()).startupWait ?? "") ? (await observe()).replayLsn : undefined,
      );
      if (halted == null || halted > fork.lsn) return false;
      await this.lifecycle.stop();
      return true;
    } finally {
      if (this.lifecycle.instance !== null) await session.query(REPLAY_RESUME);
    }
  }

  /** The delay is on the command line, so it cannot change while the server runs. */
  private async runningDelayMs(): Promise<number> {
    return Number((await readStartParameters(this.options.start.dataDir)).get("recovery_min_apply_delay") ?? 0);
  }
}
