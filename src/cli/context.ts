import type { Command } from "commander";
import type { AdminContext, Output } from "../admin/context.js";
import type { ExitCode } from "../admin/errors.js";

/** All that a command uses of its process. A test hands in its own. */
export interface CliContext extends AdminContext {
  readonly stdout: Output;
  /** The same without `printable`, for a command that draws on a terminal. */
  readonly screen: Output;
  readonly nodeVersion: string;
  /**
   * Writes a configuration for a Postgres that runs: its data directory, or how to connect to it. A command of root is the
   * owner of that directory afterwards, for good.
   */
  readonly planAdoption?: (target: string) => Promise<string>;
  /** What the process will exit with; the last call wins. Without a call it is 0. */
  exitWith(code: ExitCode): void;
}

/** Each file of `commands/` exports one; main.ts hands in those that need adapters. */
export type RegisterCommand = (program: Command, context: CliContext) => void;
