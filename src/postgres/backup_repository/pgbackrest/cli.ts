/** Calls pgBackRest and translates its errors: https://pgbackrest.org/command.html */

import { join } from "node:path";
import { Failure, hasPublicCode } from "../../../core/failure.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { errorMessage } from "../../../platform/errors.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import { traitsOf } from "../../versions.js";
import type { RepositoryErrorCode, ToolHost, Transfer } from "../repository.js";
import { describeRepository, type RepositoryConfig } from "../settings.js";
import { silenceLimit } from "../silence.js";
import { makePrivateDirectory, writeIfChanged } from "../tool_files.js";
import { runTool, type ToolCall } from "../tool_process.js";
import { configFileText } from "./config_file.js";
import { type Info, parseInfo } from "./info.js";
import { configDirectory, REPOSITORY_HOST_HINT, sectionsOf } from "./setup.js";

export const PROGRAM = "pgbackrest";

/** By exit code: a lock is held; the stanza's files, its archive or its backups do not match the server. */
const ERROR_CODES: ReadonlyMap<number | string, RepositoryErrorCode> = new Map([
  [50, "backup_tool_busy"],
  [28, "backup_repository_mismatch"],
  [44, "backup_repository_mismatch"],
  [51, "backup_repository_mismatch"],
]);
/** As in `restore file /data/base/1/1259 (104KB, 12.34%) checksum ...`. */
const PROGRESS = /DETAIL: .*[( ][\d.]+[KMGT]?B, ([\d.]+)%\)/;
const NOT_ON_REPOSITORY_HOST = 72;
/** ENOSPC, EDQUOT, or a short write, which pgBackRest reports with an unrelated errno. */
const NO_SPACE = /: \[(28|122)\] |unable to write '/;
const FULL_HINT =
  "if the repository is full, enlarge it, or lower backup.retention.full, reload, and run quorate backup expire";
/** Only a warning before this error names the cause. */
const COULD_NOT_CONNECT = 56;
/** pgBackRest discards the message with which PostgreSQL ends its session. */
const SESSION_ENDED = /NULL result required to complete request/;
const SESSION_ENDED_HINT = "PostgreSQL has ended the session of pgBackRest; the PostgreSQL log names the reason";
/**
 * The stanza is reachable, but its metadata is missing, damaged or only partly there. An expiration rule of a bucket
 * removes archive.info first, because it is written only once. A wrong passphrase causes a CryptoError.
 */
const METADATA_LOST = new RegExp(
  [
    String.raw`\[(FileMissing|Checksum)Error\] unable to load info file`,
    String.raw`\.info exists but \w+\.info is missing`,
    String.raw`\[040\]: (backup|archive) directory.* not empty`,
  ].join("|"),
);
export const metadataHint = (stanza: string) =>
  `recover archive/${stanza}/archive.info and backup/${stanza}/backup.info, for example from the versions of the ` +
  "bucket. Otherwise set backup.stanza to an unused name " +
  (inKubernetes()
    ? "in the chart's values, and run helm upgrade"
    : "on every host, and run quorate reload --all --switchover");
const READS: ReadonlyMap<string, "summary" | "files"> = new Map([
  ["info", "summary"],
  ["repo-ls", "files"],
  ["repo-get", "files"],
]);
const UNIT_MS = new Map(Object.entries({ ms: 1, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 }));
const PAGE_ERROR_RELEASE = 60;
const DETAIL_CHARS_MAX = 600;

/** What a command needs to log in to the local server. */
export interface Connection {
  readonly args: readonly string[];
  readonly env: ToolCall["env"];
}

export class BackrestCli {
  constructor(
    private readonly config: RepositoryConfig,
    private readonly host: ToolHost,
  ) {}

  /** Null if pgBackRest reads a generated file. */
  private get userFile(): string | null {
    const { repository } = this.config;
    return repository.kind === "config_file" && repository.only === undefined ? repository.path : null;
  }

  private get configFile(): string {
    return this.userFile ?? join(this.host.directory, "pgbackrest.conf");
  }

  /** With a shared spool directory, a file that one repository has stored would count as stored in both. */
  get environment(): Readonly<Record<string, string>> {
    if (this.config.repo !== 2) return {};
    const { directory } = this.host;
    return { PGBACKREST_LOCK_PATH: join(directory, "lock"), PGBACKREST_SPOOL_PATH: join(directory, "spool") };
  }

  get commonArgs(): readonly string[] {
    const directory = this.userFile === null ? null : configDirectory(this.config);
    const includes = directory === null ? [] : [`--config-path=${directory}`];
    return [`--config=${this.configFile}`, ...includes, `--stanza=${this.config.stanza}`];
  }

  async configure(): Promise<void> {
    const { directory, user } = this.host;
    await makePrivateDirectory(directory, user);
    if (this.userFile !== null) return;
    await writeIfChanged(this.configFile, await configFileText(this.config, directory), user);
  }

  /**
   * For `backup`, `restore` and `expire`, which can stop at an invalid page checksum since 2.60. The sidecar decides
   * itself what a damaged backup is used for. The version is not cached, because the package may be upgraded.
   */
  async pageErrorArgs(signal: AbortSignal): Promise<readonly string[]> {
    const { release } = await readBackrestVersion(this.host.user, signal);
    return release >= PAGE_ERROR_RELEASE ? ["--checksum-page-error=n"] : [];
  }

  /** The highest `archive-timeout` that the user has set for this stanza. Recent releases accept a unit. */
  async archiveTimeoutMs(): Promise<number | undefined> {
    const text = sectionsOf(await configFileText(this.config, this.host.directory), this.config.stanza);
    const values = [...text.matchAll(/^[ \t]*archive-timeout[ \t]*=[ \t]*([\d.]+)(ms|[mhdw])?/gim)].map(
      ([, count, unit = ""]) => Number(count) * (UNIT_MS.get(unit.toLowerCase()) ?? 1000),
    );
    return values.length === 0 ? undefined : Math.max(...values);
  }

  /** Returns the standard output, unless `onLine` receives it. */
  async run(
    command: string,
    args: readonly string[],
    signal: AbortSignal,
    onLine?: (line: string) => void,
  ): Promise<Buffer> {
    return (await this.execute(command, ["--log-level-console=off", ...args], { signal, onLine })).stdout;
  }

  async runOnServer(command: string, { args, env }: Connection, signal: AbortSignal): Promise<void> {
    await this.execute(command, ["--log-level-console=off", ...args], { signal, env });
  }

  /** Runs a command that copies files. It logs each one, so it also ends when the sidecar no longer reads the log. */
  async transfer(
    command: string,
    args: readonly string[],
    transfer: Transfer & Pick<ToolCall, "env" | "onLine">,
  ): Promise<void> {
    const { signal, onProgress, onWarning, lowPriority, env } = transfer;
    const onLine = (line: string) => {
      transfer.onLine?.(line);
      const [, percent] = PROGRESS.exec(line) ?? [];
      if (percent !== undefined) onProgress?.(Math.min(1, Number(percent) / 100));
    };
    const call = { signal, onLine, lowPriority, env };
    const { stderr } = await this.execute(command, ["--log-level-console=detail", ...args], call);
    for (const text of stderr.match(/(?<=WARN: ).*/g) ?? []) onWarning?.(text.slice(0, DETAIL_CHARS_MAX));
  }

  async info(signal: AbortSignal, args: readonly string[] = []): Promise<Info | null> {
    const output = await this.run("info", ["--output=json", ...args], signal);
    try {
      return parseInfo(output.toString(), this.host.major);
    } catch (error) {
      if (hasPublicCode(error)) throw error;
      throw this.failure("backup_tool_failed", "info", errorMessage(error));
    }
  }

  private async execute(
    command: string,
    more: readonly string[],
    call: Pick<ToolCall, "signal" | "onLine" | "lowPriority" | "env">,
  ) {
    await this.configure();
    const args = [...this.commonArgs, "--log-level-stderr=warn", command, ...more];
    const reads = READS.get(command);
    const { status, stdout, stderr } = await runTool({
      program: PROGRAM,
      args,
      user: this.host.user,
      watch: reads && silenceLimit(this.config, reads),
      ...call,
      env: { ...this.environment, ...call.env },
    });
    if (status === 0) return { stdout, stderr };
    const from = stderr.search(status === COULD_NOT_CONNECT ? /WARN: unable to check|ERROR: / : /ERROR: /);
    const detail = stderr.slice(Math.max(0, from)).trim() || `exit status ${status}`;
    if (SESSION_ENDED.test(detail)) throw this.failure("backup_tool_failed", command, detail, SESSION_ENDED_HINT);
    if (status === NOT_ON_REPOSITORY_HOST && command !== "restore")
      throw this.failure("backup_setup_unsupported", command, detail, REPOSITORY_HOST_HINT);
    if (NO_SPACE.test(detail) && command !== "restore")
      throw this.failure("backup_repository_full", command, detail, FULL_HINT);
    throw this.failure(ERROR_CODES.get(status) ?? "backup_tool_failed", command, detail);
  }

  private failure(code: RepositoryErrorCode, command: string, detail: string, hint?: string): Failure {
    const isLost = METADATA_LOST.test(detail);
    // In that case, the hints of pgBackRest are misleading.
    const text = (isLost ? detail.replace(/HINT: .*/s, "") : detail)
      .replace(/\s+/g, " ")
      .trim()
      .slice(0, DETAIL_CHARS_MAX);
    const reason = `pgbackrest ${command} failed for ${describeRepository(this.config)}: ${text}`;
    return isLost
      ? new Failure("backup_repository_missing", reason, { hint: metadataHint(this.config.stanza) })
      : new Failure(code, reason, { hint });
  }
}

/** `release` is N in 2.N. */
async function readBackrestVersion(user: OsUser, signal: AbortSignal) {
  const { status, stdout, stderr } = await runTool({ program: PROGRAM, args: ["version"], user, signal });
  const [version, first, second, patch = 0] = /(\d+)\.(\d+)(?:\.(\d+))?\S*/.exec(stdout.toString()) ?? [];
  if (status !== 0 || version === undefined)
    throw new Failure("backup_tool_failed", `pgbackrest version failed with status ${status}: ${stderr.trim()}`);
  const release = Number(first) === 2 ? Number(second) : Number(first) > 2 ? Number.POSITIVE_INFINITY : 0;
  return { version, release, patch: Number(patch) };
}

/** Returns N for release 2.N. @throws Failure if pgBackRest is missing, or too old for this major version of PostgreSQL. */
export async function checkBackrest(major: number, user: OsUser, signal: AbortSignal): Promise<number> {
  const { version, release, patch } = await readBackrestVersion(user, signal);
  const { backrestRelease, backrestPatch } = traitsOf(major);
  if (release > backrestRelease || (release === backrestRelease && patch >= backrestPatch)) return release;
  const needed = backrestPatch === 0 ? backrestRelease : `${backrestRelease}.${backrestPatch}`;
  throw new Failure("backup_tool_too_old", `pgBackRest ${version} does not support PostgreSQL ${major}`, {
    hint: `install pgBackRest 2.${needed} or later`,
  });
}
