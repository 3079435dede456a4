/** The pgBackRest commands that change a repository. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type BackupRequest,
  type BaseBackup,
  type LocalServer,
  type Repository,
  RepositoryError,
  type ToolHost,
} from "../repository.js";
import { commandText } from "../restore_command.js";
import { type BackupConfig, describeRepository } from "../settings.js";
import { PROGRAM } from "./cli.js";
import { BackrestReader } from "./reader.js";

const TYPES = { full: "full", differential: "diff", incremental: "incr" } as const;

export class BackrestRepository extends BackrestReader implements Repository {
  declare readonly config: BackupConfig;

  constructor(
    config: BackupConfig,
    host: ToolHost,
    private readonly server: LocalServer,
  ) {
    super(config, host);
  }

  get archiveCommand(): string {
    // Above this limit, pgBackRest discards the whole queue and reports success. A new leader queues all its WAL again.
    const unlimited = this.config.repository.kind === "config_file" ? ["--reset-archive-push-queue-max"] : [];
    const args = [...this.cli.commonArgs, `--pg1-path=${this.server.dataDir}`, ...unlimited];
    return `${commandText([PROGRAM, ...args, "archive-push"])} %p`;
  }

  configure(): Promise<void> {
    return this.cli.configure();
  }

  async initialize(signal: AbortSignal): Promise<void> {
    await this.cli.run("stanza-create", this.serverArgs, signal);
  }

  async backup(request: BackupRequest): Promise<BaseBackup> {
    const { type, annotations = {}, signal } = request;
    const before = new Set((await this.list(signal))?.backups.map(({ label }) => label));
    const notes = annotationArgs(annotations);
    // An aborted backup is not resumed: a former leader's process may still be writing to its directory.
    // A user's file may ask for a standby, with which every backup would fail.
    const mode = [`--type=${TYPES[type]}`, "--no-expire-auto", "--no-resume", "--reset-backup-standby"];
    const args = [...this.serverArgs, ...this.retentionArgs, ...mode, ...notes];
    await this.cli.transfer("backup", args, request);
    const created = (await this.list(signal))?.backups.findLast(({ label }) => !before.has(label));
    if (created === undefined)
      throw new RepositoryError(
        "backup_not_found",
        `pgbackrest backup succeeded, but ${describeRepository(this.config)} lists no new backup.`,
      );
    // Every time after this call must be a valid recovery target, although the stop time is rounded up.
    await sleep(Math.min(1000, Math.max(0, created.stoppedAtMs - Date.now())));
    return created;
  }

  async annotate(label: string, annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    await this.cli.run("annotate", [`--set=${label}`, ...annotationArgs(annotations)], signal);
  }

  async expire(signal: AbortSignal): Promise<void> {
    await this.cli.run("expire", this.retentionArgs, signal);
  }

  /** On the command line, so that a user's configuration file can be the same on every node. */
  private get serverArgs(): readonly string[] {
    const { dataDir, socketDir, port, superuser } = this.server;
    return [`--pg1-path=${dataDir}`, `--pg1-socket-path=${socketDir}`, `--pg1-port=${port}`, `--pg1-user=${superuser}`];
  }

  private get retentionArgs(): readonly string[] {
    const { full } = this.config.retention;
    return full === null ? [] : [`--repo1-retention-full=${full}`, "--repo1-retention-full-type=count"];
  }
}

function annotationArgs(annotations: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(annotations).map(([name, value]) => `--annotation=${name}=${value}`);
}
