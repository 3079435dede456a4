/** Confirmation prompts for destructive commands. */

import { createInterface } from "node:readline/promises";
import type { Person, TypedAnswerer } from "../../admin/context.js";

export function terminalAnswerer(): TypedAnswerer {
  const { stdin, stderr } = process;
  const said = async (question: string) => {
    // Prompt on stderr, because stdout must contain only JSON with `-o json`.
    const lines = createInterface({ input: stdin, output: stderr });
    const given = new Promise<string>((resolve) => {
      lines.once("close", () => resolve(""));
      lines.question(`${question} `).then(resolve, () => resolve(""));
    });
    const typed = await given;
    lines.close();
    return typed;
  };
  return {
    isTty: stdin.isTTY === true && stderr.isTTY === true,
    said,
    yes: async (question) => /^y(es)?$/i.test((await said(`${question} [y/N]`)).trim()),
  };
}

export const PERSON: Person = { interrupts: process, answerer: terminalAnswerer() };
