import { spawn } from "node:child_process";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";

export interface CommandResult {
  /** Null if the process was terminated by a signal. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const DEADLINE_MS = 120_000;

/** Runs the built `quorate` command and waits for it to exit. */
export function quorate(args: readonly string[], deadlineMs: number = DEADLINE_MS): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [quorateCommand(), ...args], {
      stdio: ["ignore", "pipe", "pipe"],
      // Linux schedules CPU time per session. In vitest's session, the command would compete with all test files.
      detached: true,
      timeout: deadlineMs,
      killSignal: "SIGKILL",
    });
    let stdout = "";
    let stderr = "";
    child.stdout.on("data", (chunk: Buffer) => {
      stdout += chunk.toString();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      stderr += chunk.toString();
    });
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, stdout, stderr }));
  });
}
