/**
 * Chooses the directories of `postgres.socket_dirs` in which PostgreSQL creates a socket. One unusable directory would
 * make the start fail, so it is left out: design/sessions.md#public-sockets
 */
import { access, constants, lstat, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { resolve } from "node:path";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import { socketFile } from "../session/socket_dir.js";
import type { SafeStartOptions, SkippedSocket } from "./start_options.js";

/** Fixed for the lifetime of a postmaster, whatever the configuration has become since. */
export interface PublicSockets {
  /** If there is any, other OS users can reach the server, and pg_hba.conf must not trust local connections. */
  readonly dirs: readonly string[];
  readonly skipped: readonly SkippedSocket[];
}

export const NO_PUBLIC_SOCKETS: PublicSockets = { dirs: [], skipped: [] };

/** Also removes stale lock files, so no server may be running in the data directory. */
export async function choosePublicSockets(options: SafeStartOptions): Promise<PublicSockets> {
  const dirs: string[] = [];
  const skipped = [...(options.skippedSockets ?? [])];
  for (const dir of new Set(options.socketDirs)) {
    if (skipped.some((each) => each.dir === dir)) continue;
    const reason = await prepareDirectory(dir, options).catch(errorMessage);
    if (reason === null) dirs.push(dir);
    else skipped.push({ dir, reason });
  }
  return { dirs, skipped };
}

/** Returns why the directory cannot be used, or null. */
async function prepareDirectory(dir: string, { port, user, dataDir }: SafeStartOptions): Promise<string | null> {
  await access(dir, constants.W_OK | constants.X_OK);
  const socket = socketFile(dir, port);
  const lock = `${socket}.lock`;
  const [socketInfo, lockInfo] = [await ifExists(lstat(socket)), await ifExists(lstat(lock))];
  if (socketInfo !== null && socketInfo.uid !== user.uid) return `${socket} belongs to another user`;
  if (lockInfo !== null && (lockInfo.uid !== user.uid || !lockInfo.isFile()))
    return `${lock} is not a lock file of user ${user.name}`;
  // PostgreSQL would replace the socket of a program that keeps no lock file.
  if (socketInfo !== null && (await isListening(socket))) return `another process is listening on ${socket}`;
  if (lockInfo === null) return null;
  // PostgreSQL refuses a damaged lock file, and one whose PID has been reused. It judges that of another server itself.
  const [pid = "", lockedDataDir] = (await readFile(lock, "utf8")).split("\n");
  if (!/^\d+$/.test(pid) || lockedDataDir === resolve(dataDir)) await rm(lock, { force: true });
  return null;
}

/** A connection to a Unix socket succeeds or fails at once. */
function isListening(path: string): Promise<boolean> {
  return new Promise((done) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      done(true);
    });
    socket.on("error", (error) => done(hasCode(error, "EAGAIN")));
  });
}

/** Errors of `unix_socket_group`, and of a server that cannot look up the sidecar's OS user. */
const AFFECTS_ALL = /could not create any Unix-domain sockets|Peer authentication failed/;

/** Depending on the logging parameters, the log may not show why the server exited. */
const UNEXPLAINED = /^PostgreSQL exited during startup \(exit code 1\)(?!.*(FATAL|PANIC):)/s;

/** Returns the directories to leave out after a failed start. Empty if the sockets are not the cause. */
export function socketsToSkip(options: SafeStartOptions, error: unknown): readonly SkippedSocket[] {
  const reason = errorMessage(error);
  const affectsAll = AFFECTS_ALL.test(reason) || UNEXPLAINED.test(reason);
  return (options.socketDirs ?? [])
    .filter((dir) => !options.skippedSockets?.some((each) => each.dir === dir))
    .filter((dir) => affectsAll || reason.includes(`"${socketFile(dir, options.port)}`))
    .map((dir) => ({ dir, reason }));
}
