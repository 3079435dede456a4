import type { Command } from "commander";
import type { AdminContext, Output } from "../admin_client/context.js";
import type { ExitCode } from "../admin_client/errors.js";

/** The process resources that a command may use. Tests inject their own. */
export interface CliContext extends AdminContext {
  readonly stdout: Output;
  /** Standard output without the escaping of `printable`, for commands that draw on a terminal. */
  readonly screen: Output;
  readonly nodeVersion: string;
  /** Unlike `env`, it includes PGPASSWORD and the other libpq variables. */
  readonly originalEnv: NodeJS.ProcessEnv;
  /** Sets the exit code, which defaults to 0. The last call wins. */
  exitWith(code: ExitCode): void;
}

/** Exported by each file in `commands/` and by a feature's command.ts, and listed in main.ts. */
export type RegisterCommand = (program: Command, context: CliContext) => void;
