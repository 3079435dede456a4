/** Starts the postmaster with its own environment, as a process that outlives the sidecar. */

import type { SpawnOptions } from "node:child_process";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { postgresEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { chownToUser, spawnIdentity } from "../../platform/process/os_user.js";
import { type StartedChild, startChild } from "../../platform/process/start_child.js";
import { noteProcess, noteProgress } from "../../platform/progress.js";
import { atLowPriority } from "../../platform/scheduling/low_priority.js";
import { withOrdinaryPriority } from "../../platform/scheduling/priority.js";
import type { Binaries } from "../binaries/binaries.js";

export interface SpawnPostgresOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  /** From `commandLine`. */
  readonly args: readonly string[];
  /** PostgreSQL appends its log here. An unread pipe would block the backends. */
  readonly logFile: string;
  readonly lowPriority?: boolean | undefined;
}

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A postmaster that is a child of this process. */
export interface PostgresChild {
  readonly pid: number;
  /** Resolves when the postmaster exits. Never rejects. */
  readonly exited: Promise<ExitStatus>;
  /** Null until the postmaster exits. */
  exitStatus(): ExitStatus | null;
}

/** Starts the postmaster, detached. Only `safeStart` and a private server may call this. */
export async function spawnPostgres(options: SpawnPostgresOptions): Promise<PostgresChild> {
  const log = await open(options.logFile, "a", 0o600);
  try {
    await chownToUser(options.user, options.logFile);
    const binary = join(options.binaries.binDir, "postgres");
    const failure = Promise.withResolvers<Error>();
    const child = spawnPrivately(binary, options, log.fd, failure.resolve);
    if (child !== null) return watch(child);
    throw new Failure("START_FAILED", `could not run ${binary}`, {
      hint: "check that PostgreSQL's OS user has permission to execute it",
      cause: await failure.promise,
    });
  } finally {
    await log.close();
  }
}

function spawnPrivately(
  binary: string,
  options: SpawnPostgresOptions,
  logFd: number,
  onError: (error: Error) => void,
): StartedChild | null {
  const command = [binary, ["-D", options.dataDir, ...options.args]] as const;
  const [program, args] = options.lowPriority ? atLowPriority(command, true) : command;
  // The child inherits the umask and spawn has no option for it, so change it for this call only.
  const umaskBefore = process.umask(0o077);
  try {
    const spawnOptions: SpawnOptions = {
      ...spawnIdentity(options.user),
      // In its own session, PostgreSQL outlives the sidecar and does not receive Ctrl-C from the terminal.
      detached: true,
      cwd: "/",
      env: postgresEnvironment(process.env),
      stdio: ["ignore", logFd, logFd],
    };
    const child = startChild(program, args, spawnOptions, onError);
    return child === null || options.lowPriority ? child : withOrdinaryPriority(child);
  } finally {
    process.umask(umaskBefore);
  }
}

function watch(child: StartedChild): PostgresChild {
  let status: ExitStatus | null = null;
  const exited = new Promise<ExitStatus>((done) => {
    child.once("exit", (code, signal) => {
      status = { code, signal };
      done(status);
    });
  });
  child.unref();
  noteProcess(child);
  // The time that the preparations took must not count against this server.
  noteProgress();
  return { pid: child.pid, exited, exitStatus: () => status };
}
