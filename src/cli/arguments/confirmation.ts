/** Confirmation prompts for destructive commands. */

import { createInterface } from "node:readline/promises";
import type { TextPrompter, UserTerminal } from "../../admin/context.js";

export function terminalPrompter(): TextPrompter {
  const { stdin, stderr } = process;
  const readLine = async (question: string) => {
    // Prompt on stderr, because stdout must contain only JSON with `-o json`.
    const lines = createInterface({ input: stdin, output: stderr });
    const reply = new Promise<string>((resolve) => {
      lines.once("close", () => resolve(""));
      lines.question(`${question} `).then(resolve, () => resolve(""));
    });
    const typed = await reply;
    lines.close();
    return typed;
  };
  return {
    isTty: stdin.isTTY === true && stderr.isTTY === true,
    readLine,
    confirm: async (question) => /^y(es)?$/i.test((await readLine(`${question} [y/N]`)).trim()),
  };
}

export const TERMINAL_OPERATOR: UserTerminal = { interrupts: process, prompter: terminalPrompter() };
