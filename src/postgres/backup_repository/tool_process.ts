/** Runs a backup tool as the PostgreSQL user. */

import { Failure } from "../../core/failure.js";
import { hasCode } from "../../platform/errors.js";
import { postgresEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { runProgram } from "../../platform/process/run_program.js";
import { type ProgressWatch, watchProgress } from "../../platform/progress.js";

export interface ToolCall {
  readonly program: string;
  readonly args: readonly string[];
  readonly user: OsUser;
  readonly signal: AbortSignal;
  readonly cwd?: string | undefined;
  readonly lowPriority?: boolean | undefined;
  /** Only standard output is progress: a tool that retries prints errors, and uses CPU time. */
  readonly watch?: ProgressWatch | undefined;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Receives the lines of standard output, which is then not collected. */
  readonly onLine?: ((line: string) => void) | undefined;
}

export interface ToolResult {
  /** The exit code, or the name of the signal that ended the tool. */
  readonly status: number | string;
  readonly stdout: Buffer;
  /** Only the end. */
  readonly stderr: string;
}

const STDERR_BYTES_MAX = 8192;

export function runTool(call: ToolCall): Promise<ToolResult> {
  if (call.watch === undefined) return run(call);
  return watchProgress({ ...call.watch, signal: call.signal }, (signal, advanced) =>
    run({ ...call, signal }, advanced),
  );
}

async function run(call: ToolCall, onOutput?: () => void): Promise<ToolResult> {
  const { program, args, user, signal, cwd = "/", env, onLine, lowPriority } = call;
  const result = await runProgram(program, args, {
    user,
    cwd,
    // The same environment as for archive_command.
    env: { ...postgresEnvironment(process.env), ...env },
    signal,
    // An abort must also reach the tool's workers.
    processGroup: true,
    lowPriority,
    onLine: { stdout: onLine },
    onSpawn: ({ stdout }) => onOutput && stdout?.on("data", onOutput),
    tailBytes: { stderr: STDERR_BYTES_MAX },
  }).catch((cause: unknown) => {
    if (!hasCode(cause, "ENOENT", "EACCES")) throw cause;
    throw new Failure(
      "backup_tool_missing",
      `could not run ${program}: no executable with this name is in the PATH of user ${user.name}`,
      { hint: `install ${program} wherever PostgreSQL runs`, cause },
    );
  });
  return { status: result.code ?? result.signal ?? "unknown", stdout: result.stdoutBytes, stderr: result.stderr };
}
