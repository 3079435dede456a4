/** A repository that the user's shell commands read: `list`, `fetch` and `restore`. */

import { randomBytes } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../core/failure.js";
import type { Term } from "../../../core/wal/position.js";
import { errorMessage } from "../../../platform/errors.js";
import { exists } from "../../../platform/exists.js";
import type {
  ArchivedTimelines,
  FetchCommand,
  ReadOnlyRepository,
  RepositoryContents,
  RestoreRequest,
  ToolHost,
} from "../repository.js";
import { shellFetchCommand } from "../restore_command.js";
import type { CommandName, Commands, RepositoryConfig } from "../settings.js";
import { silenceLimit } from "../silence.js";
import { makeEmptyDirectory, makePrivateDirectory } from "../tool_files.js";
import { runTool, type ToolCall, type ToolResult } from "../tool_process.js";
import { withVerdicts } from "../verdicts.js";
import { MANIFEST_NAME, type Manifest, parseManifest } from "./manifest.js";
import { hasTablespaceLinks } from "./server_files.js";
import { markersIn } from "./upgrade_marker.js";

/** What the storage may add to a complete file. Any other suffix, such as `.tmp`, can be that of an unfinished write. */
const SUFFIXES = "(\\.(gz|bz2|lz4|lzma|xz|zst|br|gpg|age))*$";
/** Partial segments and backup history files are not segments. */
const SEGMENT = new RegExp(`^[0-9A-F]{24}(?=${SUFFIXES})`);
const COMPLETE_FILE = new RegExp(`\\.(history|json)${SUFFIXES}`);
const HISTORY_FILE = /^[0-9A-F]{8}(?=\.history)/;
const DETAIL_CHARS_MAX = 600;
/** A plain copy of the data directory has these too. */
const NOT_RESTORED = ["pg_wal", "pg_replslot", "standby.signal", "recovery.signal", "postmaster.pid"];

export interface CommandCall extends Pick<ToolCall, "signal" | "cwd" | "env" | "onLine" | "lowPriority"> {
  /** Replaces `%f` and `%p`. It is a name in `cwd` that needs no quoting. */
  readonly file?: string;
}

export class CommandReader implements ReadOnlyRepository {
  /** By file name. A manifest never changes. */
  private manifestCache: ReadonlyMap<string, Manifest> = new Map();

  constructor(
    readonly config: RepositoryConfig,
    protected readonly commands: Commands,
    protected readonly host: ToolHost,
  ) {}

  async list(signal: AbortSignal): Promise<RepositoryContents> {
    let [first, last] = ["", ""];
    const names = await this.archivedNames(signal, (segment) => {
      if (first === "" || segment < first) first = segment;
      if (segment > last) last = segment;
    });
    const all = await this.manifests(names, signal);
    const systemIdentifier = all.at(-1)?.systemIdentifier ?? null;
    const manifests = all.filter((each) => each.systemIdentifier === systemIdentifier);
    const newest = Math.max(...[...manifests, ...markersIn(names)].map((each) => each.major));
    const major = manifests.find((each) => each.major === this.host.major)?.major ?? newest;
    const backupsOf = (chosen: readonly Manifest[]) => withVerdicts(chosen.map(({ backup }) => backup));
    return {
      systemIdentifier,
      major: systemIdentifier === null ? null : major,
      backups: backupsOf(manifests.filter((each) => each.major === major)),
      beforeUpgrade: backupsOf(manifests.filter((each) => each.major < major)),
      upgradedTo: major === newest ? undefined : newest,
      archive: first === "" ? null : { first, last },
    };
  }

  async timelines(signal: AbortSignal): Promise<ArchivedTimelines> {
    const withWal = new Set<string>();
    const names = await this.archivedNames(signal, (segment) => withWal.add(segment.slice(0, 8)));
    // A restore reads only the WAL of the timelines that are listed here.
    const next = markersIn(names).find(({ major }) => major > (this.host.major ?? major));
    const timelinesOf = (files: readonly string[]) =>
      prefixes(files, /^.{8}/)
        .map((digits) => BigInt(`0x${digits}`))
        .filter((timeline) => next === undefined || timeline < next.timeline);
    return { withHistory: timelinesOf(prefixes(names, HISTORY_FILE)), withWal: timelinesOf([...withWal]) };
  }

  historyFile(timeline: Term, signal: AbortSignal): Promise<Uint8Array | null> {
    return this.fetch(`${timeline.toString(16).toUpperCase().padStart(8, "0")}.history`, signal);
  }

  async segments(signal: AbortSignal): Promise<readonly string[]> {
    const segments = new Set<string>();
    await this.archivedNames(signal, (segment) => segments.add(segment));
    return [...segments].sort();
  }

  async restore({ label, directory, signal, lowPriority }: RestoreRequest): Promise<void> {
    const { user } = this.host;
    if ((await this.manifestOf(label, signal)).hasTablespaces) throw tablespacesError(label);
    await makeEmptyDirectory(directory, user);
    const env = { PGDATA: directory, QUORATE_BACKUP_LABEL: label };
    await this.run("restore", { signal, cwd: directory, env, lowPriority, onLine: () => undefined });
    for (const name of ["backup_label", "global/pg_control"])
      if (!(await exists(join(directory, name))))
        throw failure("restore", `it exited with code 0, but ${join(directory, name)} does not exist`);
    if (await hasTablespaceLinks(directory)) throw tablespacesError(label);
    // If pg_wal is a link to the original's WAL, only the link is removed.
    for (const name of NOT_RESTORED) await rm(join(directory, name), { recursive: true, force: true });
    for (const name of ["pg_wal/archive_status", "pg_replslot"])
      await makePrivateDirectory(join(directory, name), user);
    const synced = await runTool({ program: "sync", args: ["-f", directory], user, signal });
    if (synced.status !== 0) throw failure("restore", `could not sync ${directory}: ${synced.stderr}`);
  }

  async fetchCommand(): Promise<FetchCommand> {
    return shellFetchCommand(this.commands.fetch ?? "", this.commands.not_found_code);
  }

  /**
   * The base names that may be history files or manifests, with any suffix that the storage adds. Parsing a million
   * lines at once would block the sidecar for seconds.
   */
  protected async archivedNames(signal: AbortSignal, onSegment?: (name: string) => void): Promise<readonly string[]> {
    const names: string[] = [];
    let hasSegments = false;
    const onLine = (line: string) => {
      const name = line.trim().split(/[\s/]/).at(-1) ?? "";
      const [segment] = SEGMENT.exec(name) ?? [];
      hasSegments ||= segment !== undefined;
      if (segment === undefined) names.push(name);
      else onSegment?.(segment);
    };
    await this.run("list", { signal, onLine });
    // A storage that adds an unknown suffix to every file must still show its backups.
    return hasSegments ? names.filter((name) => COMPLETE_FILE.test(name)) : names;
  }

  /** The latest revision for each backup, oldest backup first. */
  protected async manifests(names: readonly string[], signal: AbortSignal): Promise<readonly Manifest[]> {
    const byLabel = new Map(prefixes(names, MANIFEST_NAME).map((name) => [name.split(".")[1], name]));
    const read = new Map<string, Manifest>();
    for (const name of byLabel.values())
      read.set(name, this.manifestCache.get(name) ?? (await this.read(name, signal)));
    this.manifestCache = read;
    return [...read.values()].sort((a, b) => a.backup.startedAtMs - b.backup.startedAtMs);
  }

  protected async manifestOf(label: string, signal: AbortSignal): Promise<Manifest> {
    const manifests = await this.manifests(await this.archivedNames(signal), signal);
    const manifest = manifests.find(({ backup }) => backup.label === label);
    if (manifest === undefined) throw new Failure("backup_not_found", `backup ${label} is not in the repository.`);
    return manifest;
  }

  private async read(name: string, signal: AbortSignal): Promise<Manifest> {
    const content = await this.fetch(name, signal);
    if (content === null) throw failure("fetch", `it did not find ${name}, which the command list printed`);
    try {
      return parseManifest(name, content.toString());
    } catch (error) {
      throw failure("fetch", `${name} is damaged: ${errorMessage(error)}`);
    }
  }

  protected fetch(file: string, signal: AbortSignal): Promise<Buffer | null> {
    return this.inScratchDirectory(async (cwd) => {
      const { status } = await this.run("fetch", { signal, cwd, file }, [0, this.commands.not_found_code]);
      if (status !== 0) return null;
      return readFile(join(cwd, file)).catch((error: unknown) => {
        throw failure("fetch", `it exited with code 0, but did not write %p: ${errorMessage(error)}`);
      });
    });
  }

  protected async inScratchDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
    const directory = join(this.host.directory, `scratch.${randomBytes(6).toString("hex")}`);
    await makePrivateDirectory(directory, this.host.user);
    return work(directory).finally(() => rm(directory, { recursive: true, force: true }));
  }

  protected async run(name: CommandName, call: CommandCall, accepted: readonly unknown[] = [0]): Promise<ToolResult> {
    const { file } = call;
    const text = this.commands[name] ?? "";
    const line = file === undefined ? text : text.replace(/%([pf%])/g, (_, letter) => (letter === "%" ? "%" : file));
    const watch = name === "list" || name === "fetch" ? silenceLimit(this.config, "files") : undefined;
    const result = await runTool({ ...call, watch, program: "/bin/sh", args: ["-c", line], user: this.host.user });
    if (accepted.includes(result.status)) return result;
    throw failure(name, `exit status ${result.status}: ${result.stderr.slice(-DETAIL_CHARS_MAX)}`);
  }
}

/** The distinct matches, sorted. */
function prefixes(names: readonly string[], pattern: RegExp): string[] {
  return [...new Set(names.flatMap((name) => pattern.exec(name)?.[0] ?? []))].sort();
}

/** The message never quotes the command, which may contain a secret. */
export function failure(name: CommandName, detail: string): Failure {
  return new Failure("backup_tool_failed", `commands.${name} failed: ${detail.replace(/\s+/g, " ").trim()}`);
}

function tablespacesError(label: string): Failure {
  return new Failure(
    "restore_has_tablespaces",
    `could not restore backup ${label}: it has tablespaces, which commands.restore would write to their original ` +
      "locations",
    { hint: "restore it manually, and use tool: pgbackrest for a cluster with tablespaces" },
  );
}
