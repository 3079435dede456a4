/** What a sidecar manages: a PostgreSQL server, or the WAL of a witness. Part of the composition root (sidecar.ts). */

import type { LeadershipLog } from "../core/status/leaderships.js";
import type { BackupStatusJson } from "../features/backup/schema.js";
import type { LocalSettings } from "../features/settings/local_settings.js";
import type { PostgresTimes } from "../http/patroni_metrics.js";
import type { StartupInspection } from "../postgres/local_options.js";
import type { Instance } from "../postgres/server/instance.js";
import type { Loop } from "../runtime/loop.js";
import type { PostgresPort } from "../runtime/ports.js";

/** What happens to PostgreSQL when its sidecar stops. */
export type ShutdownMode =
  | "fence"
  | "hand_over"
  | "leave"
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
}

/** Scheduled backups, and the requests of `quorate backup`. */
export interface Backups {
  start(): void;
  afterStep(): void;
  /** The first step of a shutdown. Never rejects. */
  stop(mode: ShutdownMode): Promise<void>;
  /** Undefined without the section `backup`. */
  status(): BackupStatusJson | undefined;
  /** How long ago this node last found new WAL in the repository; null if never. */
  archiveGrewAgoMs(): number | null;
  /** Rejects if the request is malformed. */
  handle(json: string): Promise<string>;
}

export interface LocalNode {
  readonly port: PostgresPort;
  readonly onDisk: StartupInspection;
  /** Null on a witness. */
  readonly settings: LocalSettings | null;
  /** The running PostgreSQL server, if any. */
  instance(): Instance | null;
  /** Reads the leadership history stored on this node. Rejects if PostgreSQL is unavailable. */
  leadershipLog(): Promise<LeadershipLog>;
  readonly times: { fetch(): Promise<PostgresTimes>; startedUnixSeconds(): number | null };
  /** Called when the address of a peer becomes known or changes. */
  onPeerAddressChanged(peer: string): void;
  /** Inspects the unmanaged server before an adopt request is handled. Never rejects. */
  inspectForAdoption(): Promise<void>;
  /** Called after the core's first step. */
  begin(loop: Loop): Promise<void>;
  /**
   * Called before the core is notified of the shutdown. @returns whether the server may keep running without a sidecar.
   */
  mayKeepRunning(mode: ShutdownMode): Promise<boolean>;
  end(how: "fence" | "leave", cleanly: boolean): Promise<void>;
}
