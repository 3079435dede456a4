/** The pgBackRest commands that only read a repository. */

import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { Failure } from "../../../core/failure.js";
import type { Term } from "../../../core/wal/position.js";
import { exists } from "../../../platform/exists.js";
import type {
  ArchivedTimelines,
  FetchCommand,
  ReadOnlyRepository,
  RepositoryContents,
  RestoreRequest,
  Tablespace,
  ToolHost,
} from "../repository.js";
import { commandText } from "../restore_command.js";
import { describeRepository, type RepositoryConfig } from "../settings.js";
import { makeEmptyDirectory } from "../tool_files.js";
import { BackrestCli, metadataHint, PROGRAM } from "./cli.js";

/** A user's file could otherwise restore only some databases, write through the original links, or turn archiving off. */
const PLAIN_RESTORE = [
  // Since 2.55, pgBackRest otherwise requires the backup to be in the history of the highest archived timeline.
  "--type=standby",
  "--target-timeline=current",
  "--no-delta",
  "--no-link-all",
  "--reset-archive-mode",
  ...["link-map", "db-include", "db-exclude", "recovery-option", "tablespace-map-all"].map((name) => `--reset-${name}`),
];

/** The checksum and the compression type. A push that fails leaves a file with the further suffix `.pgbackrest.tmp`. */
const SEGMENT_SUFFIX = "-[0-9a-f]{40}(\\.[a-z0-9]+)?$";
const SEGMENT = new RegExp(`^[0-9A-F]{24}(?=${SEGMENT_SUFFIX})`);
const LABEL = /^\d{8}-\d{6}F(_\d{8}-\d{6}[DI])?$/;
/** Each directory takes a process. Beyond this number, one recursive listing is used. */
const DIRECTORIES_MAX = 64;

export class BackrestReader implements ReadOnlyRepository {
  protected readonly cli: BackrestCli;

  constructor(
    readonly config: RepositoryConfig,
    private readonly host: ToolHost,
  ) {
    this.cli = new BackrestCli(config, host);
  }

  async list(signal: AbortSignal): Promise<RepositoryContents | null> {
    const info = await this.cli.info(signal);
    if (info !== null) return info.contents;
    const { repository, stanza } = this.config;
    // pgBackRest would create the directory on the local disk.
    if (repository.kind === "path" && !("repo1-host" in this.config.options) && !(await exists(repository.path)))
      throw new Failure("backup_path_unusable", `${repository.path} does not exist`, {
        hint: "mount or create it",
      });
    if ((await this.backupDirectories(signal)).length === 0) return null;
    throw new Failure(
      "backup_repository_missing",
      `${describeRepository(this.config)} has backups, but no backup.info`,
      { hint: metadataHint(stanza) },
    );
  }

  async timelines(signal: AbortSignal): Promise<ArchivedTimelines> {
    const names = await this.listArchive(/^[0-9A-F].*/, signal);
    const matching = (pattern: RegExp) => {
      const digits = names.filter((name) => pattern.test(name)).map((name) => name.slice(0, 8));
      return [...new Set(digits)].sort().map((each) => BigInt(`0x${each}`));
    };
    // Segments are in directories that are named after their first 16 digits.
    return { withHistory: matching(/^[0-9A-F]{8}\.history$/), withWal: matching(/^[0-9A-F]{16}$/) };
  }

  async historyFile(timeline: Term, signal: AbortSignal): Promise<Uint8Array | null> {
    const name = `${timeline.toString(16).toUpperCase().padStart(8, "0")}.history`;
    const archive = await this.archivePath(signal);
    if (archive === null) return null;
    const listed = await this.cli.run("repo-ls", [`--filter=^${name}$`, archive], signal);
    return listed.length === 0 ? null : this.cli.run("repo-get", [`${archive}/${name}`], signal);
  }

  async lastArchivedMs(signal: AbortSignal): Promise<number | null> {
    const info = await this.cli.info(signal);
    const last = info?.contents.archive?.last;
    if (info === null || last === undefined) return null;
    const directory = `archive/${this.config.stanza}/${info.archiveId}/${last.slice(0, 16)}`;
    const listed = await this.cli.run(
      "repo-ls",
      ["--output=json", `--filter=^${last}${SEGMENT_SUFFIX}`, directory],
      signal,
    );
    const [, seconds] = /"time":(\d+)/.exec(listed.toString()) ?? [];
    return seconds === undefined ? null : Number(seconds) * 1000;
  }

  segments(signal: AbortSignal, prefixes?: readonly string[]): Promise<readonly string[]> {
    return prefixes === undefined || prefixes.length > DIRECTORIES_MAX
      ? this.listArchive(SEGMENT, signal, [""], ["--recurse"])
      : this.listArchive(SEGMENT, signal, prefixes);
  }

  async restore(request: RestoreRequest): Promise<void> {
    const { label, directory, signal } = request;
    const { user } = this.host;
    const isListed = (await this.list(signal))?.backups.some((backup) => backup.label === label) === true;
    const info = isListed ? await this.cli.info(signal, [`--set=${label}`]) : null;
    if (info === null)
      throw new Failure("backup_not_found", `backup ${label} is not in ${describeRepository(this.config)}.`);
    const tablespaces: Tablespace[] = [];
    for (const each of info.tablespaces)
      tablespaces.push({ oid: each.oid, path: await request.tablespaceDirectory(each) });
    for (const path of [directory, ...tablespaces.map(({ path }) => path)]) await makeEmptyDirectory(path, user);
    // Recent versions allow one restore per lock directory. A restore also empties the archiver's spool directory.
    const locks = join(this.host.directory, `lock.${randomBytes(6).toString("hex")}`);
    const args = [
      `--set=${label}`,
      `--pg1-path=${directory}`,
      `--lock-path=${locks}`,
      `--spool-path=${locks}`,
      ...PLAIN_RESTORE,
      ...(await this.cli.pageErrorArgs(signal)),
    ];
    const mapping = tablespaces.map(({ oid, path }) => `--tablespace-map=${oid}=${path}`);
    try {
      await this.cli.transfer("restore", [...args, ...mapping], request);
    } finally {
      await rm(locks, { recursive: true, force: true });
    }
    for (const name of ["standby.signal", "recovery.signal"]) await rm(join(directory, name), { force: true });
  }

  async fetchCommand(): Promise<FetchCommand> {
    await this.cli.configure();
    // Prefetched segments would be shared with other restores on this node.
    const words = [PROGRAM, ...this.cli.commonArgs, "--no-archive-async", "archive-get"];
    return { command: `${commandText(words)} --pg1-path="$PWD" %f "%p"`, notFoundCode: 1 };
  }

  /** The labels of complete and incomplete backups. */
  protected async backupDirectories(signal: AbortSignal): Promise<readonly string[]> {
    const listed = await this.cli.run("repo-ls", [`backup/${this.config.stanza}`], signal);
    return listed
      .toString()
      .split("\n")
      .filter((name) => LABEL.test(name));
  }

  private async archivePath(signal: AbortSignal): Promise<string | null> {
    const info = await this.cli.info(signal);
    return info === null ? null : `archive/${this.config.stanza}/${info.archiveId}`;
  }

  /** The distinct matches, sorted. Parsing a million lines at once would block the sidecar for seconds. */
  private async listArchive(
    pattern: RegExp,
    signal: AbortSignal,
    directories: readonly string[] = [""],
    args: readonly string[] = [],
  ): Promise<readonly string[]> {
    const archive = await this.archivePath(signal);
    if (archive === null) return [];
    const names = new Set<string>();
    for (const directory of directories)
      await this.cli.run("repo-ls", [...args, join(archive, directory)], signal, (line) => {
        const [name] = pattern.exec(basename(line)) ?? [];
        if (name !== undefined) names.add(name);
      });
    return [...names].sort();
  }
}
