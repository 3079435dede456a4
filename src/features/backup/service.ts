/** Wires up the backups of a node. Part of the composition root (sidecar.ts). */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { lookUp } from "../../core/lookup.js";
import { ownRemoval } from "../../core/view/forks.js";
import type { NodeEnvironment } from "../../node/environment.js";
import type { Backups, LocalNode, ShutdownMode } from "../../node/local_node.js";
import { ledTermOf, nodeViewOf } from "../../node/node_view.js";
import { repositoriesOf } from "../../node/repositories.js";
import { historyFileName } from "../../postgres/data_directory/history_file.js";
import { changeStatus, filesWithStatus } from "../../postgres/server/archive_status.js";
import type { Instance } from "../../postgres/server/instance.js";
import { oneRow } from "../../postgres/session/runner.js";
import { recordPresence } from "../../repository/presence.js";
import type { Link } from "../../sidecar/postgres.js";
import type { Log } from "../../telemetry/log.js";
import type { CertificateReloader } from "../../tls/certificate_reloader.js";
import { fetchStatus } from "../../transport/admin_client.js";
import { RecoveryAnnotations } from "./annotations.js";
import { withAge } from "./decide/summary.js";
import { type BackupResponse, type BackupStatusJson, backupRequestShape, backupStatusShape } from "./schema.js";
import { reportRepositoryState } from "./service/bootstrap_hold.js";
import type { Archiving } from "./service/leadership.js";
import { NodeBackups, POLL_MS, RETRY_POLL_MS } from "./service/node_backups.js";
import { readStoredConfiguration } from "./service/print_configuration.js";
import { ScratchRestore } from "./service/test_restore.js";

const STATUS_DEADLINE_MS = 3_000;
/** A forced promotion waits for this, and the repository may have been lost with the removed nodes. */
const TIMELINES_DEADLINE_MS = 5_000;

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: NodeEnvironment;
  readonly link: Link;
  readonly log: Log;
}

/** Does nothing without the section `backup`. A witness has no tool, and repeats what the leader reports. */
export class BackupService implements Backups {
  private readonly backups: NodeBackups | null;
  private readonly ended = new AbortController();
  private fromLeader: BackupStatusJson | null = null;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly parts: Parts,
    private readonly certificates: CertificateReloader | null,
    local: Pick<LocalNode, "instance">,
  ) {
    const { config, node, environment, link, log } = parts;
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
              ruleset: () => link.loop?.state.volatile.leading?.ruleset ?? null,
              removal: () => (link.loop === null ? null : ownRemoval(link.loop.state)),
              settings: () => link.settings?.decided ?? null,
            }),
            view: () => (link.loop === null ? null : nodeViewOf(link.loop.state)),
            ledTerm: () => (link.loop === null ? null : ledTermOf(link.loop.state)),
            archiving: () => readArchiving(local.instance()),
            wakeArchiver: () => this.wakeArchiver(local.instance()),
            recordPresence: () => recordPresence(repository.config, environment),
            leaderStatus: () => this.leaderStatus(),
            restore: new ScratchRestore({
              ...environment,
              repository,
              superuser: node.postgres.superuser.user,
              binaries: () => programs.binaries,
            }),
            reportProblems: (problems) => link.problems.report("backup", problems),
            logger: log.logger,
          });
  }

  start(): void {
    const { config, node, link } = this.parts;
    this.backups?.start();
    const catalog = node.restore_from === undefined ? this.backups?.catalog : null;
    if (catalog !== undefined && link.loop !== null) void reportRepositoryState(link.loop, catalog, this.ended.signal);
    if (node.witness && config.nodes.some(({ backup }) => backup !== undefined)) void this.followLeader();
  }

  afterStep(): void {
    this.backups?.afterStep();
  }

  async stop(mode: ShutdownMode): Promise<void> {
    this.ended.abort();
    clearTimeout(this.timer);
    const closed = this.backups?.close();
    // The next sidecar must not meet this one's tools. Fencing and a switchover must not wait for them.
    if (mode === "leave" || mode === "reload") await closed;
  }

  status(): BackupStatusJson | undefined {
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

  archiveGrewAgoMs(): number | null {
    const atMs = this.backups?.catalog.archiveGrewMs ?? null;
    return atMs === null ? null : performance.now() - atMs;
  }

  async handle(json: string): Promise<string> {
    const request = backupRequestShape.parse(JSON.parse(json));
    if (request.kind === "configuration")
      return JSON.stringify(await readStoredConfiguration(this.parts, request.label, this.ended.signal));
    if (request.kind === "timelines") return JSON.stringify(await this.highestTimeline());
    const message =
      `backups are not configured on ${this.parts.node.id}. Hint: add the section backup to the configuration, and ` +
      "reload it.";
    const refusal: BackupResponse = { kind: "refused", code: "backup_not_configured", message };
    return JSON.stringify((await this.backups?.handle(request)) ?? refusal);
  }

  /** A new stanza also needs the history file that went to the previous one, or no restore could find the timeline. */
  private async wakeArchiver(instance: Instance | null): Promise<void> {
    const { link, environment } = this.parts;
    const term = link.loop === null ? null : ledTermOf(link.loop.state);
    if (term === null) return;
    const done = (await filesWithStatus(environment.dataDir, "done")).filter((name) => name === historyFileName(term));
    await changeStatus(environment.dataDir, done, "done", "ready");
    await instance?.withSession((session) => session.query("select pg_reload_conf()"));
  }

  private async highestTimeline(): Promise<BackupResponse> {
    const { repository } = repositoriesOf(this.parts.node, this.parts.environment.user);
    const listed = await repository?.timelines(AbortSignal.timeout(TIMELINES_DEADLINE_MS));
    return {
      kind: "timelines",
      highest: Math.max(Number(listed?.withHistory.at(-1) ?? 0), Number(listed?.withWal.at(-1) ?? 0)),
    };
  }

  private async followLeader(): Promise<void> {
    const status = await this.leaderStatus();
    if (status?.checked_at != null) this.fromLeader = status;
    if (this.ended.signal.aborted) return;
    this.timer = setTimeout(() => void this.followLeader(), status?.last == null ? RETRY_POLL_MS : POLL_MS).unref();
  }

  private async leaderStatus(): Promise<BackupStatusJson | null> {
    const { config, link } = this.parts;
    const volatile = link.loop?.state.volatile;
    const leader = volatile?.following == null ? null : lookUp(volatile.peers, volatile.following.leader)?.status;
    const address = leader == null ? null : link.transport?.reachedAt(leader.node);
    if (leader == null || address == null) return null;
    const reply = await fetchStatus({
      ...address,
      node: leader.node,
      dataDir: leader.facts.dataDir,
      cluster: config.cluster,
      deadlineMs: STATUS_DEADLINE_MS,
      tls: this.certificates?.current() ?? null,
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
