/** What a sidecar manages: a PostgreSQL server, or the WAL of a witness. */

import type { PostgresConfig } from "../../config/cluster_config.js";
import type { SettingsDocument, SettingsValidation, SettingsVersion } from "../../core/messages/cluster_settings.js";
import type { FailsafeProof } from "../../core/messages/failsafe.js";
import type { PostgresPort } from "../../core/ports.js";
import type { State } from "../../core/state/state.js";
import type { Readings } from "../../core/status/readings.js";
import type { StartupInspection } from "../../postgres/local_options.js";
import type { WalDisk } from "../../postgres/monitoring/disk_space_monitor.js";
import type { LocalHistory } from "../../postgres/rulesets/leadership_recorder.js";
import type { Instance } from "../../postgres/server/instance.js";
import type { Loop } from "../event_loop/loop.js";
import type { PostgresTimes } from "../http/patroni_metrics.js";

/** What happens to PostgreSQL when its sidecar stops. */
export type ShutdownMode =
  | "fence"
  | "hand_over"
  | "detach"
  /** Like `leave`, but this process continues with a new sidecar. */
  | "reload";

export interface Sidecar {
  /**
   * Stops the sidecar. PostgreSQL is fenced immediately, fenced after a switchover, or left running for the next
   * sidecar. Only the first call has an effect.
   */
  stop(postgres: ShutdownMode): Promise<void>;
  /** Resolves with the reason if the sidecar stops by itself, after a violated invariant or a disk failure. */
  readonly failed: Promise<string>;
  /** Whether PostgreSQL would stay in service if this process exited now, without `stop`. */
  isFailsafeReady?(): boolean;
}

/** The settings of a data node. The cached version applies from the first start of PostgreSQL. */
export interface LocalSettings {
  /** The node's configuration under the current version. Null if there is none, and the file alone applies. */
  readonly effective: PostgresConfig | null;
  /** Tries the document with the local PostgreSQL, and changes nothing. Rejects if the result is inconclusive. */
  validate(document: SettingsDocument): Promise<SettingsValidation>;
  /**
   * Makes a decided version effective; null returns to the file. Every start of PostgreSQL, and every opening of client
   * access, uses it from the moment of the call. Resolves once a running server has loaded it. What the node rejects is
   * reported as a problem, and does not fail the call. After a failure, the caller must call again.
   */
  apply(version: SettingsVersion | null): Promise<void>;
}

export interface LocalNode {
  readonly port: PostgresPort;
  readonly onDisk: StartupInspection;
  /** Null on a witness. */
  readonly settings: LocalSettings | null;
  /** The running PostgreSQL server, if any. */
  instance(): Instance | null;
  /** Reads the leadership history stored on this node. Rejects if neither PostgreSQL nor a copy is available. */
  leadershipLog(): Promise<LocalHistory>;
  readonly times: { fetch(): Promise<PostgresTimes>; startedUnixSeconds(): number | null };
  readings(): Readings;
  /** The free space that the replication slots need on the disk of the WAL. Absent on a witness. */
  slotReserveBytes?(): number;
  /** Absent on a witness. */
  walDisk?(): WalDisk;
  /** Called when the address of a peer becomes known or changes. */
  onPeerAddressChanged(peer: string): void;
  /** Inspects the unmanaged server before an adopt request is handled. Never rejects. */
  inspectForAdoption(): Promise<void>;
  /** Called after the core's first step. */
  begin(loop: Loop): Promise<void>;
  /** Called after every step. Has no effect until the watchdog starts, which reads the state at that time. */
  renewFencingWatchdog(state: State): void;
  newestProof?(): FailsafeProof | null;
  /**
   * Called before the core is notified of the shutdown. @returns whether the server may keep running without a sidecar.
   */
  mayKeepRunning(mode: ShutdownMode): Promise<boolean>;
  /** Shuts the primary down cleanly while the core still holds its lease. Never rejects. */
  shutDownPrimary?(): Promise<void>;
  end(how: "fence" | "detach", cleanly: boolean): Promise<void>;
}
