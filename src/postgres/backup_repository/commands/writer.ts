/** A repository that the user's shell commands also write: `archive`, `backup` and `expire`. Each effect is checked. */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Term } from "../../../core/wal/position.js";
import { ifExists } from "../../../platform/exists.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import { repeatableForm } from "../../repeatable_archive.js";
import { ARCHIVE_POLL_MS, awaitSegments, runWatched } from "../archive_wait.js";
import type { BackupRequest, BaseBackup, LocalServer, Repository, ToolHost } from "../repository.js";
import type { BackupConfig, Commands } from "../settings.js";
import { writeIfChanged } from "../tool_files.js";
import { withVerdicts } from "../verdicts.js";
import { formatManifest, labelAt, type Manifest, manifestName } from "./manifest.js";
import { CommandReader, failure } from "./reader.js";
import { backupHistoryFiles, dataBytes, hasTablespaceLinks, readBackupSpan, readIdentity } from "./server_files.js";
import { markerName } from "./upgrade_marker.js";

export class CommandRepository extends CommandReader implements Repository {
  declare readonly config: BackupConfig;

  constructor(
    config: BackupConfig,
    commands: Commands,
    host: ToolHost,
    private readonly server: LocalServer,
  ) {
    super(config, commands, host);
  }

  /** A simple command, so that a caller can combine it with others. */
  get archiveCommand(): string {
    const archive = this.commands.archive ?? "";
    return `sh -c ${shellQuote(repeatableForm(archive) ?? archive)}`;
  }

  async configure(): Promise<void> {
    // The commands have no generated configuration.
  }

  async initialize(signal: AbortSignal): Promise<void> {
    await this.archivedNames(signal);
  }

  async upgrade(timeline: Term, signal: AbortSignal): Promise<void> {
    const { major } = await readIdentity(this.server.dataDir);
    await this.archive(markerName({ timeline, major }), `${JSON.stringify({ format: 1 })}\n`, signal);
  }

  async backup(request: BackupRequest): Promise<BaseBackup> {
    const { annotations = {}, signal, lowPriority } = request;
    const { dataDir, socketDir, port } = this.server;
    const { role, commandOptions } = await this.server.login();
    const startedAtMs = Date.now();
    const label = labelAt(startedAtMs);
    const before = await backupHistoryFiles(dataDir);
    const login = { PGHOST: socketDir, PGPORT: String(port), PGUSER: role, PGDATABASE: "postgres" };
    const env = { ...login, PGOPTIONS: commandOptions, PGDATA: dataDir, QUORATE_BACKUP_LABEL: label };
    const untilArchived = (segment: string, limit: AbortSignal) =>
      awaitSegments({ ...request, repository: this, server: this.server, signal: limit }, segment, segment);
    // pg_backup_stop writes the backup history file, and then waits for the archive without a limit.
    const watch = async (ended: AbortSignal) => {
      let archived = "";
      for (;;) {
        await sleep(ARCHIVE_POLL_MS, undefined, { signal: ended });
        // PostgreSQL may remove a listed file.
        const segment = (await ifExists(readBackupSpan(dataDir, before)))?.lastSegment ?? archived;
        if (segment !== archived) await untilArchived(segment, ended);
        archived = segment;
      }
    };
    await runWatched(signal, watch, (limit) =>
      this.run("backup", { signal: limit, env, lowPriority, onLine: () => undefined }),
    );
    const stoppedAtMs = Date.now();
    const span = await readBackupSpan(dataDir, before);
    if (span === null) throw failure("backup", "it exited with code 0, but took no base backup of the local server");
    const { start, stop, firstSegment, lastSegment } = span;
    await untilArchived(lastSegment, signal);
    const bytes = await dataBytes(dataDir, signal);
    const sizes = { databaseBytes: bytes, storedBytes: bytes };
    const backup: BaseBackup = { label, type: "full", startedAtMs, stoppedAtMs, start, stop, ...sizes, annotations };
    const hasTablespaces = await hasTablespaceLinks(dataDir);
    await this.store({ backup, firstSegment, revision: 0, hasTablespaces, ...(await readIdentity(dataDir)) }, signal);
    // The next backup must get another label.
    await sleep(Math.max(0, Math.min(1000, startedAtMs + 1000 - Date.now())));
    return backup;
  }

  async annotate(label: string, annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    const manifest = await this.manifestOf(label, signal);
    const backup = { ...manifest.backup, annotations: { ...manifest.backup.annotations, ...annotations } };
    await this.store({ ...manifest, backup, revision: manifest.revision + 1 }, signal);
  }

  async expire(signal: AbortSignal): Promise<void> {
    const { full } = this.config.retention;
    if (full === null) return;
    const all = await this.manifests(await this.archivedNames(signal), signal);
    const intact = withVerdicts(all.map(({ backup }) => backup)).flatMap(({ isDamaged }, i) => (isDamaged ? [] : [i]));
    const kept = all.slice(intact.at(-full) ?? 0);
    const [oldestFile] = kept.map(({ firstSegment }) => firstSegment).sort();
    const [oldest] = kept;
    if (oldest === undefined || oldestFile === undefined || kept.length === all.length) return;
    const env = { QUORATE_BACKUP_LABEL: oldest.backup.label, QUORATE_OLDEST_FILE: oldestFile };
    await this.run("expire", { signal, env, onLine: () => undefined });
    const left = await this.manifests(await this.archivedNames(signal), signal);
    const expired = left.find(({ firstSegment }) => firstSegment < oldestFile);
    if (expired !== undefined) throw failure("expire", `it did not remove the archived file ${manifestName(expired)}`);
    const lost = kept.find(({ backup }) => !left.some((each) => each.backup.label === backup.label));
    if (lost !== undefined) throw failure("expire", `it removed ${manifestName(lost)}, which the retention requires`);
  }

  private archive(file: string, text: string, signal: AbortSignal): Promise<void> {
    return this.inScratchDirectory(async (cwd) => {
      await writeIfChanged(join(cwd, file), text, this.host.user);
      await this.run("archive", { signal, cwd, file });
    });
  }

  /** Reading the manifest back tests `archive`, `list` and `fetch` before the backup is reported. */
  private async store(manifest: Manifest, signal: AbortSignal): Promise<void> {
    const file = manifestName(manifest);
    await this.archive(file, formatManifest(manifest), signal);
    const stored = await this.manifests(await this.archivedNames(signal), signal);
    if (!stored.some((each) => formatManifest(each) === formatManifest(manifest)))
      throw failure("archive", `it exited with code 0, but commands.list and commands.fetch do not return ${file}`);
  }
}
