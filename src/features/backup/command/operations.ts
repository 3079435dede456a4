/** `quorate backup now`, `expire`, `list` and `verify`. A sidecar runs the job, so the command may exit at any time. */

import { randomUUID } from "node:crypto";
import { type AdminContext, type Cluster, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { NO_RESPONSE } from "../../../admin_client/sidecars/json_request.js";
import { requestOrigin } from "../../../admin_client/sidecars/requests.js";
import { followJob } from "../../../admin_client/waiting.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import type { BackupJson, BackupListJson, JobJson } from "../../../json_output/backup.js";
import { findCandidates, firstAccepting, sendBackupRequest } from "../client.js";
import { resultsOf, type TestResult } from "../decide/verification.js";

const POLL_MS = 500;
/** How long the sidecar that runs the job may be unreachable. */
const SILENCE_MS = 30_000;
/** Progress is printed in steps of this many percent. */
const PROGRESS_STEP = 5;
const SUBJECTS = {
  backup: "backup",
  verify: "verification",
  verdict: "annotation",
  tested: "annotation",
  expire: "expiration",
} as const;

export interface StartedJob {
  readonly node: NodeConfig;
  readonly job: JobJson;
}

/** @param only the node to ask; by default the leader, whose history is the most current. */
export async function listBackups(cluster: Cluster, only: NodeConfig | null): Promise<BackupListJson> {
  const { leader, others } = only === null ? await findCandidates(cluster) : { leader: only, others: [] };
  return firstAccepting(
    leader === null ? others : [leader, ...others],
    async (node) => (await sendBackupRequest(cluster, node, { kind: "list" }, "list")).list,
  );
}

/** @param label null for the newest configuration. */
export async function fetchStoredConfiguration(cluster: Cluster, label: string | null) {
  const { leader, others } = await findCandidates(cluster);
  const request = { kind: "configuration", label } as const;
  return firstAccepting(
    leader === null ? others : [leader, ...others],
    async (node) => (await sendBackupRequest(cluster, node, request, "configuration")).stored,
  );
}

type LeaderJob =
  | { readonly kind: "backup"; readonly type: BackupJson["type"]; readonly new_repository?: boolean | undefined }
  | TestResult
  | { readonly kind: "expire" };

export async function startOnLeader(context: AdminContext, cluster: Cluster, job: LeaderJob & Pick<JobJson, "repo">) {
  const { leader } = await findCandidates(cluster);
  if (leader === null)
    throw new CommandFailed(
      EXIT.refused,
      "no_leader",
      `could not start the ${SUBJECTS[job.kind]}: no established leader responded`,
      { hint: "run quorate status" },
    );
  const request = { ...job, id: randomUUID(), cause: requestOrigin(context) };
  return { node: leader, job: (await sendBackupRequest(cluster, leader, request, "job")).job };
}

/** @param only the node to restore on; by default a follower, which spares the primary's disk and CPU. */
export async function startVerification(
  context: AdminContext,
  cluster: Cluster,
  only: NodeConfig | null,
  label: string | null,
  repo?: JobJson["repo"],
): Promise<StartedJob> {
  const { leader, others } = only === null ? await findCandidates(cluster) : { leader: null, others: [only] };
  const request = { kind: "verify", id: randomUUID(), label, repo, cause: requestOrigin(context) } as const;
  return firstAccepting(leader === null ? others : [...others, leader], async (node) => ({
    node,
    job: (await sendBackupRequest(cluster, node, request, "job")).job,
  }));
}

/** Prints the progress, and returns the job when it has ended, or its last state when the signal aborts. */
export async function awaitJob(
  context: AdminContext,
  cluster: Cluster,
  started: StartedJob,
  signal: AbortSignal,
): Promise<JobJson> {
  const { id, kind } = started.job;
  return followJob(context, started.job, signal, {
    fetch: async () => (await sendBackupRequest(cluster, started.node, { kind: "poll", id }, "job")).job,
    progress: (job) => (job.state === "queued" || job.state === "running" ? { line: formatProgress(job) } : null),
    intervalMs: POLL_MS,
    isTransient: ({ code }) => code === NO_RESPONSE,
    silenceMs: SILENCE_MS,
  }).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    const hint = kind === "backup" ? "run quorate backup list to see whether it completed" : "run it again";
    throw new CommandFailed(
      EXIT.failed,
      "outcome_unknown",
      `the outcome of the ${SUBJECTS[kind]} is unknown: ${error.message}`,
      { hint },
    );
  });
}

/** Lets the leader, which alone changes the repository, store the result of a verification. */
export async function recordVerdict(
  context: AdminContext,
  cluster: Cluster,
  job: JobJson,
  signal: AbortSignal,
): Promise<void> {
  for (const result of resultsOf(job)) {
    const isVerdict = result.kind === "verdict";
    const failure = await startOnLeader(context, cluster, { ...result, repo: job.repo })
      // Only a verdict is worth waiting for a running backup.
      .then(async (started) =>
        isVerdict || started.job.state !== "queued" ? (await awaitJob(context, cluster, started, signal)).error : null,
      )
      .catch((cause: unknown) => (cause instanceof CommandFailed ? cause : Promise.reject(cause)));
    if (failure !== null)
      return writeLines(
        context.stderr,
        `warning: could not record the ${isVerdict ? "result" : "time of the test"} in the repository: ${failure.message}`,
      );
  }
}

function formatProgress({ node, phase, percent }: JobJson): string {
  return `${node}: ${phase}${percent === null ? "" : `, ${percent - (percent % PROGRESS_STEP)} %`}`;
}
