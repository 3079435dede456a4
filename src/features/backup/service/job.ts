/** One backup, verification or expiration, with the results that clients poll. */

import { Job } from "../../../node/jobs.js";
import type { BackupJson, CheckJson, JobJson } from "../schema.js";

const NAMES = { backup: "backup", verify: "backup verification", expire: "backup expiration" };

export class BackupJob extends Job {
  backup: BackupJson | null = null;
  readonly checks: CheckJson[] = [];
  expired: string[] | undefined;

  constructor(
    id: string,
    readonly kind: JobJson["kind"],
    readonly node: string,
    cause: string,
  ) {
    super({ id, description: `${NAMES[kind]}: ${cause}` });
  }

  json(): JobJson {
    const { id, kind, node, state, phase, percent, backup, checks, expired, error } = this;
    const took_ms = Math.round((this.endedMs ?? performance.now()) - this.createdMs);
    return { id, kind, node, state, phase, percent, took_ms, backup, checks: [...checks], expired, error };
  }
}
