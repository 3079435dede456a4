import type { Command } from "commander";
import type { AdminContext, Output } from "../admin/context.js";
import type { ExitCode } from "../admin/errors.js";

/** The process resources that a command may use. Tests inject their own. */
export interface CliContext extends AdminContext {
  readonly stdout: Output;
  /** Standard output without the escaping of `printable`, for commands that draw on a terminal. */
  readonly screen: Output;
  readonly nodeVersion: string;
  /**
   * Generates a configuration for a running PostgreSQL server, given its data directory or a connection string. Given a
   * directory, a root process permanently switches to the directory's owner.
   */
  readonly planAdoption?: (target: string, patroniFiles: readonly string[]) => Promise<string>;
  /** Sets the exit code, which defaults to 0. The last call wins. */
  exitWith(code: ExitCode): void;
}

/** Exported by each file in `commands/`. main.ts injects the commands that need adapters. */
export type RegisterCommand = (program: Command, context: CliContext) => void;
