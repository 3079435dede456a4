import { readFile } from "node:fs/promises";
import { Command } from "commander";
import { commandModule, commandNames } from "../../src/cli/command_modules.js";
import type { CliContext, RegisterCommand } from "../../src/cli/context.js";
import { runCli } from "../../src/cli/main.js";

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

/** Runs the command line in this process. */
export async function cli(
  argv: readonly string[],
  commands: readonly RegisterCommand[] = [],
  env: Readonly<Record<string, string>> = {},
  overrides: Pick<CliContext, "validateNode" | "planAdoption"> = {},
): Promise<CliRun> {
  const out: string[] = [];
  const err: string[] = [];
  const context = {
    stdout: { write: (text: string) => out.push(text) },
    stderr: { write: (text: string) => err.push(text) },
    env,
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
