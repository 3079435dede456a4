/** Offers a suggestion only if it avoids the error of the typed command line. */

import { existsSync } from "node:fs";
import { type Command, CommanderError } from "commander";
import { CommandFailed, RejectedWord } from "../../admin_client/errors.js";
import { shellQuote } from "../../platform/shell_quote.js";
import type { CliContext } from "../context.js";
import { optionalConfig } from "./host_commands.js";
import { type CommandLine, type KnownNames, suggestCommand } from "./suggestions.js";

/** Builds a new program that has the command of this line, and prints nothing. */
type ProgramFor = (line: CommandLine) => Promise<Command>;

/** Returns a shell command, or null. */
export async function checkedSuggestion(
  context: CliContext,
  typed: CommandLine,
  error: unknown,
  programFor: ProgramFor,
): Promise<string | null> {
  const lines = suggestCommand(typed, await knownNames(context, typed), await programFor(typed));
  if (lines.length === 0) return null;
  for (const line of lines) {
    const isCorrected = isSyntaxError(error) || removesRejectedWord(error, typed, line);
    if (!isCorrected || !(await parses(await programFor(line), line))) return null;
  }
  return lines.map((line) => ["quorate", ...line.map(shellQuote)].join(" ")).join(" && ");
}

function isSyntaxError(error: unknown): boolean {
  return error instanceof CommanderError || (error instanceof CommandFailed && error.code === "unknown_command");
}

/** For any other error of a command's own checks, only running the suggestion could show whether it helps. */
function removesRejectedWord(error: unknown, typed: CommandLine, line: CommandLine): boolean {
  return error instanceof RejectedWord && hasWord(typed, error.word) && !hasWord(line, error.word);
}

/** The words after `--` are for another program. */
function hasWord(line: CommandLine, word: string): boolean {
  const own = line.includes("--") ? line.slice(0, line.indexOf("--")) : line;
  return own.some((each) => each === word || each.endsWith(`=${word}`));
}

/** Stops before the command's action. */
async function parses(program: Command, line: CommandLine): Promise<boolean> {
  program.hook("preAction", () => {
    throw new CommanderError(0, "parsed", "the command line is valid");
  });
  try {
    await program.parseAsync(line, { from: "user" });
    return true;
  } catch (error) {
    if (error instanceof CommanderError || error instanceof CommandFailed) return error.exitCode === 0;
    throw error;
  }
}

async function knownNames(context: CliContext, typed: CommandLine): Promise<KnownNames> {
  const at = typed.findIndex((word) => word === "-c" || word === "--config");
  const file = at === -1 ? undefined : typed[at + 1];
  // After `psql`, the value of -c may be a SQL statement.
  const config = await optionalConfig(context, file !== undefined && existsSync(file) ? file : undefined);
  return { cluster: config?.cluster ?? null, nodes: config?.nodes.map(({ id }) => id) ?? [] };
}
