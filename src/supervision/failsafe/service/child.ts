/** Starts a failsafe process, and exchanges messages with it. */

import type { ChildProcess, SpawnOptions } from "node:child_process";
import { closeSync } from "node:fs";
import type { Server } from "node:net";
import { createMemoryFile } from "../../../platform/memory_file.js";
import { childEnvironment } from "../../../platform/process/child_environment.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import { startChild } from "../../../platform/process/start_child.js";
import type { Instructions, Report } from "../instructions.js";
import { READY_NAME } from "../names.js";
import { SCRIPT } from "./script.js";

/** These keep the process small. `--no-opt` disables only one of the two optimizing compilers. */
const NODE_OPTIONS = ["--max-semi-space-size=1", "--v8-pool-size=1", "--max-lazy", "--no-opt", "--no-maglev"];
/** A hung disk can keep three: for the disk probe, the port marker and the socket. */
const THREADS = "5";
/** The PostgreSQL user may be unable to reach `process.execPath`, as in /root/.nvm, and an upgrade may have removed it. */
const NODE_BINARY = "/proc/self/exe";

export interface ChildOptions {
  readonly user: OsUser;
  /** Only identifies the node on the command line. */
  readonly dataDir: string;
  readonly proofFd: number;
  readonly onReport: (report: Report) => void;
  readonly onExit: (cause: string) => void;
}

export class FailsafeChild {
  /** Null if the process could not be started. */
  private readonly child: ChildProcess | null;
  /** The messages that have not been written to the channel yet. */
  unsent = 0;

  constructor({ user, dataDir, proofFd, onReport, onExit }: ChildOptions, first: Instructions) {
    if (SCRIPT === null) throw new Error("dist/failsafe.cjs is missing from the installation");
    // A pipe would need this process until the child has read everything.
    const input = createMemoryFile("quorate-failsafe", SCRIPT, user);
    // Other versions read the first and last of these. The package scripts find the versions in use by `execPath`.
    const labels = ["quorate-failsafe", process.execPath, dataDir];
    const options: SpawnOptions = {
      argv0: READY_NAME,
      detached: true,
      ...(user.drop ? { uid: user.uid, gid: user.gid } : {}),
      cwd: "/",
      env: { ...childEnvironment(process.env), UV_THREADPOOL_SIZE: THREADS },
      stdio: [input, "ignore", "inherit", "ipc", proofFd],
      serialization: "advanced",
    };
    const child = startChild(NODE_BINARY, [...NODE_OPTIONS, "-", ...labels], options, (error) => onExit(error.message));
    closeSync(input);
    this.child = child;
    if (child === null) return;
    child.on("message", onReport);
    child.once("exit", (code, signal) => onExit(`it exited (${signal ?? `exit code ${code}`})`));
    child.unref();
    child.channel?.unref();
    this.send(first);
  }

  /** @param socket is sent as a bare handle: Node.js would start to accept connections on a server that it receives. */
  send(changes: Partial<Instructions>, socket?: Server): void {
    const { child } = this;
    if (!child?.connected) return;
    const handle = (socket as { readonly _handle?: Server } | undefined)?._handle;
    this.unsent++;
    // Sending fails only if the process has exited.
    child.send(changes, handle, () => this.unsent--);
  }

  /** Leaves the process running. */
  release(): void {
    if (this.child?.connected) this.child.disconnect();
  }

  kill(): void {
    this.child?.kill("SIGKILL");
  }
}
