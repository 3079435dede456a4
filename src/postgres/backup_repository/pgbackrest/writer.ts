/** The pgBackRest commands that change a repository. */

import { EventEmitter, on } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Failure } from "../../../core/failure.js";
import type { Term } from "../../../core/wal/position.js";
import { hasCode } from "../../../platform/errors.js";
import { ARCHIVE_POLL_MS, awaitSegments, runWatched } from "../archive_wait.js";
import { backupsOfAllVersions } from "../major_version.js";
import type { BackupRequest, BaseBackup, LocalServer, Repository, ToolHost } from "../repository.js";
import { commandText } from "../restore_command.js";
import { type BackupConfig, describeRepository } from "../settings.js";
import { type Connection, PROGRAM } from "./cli.js";
import { BackrestReader } from "./reader.js";

const TYPES = { full: "full", differential: "diff", incremental: "incr" } as const;
/** The highest value that pgBackRest accepts. Its own limit would also end a wait for an archive that is advancing. */
const ARCHIVE_TIMEOUT_S = 86_400;
/** Logged before it copies the files, for one segment, and afterwards, for all that the backup needs. */
const ARCHIVE_CHECK = /INFO: check archive for .*?([0-9A-F]{24})(?::([0-9A-F]{24}))?/;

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
    const variables = Object.entries(this.cli.environment).map(([name, value]) => `${name}=${value}`);
    const prefix = variables.length === 0 ? [] : ["env", ...variables];
    return `${commandText([...prefix, PROGRAM, ...args, "archive-push"])} %p`;
  }

  configure(): Promise<void> {
    return this.cli.configure();
  }

  async initialize(signal: AbortSignal): Promise<void> {
    await this.cli.runOnServer("stanza-create", await this.connection(), signal);
  }

  async upgrade(_timeline: Term, signal: AbortSignal): Promise<void> {
    await this.cli.runOnServer("stanza-upgrade", await this.connection(), signal);
  }

  async backup(request: BackupRequest): Promise<BaseBackup> {
    const { type, annotations = {}, signal } = request;
    const info = await this.cli.info(signal);
    const before = new Set(info?.labels);
    const notes = annotationArgs(annotations);
    // An aborted backup is not resumed: a former leader's process may still be writing to its directory.
    // A user's file may ask for a standby, with which every backup would fail, or not wait for the WAL.
    const mode = [
      `--type=${TYPES[type]}`,
      "--no-expire-auto",
      "--no-resume",
      "--reset-backup-standby",
      "--archive-check",
      `--archive-timeout=${ARCHIVE_TIMEOUT_S}`,
      ...(await this.cli.pageErrorArgs(signal)),
    ];
    const { args: serverArgs, env } = await this.connection();
    const args = [...serverArgs, ...retentionArgs(info?.key ?? 1, this.config.retention.full), ...mode, ...notes];
    await this.runBackup(args, env, request);
    const created = (await this.list(signal))?.backups.findLast(({ label }) => !before.has(label));
    if (created === undefined)
      throw new Failure(
        "backup_not_found",
        `pgbackrest backup succeeded, but ${describeRepository(this.config)} lists no new backup.`,
      );
    // Every time after this call must be a valid recovery target, although the stop time is rounded up.
    await sleep(Math.min(1000, Math.max(0, created.stoppedAtMs - Date.now())));
    return created;
  }

  private async runBackup(args: readonly string[], env: Connection["env"], request: BackupRequest): Promise<void> {
    const stallMs = await this.cli.archiveTimeoutMs();
    const log = new EventEmitter();
    /** Any further line of the log shows that the wait is over. */
    let check = new AbortController();
    const onLine = (line: string) => {
      check.abort();
      const [, first, last = first] = ARCHIVE_CHECK.exec(line) ?? [];
      if (first === undefined) return;
      check = new AbortController();
      log.emit("check", first, last, check.signal);
    };
    const watch = async (ended: AbortSignal) => {
      for await (const [first, last, isOver] of on(log, "check", { signal: ended })) {
        const signal = AbortSignal.any([ended, isOver]);
        try {
          // Most checks end sooner, and need no listing.
          await sleep(ARCHIVE_POLL_MS, undefined, { signal });
          await awaitSegments({ ...request, repository: this, server: this.server, stallMs, signal }, first, last);
        } catch (error) {
          if (!signal.aborted) throw error;
        }
      }
    };
    await runWatched(request.signal, watch, (signal) =>
      this.cli.transfer("backup", args, { ...request, signal, env, onLine }),
    );
  }

  async annotate(label: string, annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    await this.cli.run("annotate", [`--set=${label}`, ...annotationArgs(annotations)], signal);
  }

  /** `expire` cannot do this in a full repository, and recent versions keep the last such backup for resumption. */
  async removeIncomplete(signal: AbortSignal): Promise<void> {
    // Listed before the lock is checked, so that none of them belongs to a running backup.
    const directories = await this.backupDirectories(signal);
    const info = await this.cli.info(signal);
    if (info === null || info.isLocked) return;
    for (const label of directories.filter((each) => !info.labels.includes(each))) {
      const path = `backup/${this.config.stanza}/${label}`;
      const manifest = await this.cli.run("repo-ls", ["--filter=^backup\\.manifest$", path], signal);
      if (manifest.length === 0) await this.cli.run("repo-rm", ["--recurse", path], signal);
    }
  }

  async expire(signal: AbortSignal): Promise<void> {
    const info = await this.cli.info(signal);
    if (info === null)
      throw new Failure("backup_repository_missing", `could not find ${describeRepository(this.config)}.`);
    const { full } = this.config.retention;
    const fulls = backupsOfAllVersions(info.contents).filter(({ type }) => type === "full");
    const oldestKept = full === null ? undefined : fulls.filter(({ isDamaged }) => isDamaged !== true).at(-full);
    const expired = fulls.splice(0, oldestKept === undefined ? 0 : fulls.indexOf(oldestKept));
    // pgBackRest counts damaged backups too.
    const count = full && full + fulls.filter(({ isDamaged }) => isDamaged === true).length;
    const args = [...retentionArgs(info.key, count), ...(await this.cli.pageErrorArgs(signal))];
    try {
      await this.cli.run("expire", args, signal);
    } catch (error) {
      if (!hasCode(error, "backup_repository_full") || expired.length === 0) throw error;
      // It writes its catalog before it frees any space, and drops a backup without a manifest from that catalog.
      for (const path of expired.flatMap(({ label }) => [`${label}/backup.manifest`, label]))
        await this.cli.run("repo-rm", ["--recurse", `backup/${this.config.stanza}/${path}`], signal);
      await this.cli.run("expire", args, signal);
    }
    const left = expired.length === 0 ? null : await this.cli.info(signal);
    const kept = expired.find(({ label }) => left?.labels.includes(label));
    if (kept !== undefined)
      throw new Failure(
        "backup_tool_failed",
        `pgbackrest expire succeeded, but ${describeRepository(this.config)} still lists ${kept.label}.`,
      );
  }

  /** On the command line, so that a user's configuration file can be the same on every node. */
  private async connection(): Promise<Connection> {
    const { dataDir, socketDir, port } = this.server;
    const { role, toolOptions } = await this.server.login();
    const args = [
      `--pg1-path=${dataDir}`,
      `--pg1-socket-path=${socketDir}`,
      `--pg1-port=${port}`,
      `--pg1-user=${role}`,
    ];
    return { args, env: { PGOPTIONS: toolOptions } };
  }
}

function retentionArgs(key: number, full: number | null): readonly string[] {
  const count = full === null ? [] : [`--repo${key}-retention-full=${full}`, `--repo${key}-retention-full-type=count`];
  return [`--repo=${key}`, ...count];
}

function annotationArgs(annotations: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(annotations).map(([name, value]) => `--annotation=${name}=${value}`);
}
