/** Scheduled backups, and the requests of `quorate backup`. */

import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { ownRemoval } from "../../core/view/forks.js";
import { isSwitchingOver } from "../../core/view/leadership.js";
import { fetchStatus } from "../../grpc/admin_client.js";
import {
  BACKUP_RPC,
  type BackupRequest,
  type BackupResponse,
  type BackupStatusJson,
  backupStatusShape,
  type RepositoryStatusJson,
} from "../../json_output/backup.js";
import { Periodic } from "../../platform/periodic.js";
import { abortAfter } from "../../platform/polling.js";
import { backupsOfAllVersions } from "../../postgres/backup_repository/major_version.js";
import { recordPresence } from "../../postgres/backup_repository/presence.js";
import {
  describeFailed,
  highestTimelineOf,
  ownRepositories,
  readEach,
} from "../../postgres/backup_repository/read_each.js";
import type { Repository } from "../../postgres/backup_repository/repository.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import { historyFileName } from "../../postgres/data_directory/history_file.js";
import { describeArchiverFailure } from "../../postgres/monitoring/archive_command.js";
import { changeStatus, filesWithStatus } from "../../postgres/server/archive_status.js";
import type { Instance } from "../../postgres/server/instance.js";
import { oneRow } from "../../postgres/session/runner.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { ShutdownMode } from "../../sidecar/node/local_node.js";
import { ledTermOf, nodeViewOf } from "../../sidecar/node/node_view.js";
import { repositoriesOf } from "../../sidecar/node/repositories.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import type { ReplicatedSettings } from "../settings/service.js";
import { RecoveryAnnotations } from "./annotations.js";
import { LEADER_LACKS_SECOND } from "./decide/problems.js";
import { withAge } from "./decide/summary.js";
import { BackupLock } from "./service/backup_lock.js";
import { reportRepositoryState } from "./service/bootstrap_hold.js";
import { ArchiveCatchUp } from "./service/catch_up.js";
import { type FailureFile, openFailureFile } from "./service/failures.js";
import { ensureCheckpoint } from "./service/first_checkpoint.js";
import type { Archiving } from "./service/leadership.js";
import { NodeBackups, POLL_MS, RETRY_POLL_MS } from "./service/node_backups.js";
import { readStoredConfiguration } from "./service/print_configuration.js";
import { routeRequest } from "./service/routing.js";
import { sendToStandby, testNodesOf } from "./service/standbys.js";
import { ScratchRestore } from "./service/test_restore.js";
import { ScratchUse } from "./service/verifier.js";

const STATUS_DEADLINE_MS = 3_000;
/** A forced promotion waits for this, and the repository may have been lost with the removed nodes. */
const TIMELINES_DEADLINE_MS = 5_000;

const PROBLEM_SOURCES = ["backup", "backup_second"] as const;

type Programs = NonNullable<NodeContext["environment"]["programs"]>;

interface Managed {
  readonly repository: Repository;
  readonly backups: NodeBackups;
  /** Only with two repositories. */
  catchUp?: ArchiveCatchUp;
}

/** Does nothing without the section `backup`. A witness has no tool, and repeats what the leader reports. */
export class BackupService implements Service {
  readonly rpcs = [handleRpc(BACKUP_RPC, (request) => this.execute(request))];
  private readonly managed: Managed[] = [];
  private readonly scratch = new ScratchUse();
  private readonly lock = new BackupLock();
  private leaderLacksSecond = false;
  private readonly ended = new AbortController();
  private fromLeader: BackupStatusJson | null = null;

  static async open(
    context: NodeContext,
    instance: () => Instance | null,
    settings: Pick<ReplicatedSettings, "decided">,
    slotReserveBytes: () => number,
  ): Promise<BackupService> {
    const service = new BackupService(context, instance, settings, slotReserveBytes);
    const { programs, user } = context.environment;
    if (programs !== null) {
      for (const repository of ownRepositories(repositoriesOf(context.node, user)))
        service.manage(repository, programs, await openFailureFile(context, repository.config.repo));
      service.addCatchUps(programs);
    }
    // The previous sidecar may have had the section.
    for (const source of PROBLEM_SOURCES.slice(service.managed.length)) context.problems.report(source, []);
    return service;
  }

  private constructor(
    private readonly context: NodeContext,
    private readonly instance: () => Instance | null,
    private readonly settings: Pick<ReplicatedSettings, "decided">,
    private readonly slotReserveBytes: () => number,
  ) {}

  private manage(repository: Repository, programs: Programs, failureFile: FailureFile): void {
    const { context, instance, settings } = this;
    const { config, node, environment, core } = context;
    const isSecond = repository.config.repo === 2;
    const backups = new NodeBackups({
      self: node.id,
      dataDir: environment.dataDir,
      repository,
      recovery: new RecoveryAnnotations({
        config,
        node,
        dataDir: environment.dataDir,
        ruleset: () => core.state?.volatile.leading?.ruleset ?? null,
        removal: () => core.read(ownRemoval),
        settings: () => settings.decided,
      }),
      view: () => core.read(nodeViewOf),
      ledTerm: () => core.read(ledTermOf),
      segmentBytes: async () => BigInt((await readControlData(environment.dataDir)).walSegmentBytes),
      archiving: async () => {
        await managed.catchUp?.resume();
        return readArchiving(instance());
      },
      otherBackups: () => backupsOfAllVersions(this.otherThan(managed)?.backups.catalog.known?.contents),
      ensureCheckpoint: (term, signal) => ensureCheckpoint(instance(), term, signal),
      wakeArchiver: () => this.wakeArchiver(instance()),
      lastArchiveFailure: () => lastArchiveFailure(instance()),
      recordPresence: () => recordPresence(repository.config, environment),
      leaderStatus: async () => {
        const status = await this.leaderStatus();
        this.leaderLacksSecond = status !== null && status.second === undefined;
        return isSecond ? (status?.second ?? null) : status;
      },
      leaderProblem: () =>
        this.leader()?.problems?.[isSecond ? "findLast" : "find"](({ code }) => code === "backup_failed"),
      isSwitchingOver: () => core.read(isSwitchingOver) === true,
      failureFile,
      duty: context.duties.add(isSecond ? "second_repository" : "repository"),
      restore: new ScratchRestore({
        ...environment,
        repository,
        superuser: node.postgres.superuser.user,
        binaries: () => programs.binaries,
        slotReserveBytes: this.slotReserveBytes,
      }),
      testNodes: () => core.read((state) => testNodesOf(state, node.id)) ?? [],
      send: (id, request) =>
        id === node.id ? this.execute(request) : sendToStandby(context, id, request, this.ended.signal),
      isOtherTesting: () => this.otherThan(managed)?.backups.tests?.isTesting === true,
      scratch: this.scratch,
      lock: this.lock,
      isSuspended: () => managed.catchUp?.isSuspended === true,
      moreProblems: () => [
        ...(managed.catchUp?.problems() ?? []),
        ...(isSecond && this.leaderLacksSecond ? [LEADER_LACKS_SECOND] : []),
      ],
      reportProblems: (problems) => context.problems.report(PROBLEM_SOURCES[isSecond ? 1 : 0], problems),
      jobs: context.jobs,
      logger: this.loggerOf(repository),
    });
    const managed: Managed = { repository, backups };
    this.managed.push(managed);
  }

  private addCatchUps(programs: Programs): void {
    const { environment, core } = this.context;
    const side = ({ repository, backups }: Managed) => ({ repository, catalog: backups.catalog });
    for (const managed of this.managed) {
      const other = this.otherThan(managed);
      if (other === undefined) return;
      managed.catchUp = new ArchiveCatchUp({
        ...environment,
        target: side(managed),
        source: side(other),
        major: () => programs.binaries.major,
        view: () => (core.read(ledTermOf) === null ? null : core.read(nodeViewOf)),
        logger: this.loggerOf(managed.repository),
        signal: this.ended.signal,
      });
    }
  }

  private otherThan(managed: Managed): Managed | undefined {
    return this.managed.find((each) => each !== managed);
  }

  private loggerOf({ config: { repo } }: Repository) {
    const { logger } = this.context.log;
    return repo === undefined ? logger : logger.child({ repo }, { msgPrefix: `repo${repo}: ` });
  }

  start(loop: Loop): void {
    const { config, node } = this.context;
    for (const { backups, catchUp } of this.managed) {
      backups.start();
      catchUp?.start();
    }
    const catalogs = node.restore_from === undefined ? this.managed.map(({ backups }) => backups.catalog) : null;
    if (catalogs?.length !== 0) void reportRepositoryState(loop, catalogs, this.ended.signal);
    if (node.witness && config.nodes.some(({ backup }) => backup !== undefined)) this.followLeader();
  }

  afterStep(): void {
    for (const { backups } of this.managed) backups.afterStep();
  }

  async stop(mode: ShutdownMode): Promise<void> {
    this.ended.abort();
    const closed = Promise.all(this.managed.flatMap(({ backups, catchUp }) => [backups.close(), catchUp?.close()]));
    // The next sidecar must not meet this one's tools. Fencing and a switchover must not wait for them.
    if (mode === "detach" || mode === "reload") await closed;
  }

  status() {
    return { backup: this.backupStatus() };
  }

  /** Undefined without the section `backup`. */
  private backupStatus(): BackupStatusJson | undefined {
    const { fromLeader } = this;
    const [first, second] =
      fromLeader === null
        ? this.managed.map(({ backups }) => backups.status())
        : [asWitness(fromLeader), fromLeader.second && asWitness(fromLeader.second)];
    return first && second ? { ...first, second } : first;
  }

  /** How long ago this node last found new WAL in the repository; null if never. */
  archiveGrewAgoMs(): number | null {
    const times = this.managed.flatMap(({ backups }) => backups.catalog.archiveGrewMs ?? []);
    return times.length === 0 ? null : performance.now() - Math.max(...times);
  }

  private async execute(request: BackupRequest): Promise<BackupResponse> {
    if (request.kind === "configuration")
      return readStoredConfiguration(this.context, request.label, this.ended.signal);
    if (request.kind === "timelines") return this.highestTimeline();
    const message = withHint(
      `backups are not configured on ${this.context.node.id}`,
      "add the section backup to the configuration, and reload it",
    );
    const refusal: BackupResponse = { kind: "refused", code: "backup_not_configured", message };
    return (await routeRequest(this.managed, request, this.ended.signal)) ?? refusal;
  }

  /** A new stanza also needs the history file that went to the previous one, or no restore could find the timeline. */
  private async wakeArchiver(instance: Instance | null): Promise<void> {
    const { core, environment } = this.context;
    const term = core.read(ledTermOf);
    if (term === null) return;
    const done = (await filesWithStatus(environment.dataDir, "done")).filter((name) => name === historyFileName(term));
    await changeStatus(environment.dataDir, done, "done", "ready");
    await instance?.withSession((session) => session.query("select pg_reload_conf()"));
  }

  private async highestTimeline(): Promise<BackupResponse> {
    const repositories = this.managed.map(({ repository }) => repository);
    const { read, failed } = await readEach(repositories, abortAfter(TIMELINES_DEADLINE_MS), (each, signal) =>
      each.timelines(signal),
    );
    return { kind: "timelines", highest: Number(highestTimelineOf(read)), unreadable: failed.map(describeFailed)[0] };
  }

  private followLeader(): void {
    let status: BackupStatusJson | null = null;
    const poll = async () => {
      status = await this.leaderStatus();
      if (status?.checked_at != null) this.fromLeader = status;
    };
    const pauseMs = () => (status?.last == null ? RETRY_POLL_MS : POLL_MS);
    void new Periodic(poll, { pauseMs, signal: this.ended.signal }).start().run();
  }

  private leader() {
    const volatile = this.context.core.state?.volatile;
    return volatile?.following == null ? null : lookUp(volatile.peers, volatile.following.leader)?.status;
  }

  private async leaderStatus(): Promise<BackupStatusJson | null> {
    const { config, core } = this.context;
    const leader = this.leader();
    const address = leader == null ? null : core.transport.reachedAt(leader.node);
    if (leader == null || address == null) return null;
    const reply = await fetchStatus({
      ...address,
      node: leader.node,
      dataDir: leader.facts.dataDir,
      cluster: config.cluster,
      deadlineMs: STATUS_DEADLINE_MS,
      tls: this.context.certificates?.current() ?? null,
      signal: this.ended.signal,
    });
    return reply.ok ? backupIn(reply.json) : null;
  }
}

function asWitness(leader: RepositoryStatusJson): RepositoryStatusJson {
  const { last, last_full, last_verified: verified } = leader;
  const aged = {
    last: last && withAge(last, Date.now()),
    last_full: last_full && withAge(last_full, Date.now()),
    last_verified: verified && { ...verified, age_ms: Math.max(0, Date.now() - Date.parse(verified.at)) },
  };
  return { ...leader, ...aged, repository_up: null, failing: false, verification_failed: false, running: null };
}

/** Null if the leader has no `backup`. */
function backupIn(statusJson: string): BackupStatusJson | null {
  try {
    return backupStatusShape.parse((JSON.parse(statusJson) as { readonly backup?: unknown }).backup);
  } catch {
    return null;
  }
}

async function lastArchiveFailure(instance: Instance | null): Promise<string | null> {
  if (instance === null) throw new Error("PostgreSQL is not running");
  return describeArchiverFailure(instance.background, instance.start.dataDir, instance.running.logFile);
}

/** In its own session, so that the sidecar's operations never wait for it. */
async function readArchiving(instance: Instance | null): Promise<Archiving> {
  if (instance === null) return "starting";
  const { mode, command } = await instance.withSession((session) =>
    oneRow<{ mode: string; command: string }>(
      session,
      "select current_setting('archive_mode') as mode, current_setting('archive_command') as command",
    ),
  );
  return mode === "off" ? "off" : command === "" ? "starting" : "on";
}
