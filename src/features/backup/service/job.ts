/** One backup, verification or expiration, with the results that clients poll. */

import type { BackupJson, CheckJson, JobJson } from "../../../json_output/backup.js";
import { Job } from "../../../sidecar/node/jobs.js";
import { withRepoOption } from "../decide/problems.js";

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
    readonly repo?: JobJson["repo"],
  ) {
    super({ id, description: `${NAMES[kind]}${repo === undefined ? "" : ` (repo${repo})`}: ${cause}` });
  }

  json(): JobJson {
    const { id, kind, node, repo, state, phase, percent, backup, checks, expired, error } = this;
    const took_ms = Math.round((this.endedMs ?? performance.now()) - this.createdMs);
    const hinted = error && { ...error, message: withRepoOption(error.message, repo) };
    return {
      id,
      kind,
      node,
      repo,
      state,
      phase,
      percent,
      took_ms,
      backup,
      checks: [...checks],
      expired,
      error: hinted,
    };
  }
}
