/**
 * Checks for removed sockets and binaries, which a running server survives but its next start or promotion would not.
 */
import { access } from "node:fs/promises";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { SKIPPED } from "../../platform/duties.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { readDataMajorVersion } from "../binaries/selection.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { readCollectorFailure } from "../server/postmaster_record.js";
import type { PublicSockets } from "../server/public_sockets.js";
import { type SafeStartOptions, serverPaths } from "../server/start_options.js";
import { holdSocket, makeSocketDir, socketFile } from "../session/socket_dir.js";

const CHECK_INTERVAL_MS = 10_000;

export class HostMonitor {
  private checkedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: Pick<LocalPostgresOptions, "self" | "start" | "reportProblems" | "selectBinaries">,
  ) {}

  /** Checks at most every ten seconds. */
  async check(
    { running }: Pick<Instance, "running">,
    role: "leader" | "follower",
  ): Promise<typeof SKIPPED | undefined> {
    const nowMs = performance.now();
    if (nowMs - this.checkedMs < CHECK_INTERVAL_MS) return SKIPPED;
    this.checkedMs = nowMs;
    const { self, start, reportProblems, selectBinaries } = this.options;
    const command = role === "leader" ? "quorate failover" : `quorate restart ${self}`;
    reportProblems("socket", [
      ...(await socketProblems(start, running.socketDir, command)),
      ...(await publicSocketProblems(start, running.publicSockets, self)),
      ...(await collectorProblems(start, self)),
    ]);
    // The package may be removed or moved while the server runs. This call reports its own problems.
    await selectBinaries?.(await readDataMajorVersion(start.dataDir));
    return undefined;
  }
}

/** Restores removed socket files where possible. */
async function socketProblems(start: SafeStartOptions, socketDir: string, command: string): Promise<Problem[]> {
  if ((await holdSocket(start)) === null) {
    const socket = socketFile(socketDir, start.port);
    return (await isGone(socket)) ? [socketRemovedProblem(socket, command)] : [];
  }
  return makeSocketDir(start.stateDir, start.user).then(
    () => [],
    (error: unknown) => [socketUnreachableProblem(error)],
  );
}

/** PostgreSQL creates its sockets only at startup, and merely logs a warning for one that it cannot bind. */
async function publicSocketProblems(
  { socketDirs = [], port, user }: SafeStartOptions,
  { dirs, skipped }: PublicSockets,
  self: string,
): Promise<Problem[]> {
  const missing = [...skipped];
  for (const dir of dirs)
    if (await isGone(socketFile(dir, port))) missing.push({ dir, reason: "the socket file does not exist" });
  return missing
    .filter(({ dir }) => socketDirs.includes(dir))
    .map(({ dir, reason }) => ({
      code: "socket_dir_unusable",
      text: `local clients cannot connect through ${dir}: ${reason}`,
      next:
        `fix the reported error, so that user ${user.name} can create a socket in ${dir}, then run quorate restart ` +
        `${self}; or remove the directory from postgres.socket_dirs`,
    }));
}

async function collectorProblems(start: SafeStartOptions, self: string): Promise<Problem[]> {
  const failure = await readCollectorFailure(start);
  if (failure === undefined) return [];
  const { logFile } = serverPaths(start.stateDir);
  return [
    {
      code: "log_collector_failed",
      text: `PostgreSQL runs without its logging collector, and logs to ${logFile}. With the collector, ${failure}`,
      next: `let user ${start.user.name} write to log_directory and its files, then run quorate restart ${self}`,
    },
  ];
}

async function isGone(path: string): Promise<boolean> {
  return access(path).then(
    () => false,
    (error: unknown) => hasCode(error, "ENOENT"),
  );
}

function socketUnreachableProblem(error: unknown): Problem {
  return {
    code: "socket_unreachable",
    text:
      "local clients cannot reach PostgreSQL through its Unix socket, and the next start will fail: " +
      `${errorMessage(error)}`,
    next: "fix the reported error; the sidecar then restores the socket automatically",
  };
}

/**
 * Both links to the socket are gone, and PostgreSQL creates it only at startup. A leader cannot switch over without it,
 * since it could not verify that client access is closed.
 */
function socketRemovedProblem(socket: string, command: string): Problem {
  return {
    code: "socket_removed",
    text:
      `socket ${socket} was removed while PostgreSQL was running, possibly by a temporary file cleaner; existing ` +
      "sidecar sessions still work, but none can be opened for a promotion",
    next: `run ${command}, and exclude that directory from cleanup`,
  };
}
