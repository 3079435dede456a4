/** The sidecar's side of `quorate restore`, on a data node: the restored copy, its commit, and the previous data. */

import { Failure, hasPublicCode, withHint } from "../../core/failure.js";
import { previousDataDeletionOf } from "../../core/retention/facts.js";
import { isRestoreSettled } from "../../core/view/restore.js";
import type { RecoverableJson } from "../../json_output/backup.js";
import {
  type CopyRequest,
  type CopyResponse,
  RESTORED_COPY_RPC,
  type RestorePlan,
} from "../../json_output/restored_copy.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { repositoryId } from "../../postgres/backup_repository/settings.js";
import { chooseSource } from "../../postgres/backup_repository/source.js";
import type { LocalPostgresOptions, RestoreHost } from "../../postgres/local_options.js";
import { readRestores } from "../../postgres/rulesets/restore_table.js";
import type { SqlRunner } from "../../postgres/session/runner.js";
import type { Job } from "../../sidecar/node/jobs.js";
import { ledTermOf, nodeViewOf } from "../../sidecar/node/node_view.js";
import { repositoriesOf } from "../../sidecar/node/repositories.js";
import { type DataNodeContext, handleRpc, type Service } from "../../sidecar/node/service.js";
import type { BackupService } from "../backup/service.js";
import type { ReplicatedSettings } from "../settings/service.js";
import { isMasked } from "./masking_files.js";
import { RESTORE_STATE_RPC } from "./schema.js";
import { ClusterRecovery } from "./service/commit/cluster_recovery.js";
import { RestoreCommitter } from "./service/commit/committer.js";
import { CommitRequests } from "./service/commit/requests.js";
import { planFromEither } from "./service/copy/choose_repository.js";
import { currentPoint, flushArchive, type LeaderPoint } from "./service/copy/flush_archive.js";
import { type PlanOptions, planRestore, type RestoreSource } from "./service/copy/plan.js";
import { RestoredCopy } from "./service/copy/restored_copy.js";

/** @param kind the section that a plan names. */
function sourceOf({ node, environment }: DataNodeContext, kind: RestorePlan["source"]): RestoreSource {
  const {
    repository: own,
    second,
    restoreFrom,
  } = repositoriesOf(node, environment.user, environment.programs.binaries.major);
  const repository = { backup: own, "backup.second": second, restore_from: restoreFrom }[kind];
  if (repository !== undefined) return { kind, repository };
  throw new Failure("backup_not_configured", `${node.id} has no repository to restore from`, {
    hint: `add the section ${kind} to the configuration, and reload it`,
  });
}

/** The section may change before the copy is committed. */
function withSourceId({ node }: DataNodeContext, plan: RestorePlan): RestorePlan {
  if (plan.source !== "restore_from" || node.restore_from === undefined) return plan;
  return { ...plan, source_id: repositoryId(node.restore_from) };
}

interface Dependencies {
  readonly postgres: LocalPostgresOptions;
  /** Resolved on use, because the adapter is created with `committer`. */
  readonly host: () => RestoreHost;
  readonly backups: BackupService;
  readonly settings: ReplicatedSettings;
}

export class RestoreService implements Service {
  /** Fencing must not wait for the backup tool. */
  readonly stopPhase = "with_postgres";
  readonly rpcs = [
    handleRpc(RESTORED_COPY_RPC, (request) => this.execute(request).catch(refusal)),
    handleRpc(RESTORE_STATE_RPC, async ({ remove }) => {
      for (const id of remove) await this.removePrevious(id);
      return this.commits.inspect();
    }),
  ];
  readonly committer: RestoreCommitter;
  readonly commits: CommitRequests;
  private readonly copy: RestoredCopy;
  private readonly closing = new AbortController();

  constructor(
    private readonly context: DataNodeContext,
    private readonly dependencies: Dependencies,
  ) {
    const { node, environment, core, log } = context;
    const { postgres, host, backups, settings } = dependencies;
    const instance = () => host().instance();
    this.copy = new RestoredCopy({
      // A clone can bring data of another major version.
      get binaries() {
        return environment.programs.binaries;
      },
      user: environment.user,
      stateDir: environment.stateDir,
      dataDir: environment.dataDir,
      superuser: node.postgres.superuser.user,
      source: (kind) => sourceOf(context, kind),
      isMasked: isMasked(node),
      jobs: context.jobs,
      logger: log.logger,
    });
    const recovery = new ClusterRecovery(context, instance, backups, settings);
    const options = {
      ...postgres,
      node,
      restoredCopy: this.copy,
      afterPrivatePromotion: recovery.afterPrivatePromotion,
      isRestoreSettled: () => core.read(isRestoreSettled) === true,
    };
    this.committer = new RestoreCommitter(options, host);
    this.commits = new CommitRequests(core, this.committer, instance, recovery, context.jobs, this.closing.signal);
  }

  start(): void {
    this.copy.load().catch((err: unknown) => this.context.log.logger.warn({ err }, "could not load the restored copy"));
  }

  status() {
    return { restoredCopy: this.copy.status() };
  }

  stop(): Promise<void> {
    this.closing.abort(new Failure("stopping", "the sidecar is shutting down"));
    const { logger } = this.context.log;
    return this.copy.close().catch((err: unknown) => logger.warn({ err }, "could not stop the restored copy"));
  }

  private removePrevious(id: string): Promise<void> {
    const { core, jobs } = this.context;
    const facts = () => previousDataDeletionOf(core.state);
    return jobs.run(`removal of previous data ${id}`, (job) => this.committer.previous.remove(id, facts, job));
  }

  private async plan({ request, dry_run }: Extract<CopyRequest, { kind: "plan" }>, job: Job): Promise<RestorePlan> {
    const { context } = this;
    job.progress("reading the repository");
    const signal = AbortSignal.any([job.signal, this.closing.signal]);
    const flush = (session: SqlRunner) =>
      dry_run ? currentPoint(session) : flushArchive(session, signal, request.target.kind === "latest");
    const options = { request, leader: leaderOf(context, this.dependencies, flush), signal };
    const from = (kind: RestorePlan["source"]) => planRestore({ ...options, source: sourceOf(context, kind) });
    if (request.repo !== undefined) return from(request.repo === 2 ? "backup.second" : "backup");
    const { repositories, isCopy } = await chooseSource(repositoriesOf(context.node, context.environment.user), signal);
    return repositories.length > 1 ? planFromEither(repositories, options) : from(isCopy ? "restore_from" : "backup");
  }

  private async execute(request: CopyRequest): Promise<CopyResponse> {
    const { copy } = this;
    if (request.kind === "open") return { kind: "socket", socket: await copy.open() };
    if (request.kind === "plan")
      return {
        kind: "plan",
        plan: await this.context.jobs.run("planning of a restore", (job) => this.plan(request, job), { isCheck: true }),
      };
    if (request.kind === "prepare")
      await copy.prepare(withSourceId(this.context, request.plan), { dryRun: request.dry_run, cause: request.cause });
    else if (request.kind === "discard") await copy.discard(request.cause);
    else await copy.load();
    return { kind: "status", ...copy.status() };
  }
}

function refusal(error: unknown): CopyResponse {
  if (hasCode(error, "backup_repository_timeout"))
    return {
      kind: "refused",
      code: "backup_tool_failed",
      message: withHint(errorMessage(error), "run quorate backup list"),
    };
  const code = hasPublicCode(error) ? error.code : "restore_failed";
  return { kind: "refused", code, message: errorMessage(error) };
}

function leaderOf(
  { core }: DataNodeContext,
  { host, backups }: Dependencies,
  flushWith: (session: SqlRunner) => Promise<LeaderPoint>,
): PlanOptions["leader"] {
  const instance = host().instance();
  const view = core.read(ledTermOf) === null ? null : core.read(nodeViewOf);
  if (view === null || instance === null) return null;
  const flush = async () => {
    const point = await instance.withSession(flushWith);
    if (core.read(ledTermOf) === view.history.timeline) return point;
    throw new Failure("leader_changed", "the leader changed during the request", { hint: "repeat the command" });
  };
  const { backup } = backups.status();
  const rangesOf = (newest?: RecoverableJson | null) => (newest == null ? [] : [...(newest.earlier ?? []), newest]);
  return {
    history: view.history,
    systemIdentifier: view.systemIdentifier,
    ranges: rangesOf(backup?.recoverable),
    secondRanges: rangesOf(backup?.second?.recoverable),
    restores: () => instance.withSession(readRestores),
    flush,
  };
}
