import { spawn } from "node:child_process";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";

export interface CommandResult {
  /** Null if a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const DEADLINE_MS = 120_000;

/** Runs the built `quorate` with these arguments until it ends. */
export function quorate(args: readonly string[], deadlineMs: number = DEADLINE_MS): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [quorateCommand(), ...args], {
      stdio: ["ignore", "pipe", "pipe"],
      // Linux shares the CPU between sessions. In the session of vitest, the command would compete with all test files.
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
