/** Scheduled backups, and the requests of `quorate backup`. */

import { lookUp } from "../../core/lookup.js";
import { ownRemoval } from "../../core/view/forks.js";
import { isSwitchingOver } from "../../core/view/leadership.js";
import type { ShutdownMode } from "../../node/local_node.js";
import { ledTermOf, nodeViewOf } from "../../node/node_view.js";
import { repositoriesOf } from "../../node/repositories.js";
import { handleRpc, type NodeContext, type Service } from "../../node/service.js";
import { Periodic } from "../../platform/periodic.js";
import { abortAfter } from "../../platform/polling.js";
import { historyFileName } from "../../postgres/data_directory/history_file.js";
import { changeStatus, filesWithStatus } from "../../postgres/server/archive_status.js";
import type { Instance } from "../../postgres/server/instance.js";
import { oneRow } from "../../postgres/session/runner.js";
import { recordPresence } from "../../repository/presence.js";
import type { Loop } from "../../runtime/loop.js";
import { fetchStatus } from "../../transport/admin_client.js";
import type { ReplicatedSettings } from "../settings/service.js";
import { RecoveryAnnotations } from "./annotations.js";
import { withAge } from "./decide/summary.js";
import {
  BACKUP_RPC,
  type BackupRequest,
  type BackupResponse,
  type BackupStatusJson,
  backupStatusShape,
} from "./schema.js";
import { reportRepositoryState } from "./service/bootstrap_hold.js";
import { type FailureFile, openFailureFile } from "./service/failures.js";
import type { Archiving } from "./service/leadership.js";
import { NodeBackups, POLL_MS, RETRY_POLL_MS } from "./service/node_backups.js";
import { readStoredConfiguration } from "./service/print_configuration.js";
import { ScratchRestore } from "./service/test_restore.js";

const STATUS_DEADLINE_MS = 3_000;
/** A forced promotion waits for this, and the repository may have been lost with the removed nodes. */
const TIMELINES_DEADLINE_MS = 5_000;

/** Does nothing without the section `backup`. A witness has no tool, and repeats what the leader reports. */
export class BackupService implements Service {
  readonly rpcs = [handleRpc(BACKUP_RPC, (request) => this.execute(request))];
  private readonly backups: NodeBackups | null;
  private readonly ended = new AbortController();
  private fromLeader: BackupStatusJson | null = null;

  static async open(
    context: NodeContext,
    instance: () => Instance | null,
    settings: Pick<ReplicatedSettings, "decided">,
  ): Promise<BackupService> {
    return new BackupService(context, instance, settings, await openFailureFile(context));
  }

  private constructor(
    private readonly context: NodeContext,
    instance: () => Instance | null,
    settings: Pick<ReplicatedSettings, "decided">,
    failureFile: FailureFile,
  ) {
    const { config, node, environment, core, log } = context;
    const { repository } = repositoriesOf(node, environment.user);
    const { programs } = environment;
    this.backups =
      repository === undefined || programs === null
        ? null
        : new NodeBackups({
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
            archiving: () => readArchiving(instance()),
            wakeArchiver: () => this.wakeArchiver(instance()),
            recordPresence: () => recordPresence(repository.config, environment),
            leaderStatus: () => this.leaderStatus(),
            leaderProblem: () => this.leader()?.problems?.find(({ code }) => code === "backup_failed"),
            isSwitchingOver: () => core.read(isSwitchingOver) === true,
            failureFile,
            duty: context.duties.add("repository"),
            restore: new ScratchRestore({
              ...environment,
              repository,
              superuser: node.postgres.superuser.user,
              binaries: () => programs.binaries,
            }),
            reportProblems: (problems) => context.problems.report("backup", problems),
            jobs: context.jobs,
            logger: log.logger,
          });
    // The previous sidecar may have had the section.
    if (this.backups === null) context.problems.report("backup", []);
  }

  start(loop: Loop): void {
    const { config, node } = this.context;
    this.backups?.start();
    const catalog = node.restore_from === undefined ? this.backups?.catalog : null;
    if (catalog !== undefined) void reportRepositoryState(loop, catalog, this.ended.signal);
    if (node.witness && config.nodes.some(({ backup }) => backup !== undefined)) this.followLeader();
  }

  afterStep(): void {
    this.backups?.afterStep();
  }

  async stop(mode: ShutdownMode): Promise<void> {
    this.ended.abort();
    const closed = this.backups?.close();
    // The next sidecar must not meet this one's tools. Fencing and a switchover must not wait for them.
    if (mode === "detach" || mode === "reload") await closed;
  }

  status() {
    return { backup: this.backupStatus() };
  }

  /** Undefined without the section `backup`. */
  private backupStatus(): BackupStatusJson | undefined {
    if (this.fromLeader === null) return this.backups?.status();
    const { last, last_full } = this.fromLeader;
    const aged = { last: last && withAge(last, Date.now()), last_full: last_full && withAge(last_full, Date.now()) };
    return {
      ...this.fromLeader,
      ...aged,
      repository_up: null,
      failing: false,
      verification_failed: false,
      running: null,
    };
  }

  /** How long ago this node last found new WAL in the repository; null if never. */
  archiveGrewAgoMs(): number | null {
    const atMs = this.backups?.catalog.archiveGrewMs ?? null;
    return atMs === null ? null : performance.now() - atMs;
  }

  private async execute(request: BackupRequest): Promise<BackupResponse> {
    if (request.kind === "configuration")
      return readStoredConfiguration(this.context, request.label, this.ended.signal);
    if (request.kind === "timelines") return this.highestTimeline();
    const message =
      `backups are not configured on ${this.context.node.id}. Hint: add the section backup to the configuration, and ` +
      "reload it.";
    const refusal: BackupResponse = { kind: "refused", code: "backup_not_configured", message };
    return (await this.backups?.handle(request)) ?? refusal;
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
    const { repository } = repositoriesOf(this.context.node, this.context.environment.user);
    const listed = await repository?.timelines(abortAfter(TIMELINES_DEADLINE_MS));
    return {
      kind: "timelines",
      highest: Math.max(Number(listed?.withHistory.at(-1) ?? 0), Number(listed?.withWal.at(-1) ?? 0)),
    };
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

/** Null if the leader runs an older version or has no `backup`. */
function backupIn(statusJson: string): BackupStatusJson | null {
  try {
    return backupStatusShape.parse((JSON.parse(statusJson) as { readonly backup?: unknown }).backup);
  } catch {
    return null;
  }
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
