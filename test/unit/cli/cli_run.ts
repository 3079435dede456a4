import { EventEmitter } from "node:events";
import { readFile } from "node:fs/promises";
import { Command } from "commander";
import type { Prompter } from "../../../src/admin_client/context.js";
import { commandModule, commandNames } from "../../../src/cli/command_modules.js";
import type { RegisterCommand } from "../../../src/cli/context.js";
import { type CliDependencies, runCli } from "../../../src/commands/program.js";

export interface CliRun {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Returns the error code that a failed command printed on stderr, or null. Also accepts the result of a child process.
 */
export function errorCode({ stderr }: { readonly stderr: string }): string | null {
  return /^error code: (\w+)$/m.exec(stderr)?.[1] ?? null;
}

/** A user who confirms, declines or types a text. With null, there is no terminal. */
export function answering(answer: boolean | string | null): Prompter {
  return { isTty: answer !== null, confirm: async () => answer === true, readLine: async () => String(answer) };
}

/** Runs the command line in this process. */
export async function cli(
  argv: readonly string[],
  commands: readonly RegisterCommand[] = [],
  env: Readonly<Record<string, string>> = {},
  overrides: Partial<CliDependencies> = {},
): Promise<CliRun> {
  const out: string[] = [];
  const err: string[] = [];
  const context = {
    stdout: { write: (text: string) => out.push(text) },
    stderr: { write: (text: string) => err.push(text) },
    env,
    originalEnv: env,
    interrupts: new EventEmitter(),
    prompter: answering(null),
    readNodeFile: (_: unknown, path: string) => readFile(path, "utf8"),
    hosts: ["10.0.0.1"],
    version: "1.2.3",
    nodeVersion: "20.0.0",
    ...overrides,
  };
  const parts = commands.map((register) => {
    const program = new Command();
    register(program, { ...context, screen: context.stdout, exitWith: () => {} });
    return commandModule(commandNames(program), async () => register);
  });
  const code = await runCli(argv, context, parts);
  return { code, stdout: out.join(""), stderr: err.join("") };
}
