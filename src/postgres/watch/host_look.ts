/** Looks at what the host may have taken from a running Postgres: it goes on, and the next start or promotion would fail. */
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

  /** Looks every ten seconds at most. */
  async look({ running }: Pick<Instance, "running">, as: "leader" | "follower"): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_EVERY_MS) return;
    this.lookedMs = nowMs;
    const { self, start, troubles, fitPrograms } = this.options;
    const command = as === "leader" ? "quorate failover" : `quorate restart ${self}`;
    troubles("socket", await socketTroubles(start, running.socketDir, command));
    // A package may be removed, or moved, while its Postgres runs. This tells of its troubles by itself.
    await fitPrograms?.(majorOfData(start.dataDir));
  }
}

/** Puts back what was removed of the socket. */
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
    text: `programs of this host do not reach Postgres by its socket, and its next start fails: ${explain(error)}`,
    next: "clear the way; the sidecar puts the rest right by itself",
  };
}

/** Both names of the socket are gone. Postgres makes it at a start only. A leader cannot hand over without one, since it could not prove that it serves no client. */
function removed(socket: string, command: string): Trouble {
  return {
    code: "socket_removed",
    text: `${socket} was removed while Postgres runs, perhaps by a cleaner of temporary files: the sidecar keeps its sessions, and can open none for a promotion`,
    next: `${command}; and keep the cleaner out of that folder`,
  };
}
