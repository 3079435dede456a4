/** The backups before and after an upgrade. The leader upgrades the stanza and takes the new backup by itself. */
import { type AdminContext, type Cluster, stderrLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { fetchAllStatuses } from "../../../admin_client/sidecars/status_query.js";
import { abortableSleep, progressPrinter } from "../../../admin_client/waiting.js";
import { decodeMessage } from "../../../core/hints.js";
import type { RepositoryStatusJson } from "../../../json_output/backup.js";
import { deadlineAfter } from "../../../platform/polling.js";

const RECENT_MS = 24 * 3_600_000;
const POLL_MS = 1_000;
const REPEAT_MS = 30_000;
/** How long the leader may take to begin a backup. */
const IDLE_MS = 120_000;

/** The leader's view of each repository. Null without a leader. */
async function fetchRepositories({ config, tls }: Cluster): Promise<readonly RepositoryStatusJson[] | null> {
  const responses = await fetchAllStatuses(config, tls);
  const status = responses.find(({ id, status }) => status?.established && status.leader === id)?.status;
  return status == null ? null : [status.backup, status.backup?.second].filter((each) => each != null);
}

export async function hasRecentBackup(cluster: Cluster): Promise<boolean> {
  return ((await fetchRepositories(cluster)) ?? []).some(
    ({ last, failing, verification_failed, repository_up }) =>
      last !== null && last.age_ms < RECENT_MS && repository_up === true && !failing && !verification_failed,
  );
}

/** Waits until a repository has a backup from after this term. Returns its label, or null if there is no repository. */
export async function awaitFirstBackup(context: AdminContext, cluster: Cluster, term: number, signal: AbortSignal) {
  const print = progressPrinter(stderrLines(context), REPEAT_MS);
  let failure: string | undefined;
  for (let idle = deadlineAfter(IDLE_MS); !idle.hasPassed() && !signal.aborted; await abortableSleep(POLL_MS, signal)) {
    const repositories = await fetchRepositories(cluster);
    if (repositories?.length === 0) return null;
    const taken = repositories?.find(({ last }) => last !== null && last.timeline > term)?.last;
    if (taken != null) return taken.label;
    failure = repositories?.find((each) => each.last_failure !== undefined)?.last_failure?.message;
    // A backup that has failed before may be retried forever.
    const running = repositories?.find((each) => each.last_failure === undefined && each.running !== null)?.running;
    if (running != null) idle = deadlineAfter(IDLE_MS);
    print(`taking a full backup${running?.percent == null ? "" : `, ${running.percent}%`}`, "backup");
  }
  const detail = failure === undefined ? "" : `: ${decodeMessage(failure).reason}`;
  throw new CommandFailed(
    signal.aborted ? EXIT.interrupted : EXIT.failed,
    signal.aborted ? "interrupted" : "backup_failed",
    `the cluster is upgraded, but has no backup of the new version yet${detail}`,
    { hint: "check quorate status" },
  );
}
