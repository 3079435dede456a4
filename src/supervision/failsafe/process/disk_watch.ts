/**
 * Probes the data disk of a primary in place of its sidecar. It only notifies the followers, because they know whether
 * a failover is possible and would help: design/detection.md#hung-disks
 */

import { setHungDiskNotice } from "../../../postgres/monitoring/hung_disk_notice.js";
import type { SqlRunner } from "../../../postgres/session/runner.js";
import type { Log } from "./log.js";

export interface DiskWatchOptions {
  readonly isNeeded: () => boolean;
  /** @returns why the disk is unusable, or null. */
  readonly probe: () => Promise<string | null>;
  readonly session: () => SqlRunner | null;
  readonly log: Log;
}

export class DiskWatch {
  /** The session that has the notice. A new one has none. */
  private notified: SqlRunner | null = null;

  constructor(private readonly options: DiskWatchOptions) {}

  async check(): Promise<void> {
    const { isNeeded, probe, log } = this.options;
    const fault = isNeeded() ? await probe() : null;
    const session = this.options.session();
    if (session === null || (fault !== null) === (this.notified === session)) return;
    await setHungDiskNotice(session, fault !== null);
    this.notified = fault === null ? null : session;
    if (fault !== null)
      log("warn", `could not use the data directory: ${fault}. The followers may elect another leader`);
  }
}
