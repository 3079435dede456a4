/**
 * Checks for removed sockets and binaries, which a running server survives but its next start or promotion would not.
 */
import { access } from "node:fs/promises";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { explain, hasCode } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { majorOfData } from "../programs/fitting.js";
import type { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { holdSocket, makeSocketDir, socketFile } from "../session/socket_dir.js";

const LOOK_EVERY_MS = 10_000;

export class HostLook {
  private lookedMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: Pick<LocalPostgresOptions, "self" | "start" | "troubles" | "fitPrograms">) {}

  /** Checks at most every ten seconds. */
  async look({ running }: Pick<Instance, "running">, as: "leader" | "follower"): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_EVERY_MS) return;
    this.lookedMs = nowMs;
    const { self, start, troubles, fitPrograms } = this.options;
    const command = as === "leader" ? "quorate failover" : `quorate restart ${self}`;
    troubles("socket", await socketTroubles(start, running.socketDir, command));
    // The package may be removed or moved while the server runs. This call reports its own problems.
    await fitPrograms?.(majorOfData(start.dataDir));
  }
}

/** Restores removed socket files where possible. */
async function socketTroubles(start: SafeStartOptions, socketDir: string, command: string): Promise<Trouble[]> {
  if ((await holdSocket(start)) === null) {
    const socket = socketFile(socketDir, start.port);
    return (await isGone(socket)) ? [removed(socket, command)] : [];
  }
  return makeSocketDir(start.stateDir, start.user).then(
    () => [],
    (error: unknown) => [unreachable(error)],
  );
}

async function isGone(path: string): Promise<boolean> {
  return access(path).then(
    () => false,
    (error: unknown) => hasCode(error, "ENOENT"),
  );
}

function unreachable(error: unknown): Trouble {
  return {
    code: "socket_unreachable",
    text:
      "local clients cannot reach PostgreSQL through its Unix socket, and the next start will fail: " +
      `${explain(error)}`,
    next: "fix the reported error; the sidecar then restores the socket automatically",
  };
}

/**
 * Both links to the socket are gone, and PostgreSQL creates it only at startup. A leader cannot switch over without it,
 * since it could not verify that client access is closed.
 */
function removed(socket: string, command: string): Trouble {
  return {
    code: "socket_removed",
    text:
      `socket ${socket} was removed while PostgreSQL was running, possibly by a temporary file cleaner; existing ` +
      "sidecar sessions still work, but none can be opened for a promotion",
    next: `run ${command}, and exclude that directory from cleanup`,
  };
}
