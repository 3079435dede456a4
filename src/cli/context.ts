import { basename, dirname } from "node:path";
import type { Command } from "commander";
import type { NodeConfig } from "../config/cluster_config.js";
import type { Trouble } from "../core/messages/postgres_facts.js";
import type { ExitCode } from "./exit_codes.js";

export interface Output {
  write(text: string): unknown;
}

/** All that a command uses of its process. A test hands in its own. */
export interface CliContext {
  readonly stdout: Output;
  /** The same without `printable`, for a command that draws on a terminal. */
  readonly screen: Output;
  /** Progress, logs and errors: with `-o json` stdout carries JSON only. */
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Names and addresses of this host, to find out which node it is. */
  readonly hosts: readonly string[];
  /** The version of Quorate. */
  readonly version: string;
  readonly nodeVersion: string;
  /** Reads a file below the `data_dir` of a node, as root with the rights of Postgres' user. */
  readonly readOfNode: (node: NodeConfig, path: string) => Promise<string>;
  /**
   * Says what this machine refuses of a node's configuration: by its Postgres, or by the rights of its TLS files. A command
   * of root is Postgres' user afterwards, for good.
   */
  readonly tryNode?: (node: NodeConfig) => Promise<readonly RefusedPart[]>;
  /**
   * Writes a configuration for a Postgres that runs: its data directory, or how to connect to it. A command of root is the
   * owner of that directory afterwards, for good.
   */
  readonly planAdoption?: (target: string) => Promise<string>;
  /** What the process will exit with; the last call wins. Without a call it is 0. */
  exitWith(code: ExitCode): void;
}

export interface RefusedPart extends Trouble {
  /** Where it was written, below the node; `postgres` alone: not in the configuration. */
  readonly key: readonly (string | number)[];
}

/** Each file of `commands/` exports one; main.ts hands in those that need adapters. */
export type RegisterCommand = (program: Command, context: CliContext) => void;

/** Ends a command with a message for people, and an exit code and an error code for scripts. */
export class CommandFailed extends Error {
  override readonly name = "CommandFailed";

  /** @param code identifies the cause, in snake_case. It is a released interface, unlike the message. */
  constructor(
    readonly exitCode: ExitCode,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

/** The code of one of our own errors, or `fallback`. Codes of the OS and SQLSTATEs are not lowercase, and do not count. */
export function codeOf(error: unknown, fallback: string): string {
  const code = error instanceof Error && "code" in error ? error.code : null;
  return typeof code === "string" && /^[a-z][a-z0-9_]*$/.test(code) ? code : fallback;
}

/**
 * The command as this process was started, for lines to copy. Never `npx quorate`: in another folder it would fetch and run
 * whatever is published under that name.
 */
export function ownCommand(startedAs = process.argv[1] ?? ""): string {
  if (basename(startedAs) === "quorate" && basename(dirname(startedAs)) !== ".bin") return "quorate";
  const program = startedAs.replace(/\/dist\/main\.js$/, "/bin/quorate.js");
  return /^[\w@%+=:,./-]+$/.test(program) ? program : `'${program.replaceAll("'", `'\\''`)}'`;
}
