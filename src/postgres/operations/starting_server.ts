/** A start of PostgreSQL that continues in the background, and how far its WAL replay has come. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type Lsn, maxLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { exists } from "../../platform/exists.js";
import { isSleeping } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import { readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { checkpointDamage, recoveryRangeDamage } from "../data_directory/wal_damage.js";
import { findRecoveryEnd, WalFiles } from "../data_directory/wal_end.js";
import { type Instance, STOP_DEADLINE_MS } from "../server/instance.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { findStartupProcess } from "../server/startup_process.js";
import type { LocalConnector, LockedOut } from "../session/local_connector.js";
import { shutDownPostmaster } from "./primary_restart.js";

const POLL_MS = 100;
/** Hot standby normally begins within this many polls after replay has reached the last segment. */
const POLLS_AT_END = 20;
/** For a server that was blocked before. It searches for new WAL every 100 ms. */
const POLLS_AT_NEW_END = 3;
/** A start that lasts this much longer than hot standby took to begin is waiting for a replayed lock. */
const POLLS_READY = 10;

export interface WalOnDisk {
  readonly position: Position;
  readonly files: WalFiles;
}

/** `not_ready`: it listens, but answers SQLSTATE 57P03 until it is promoted. */
export type Listening = "yes" | "no" | "not_ready";

export class StartingServer {
  /** Rejects with `LockedOut` only after a promotion. The primary has then been shut down cleanly. */
  readonly instance: Promise<Instance>;
  /** Never rejects. */
  readonly settled: Promise<void>;
  isSettled = false;
  /** The postmaster of the current attempt. */
  pid: number | null = null;
  isPromoted = false;
  isBeingStopped = false;
  /** Whether the startup process has shown a segment in its title. */
  showsProgress = false;
  /** Set while PostgreSQL accepts connections, but none of a superuser of the sidecar. */
  lockout: { readonly error: LockedOut; readonly connector: LocalConnector } | null = null;
  private readonly attempts = new AbortController();
  private readyPolls = 0;
  private wasBlocked = false;
  private replayed: Lsn = 0n;

  constructor(
    private readonly dataDir: string,
    readonly listening: Listening,
    start: (overrides: Partial<SafeStartOptions>) => Promise<Instance>,
  ) {
    const onSpawned = (pid: number) => {
      this.pid = pid;
    };
    const settle = () => {
      this.isSettled = true;
      this.lockout = null;
    };
    this.instance = start({
      withoutListener: listening === "no",
      withoutHotStandby: listening === "not_ready",
      fenced: this.attempts.signal,
      onSpawned,
      isBeingStopped: () => this.isBeingStopped,
      awaitsLocks: true,
      whileLockedOut: (error, connector) => this.onLockedOut(error, connector),
    });
    this.settled = this.instance.then(settle, settle);
  }

  private async onLockedOut(error: LockedOut, connector: LocalConnector): Promise<void> {
    this.lockout = { error, connector };
    const postmaster = knownPostmaster(this.dataDir);
    if (!this.isPromoted || postmaster === undefined) return;
    if ((await readControlData(this.dataDir)).state !== "in production") return;
    await shutDownPostmaster(postmaster, this.dataDir, STOP_DEADLINE_MS);
    throw error;
  }

  /** A running attempt continues. Another one would normalize the WAL files while they are in use. */
  preventRetries(): void {
    this.attempts.abort(new Error("the start of PostgreSQL was cancelled"));
  }

  /** @returns whether the start is still in progress. */
  async outlasts(ms: number): Promise<boolean> {
    await Promise.race([this.settled, delay(ms, undefined, { ref: false })]);
    return !this.isSettled;
  }

  /** The approximate position of replay. */
  async replayLsn(): Promise<Lsn> {
    const { redoLsn, walSegmentBytes } = await readControlData(this.dataDir);
    const size = BigInt(walSegmentBytes);
    const startup = await this.startupProcess(size);
    this.replayed = maxLsn(maxLsn(this.replayed, redoLsn), (startup?.segment?.number ?? 0n) * size);
    return this.replayed;
  }

  /** Returns null unless the files show that PostgreSQL can become consistent with this WAL. */
  async readWal(): Promise<WalOnDisk | null> {
    const { dataDir } = this;
    // PostgreSQL has not yet copied the label's checkpoint to pg_control.
    if (this.pid === null || (await exists(join(dataDir, "backup_label")))) return null;
    return readWalOnDisk(dataDir);
  }

  /**
   * Waits until PostgreSQL has read all of this WAL, and still accepts no SQL. A promotion then ends recovery exactly at
   * its position. Returns false if the start settles or the wait is cancelled first.
   */
  async untilBlocked(wal: WalOnDisk, isCancelled: () => boolean): Promise<boolean> {
    for (let polls = 0; polls < (this.wasBlocked ? POLLS_AT_NEW_END : POLLS_AT_END);) {
      if (!(await this.outlasts(POLL_MS)) || isCancelled()) return false;
      const isReady = (await readPostmasterPid(this.dataDir))?.status === "ready";
      this.readyPolls = isReady ? this.readyPolls + 1 : 0;
      const isOpeningSessions = isReady && this.readyPolls < POLLS_READY;
      polls = !isOpeningSessions && (await this.seemsAtEnd(wal)) ? polls + 1 : Math.max(0, polls - 4);
    }
    this.wasBlocked = this.showsProgress;
    if (this.showsProgress) return true;
    // An idle startup process may also have stopped at a damaged record.
    const { redoLsn } = await readControlData(this.dataDir);
    const { files, position } = wal;
    return (await files.walk(redoLsn, (position.lsn - 1n) / files.segmentBytes)) === position.lsn;
  }

  /** PostgreSQL opens a segment only after it has verified all earlier records, and `readWal` has verified the rest. */
  private async seemsAtEnd({ files, position }: WalOnDisk): Promise<boolean> {
    const startup = await this.startupProcess(files.segmentBytes);
    if (startup === null) return false;
    const { segment } = startup;
    if (segment === null) return !this.showsProgress && isSleeping(startup.pid);
    return segment.timeline >= position.timeline && segment.number >= (position.lsn - 1n) / files.segmentBytes;
  }

  private async startupProcess(segmentBytes: bigint) {
    const startup = this.pid === null ? null : await findStartupProcess(this.pid, segmentBytes);
    this.showsProgress ||= startup?.segment != null;
    return startup;
  }
}

/** Returns null unless the WAL reaches the point at which PostgreSQL becomes consistent. */
export async function readWalOnDisk(dataDir: string, flushedLsn?: Lsn): Promise<WalOnDisk | null> {
  if (((await checkpointDamage(dataDir)) ?? (await recoveryRangeDamage(dataDir))) !== null) return null;
  const position = await findRecoveryEnd(dataDir, flushedLsn);
  const files = position === null ? null : await WalFiles.of(dataDir, position);
  return position === null || files === null ? null : { position, files };
}

/** Whether about this much WAL follows the redo point. A start reports an unreadable file. */
export async function mustReplay(dataDir: string, bytes: bigint): Promise<boolean> {
  try {
    const { redoLsn, checkpointTimeline } = await readControlData(dataDir);
    const files = await WalFiles.of(dataDir, { timeline: checkpointTimeline, lsn: redoLsn });
    const end = redoLsn + bytes;
    return files !== null && (await files.header(end - (end % files.segmentBytes) + files.segmentBytes)) !== null;
  } catch {
    return false;
  }
}
