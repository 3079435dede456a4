import type { Prompter } from "../admin_client/context.js";

async function readLine(question: string): Promise<string> {
  const { createInterface } = await import("node:readline/promises");
  // Prompt on stderr, because stdout must contain only JSON with `-o json`.
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const typed = await new Promise<string>((resolve) => {
    lines.once("close", () => resolve(""));
    lines.question(`${question} `).then(resolve, () => resolve(""));
  });
  lines.close();
  return typed;
}

export const TERMINAL_PROMPTER: Prompter = {
  // Node.js opens standard input at its first use, which would make a pipe non-blocking for a child such as psql.
  get isTty() {
    return process.stdin.isTTY === true && process.stderr.isTTY === true;
  },
  readLine,
  confirm: async (question) => /^y(es)?$/i.test((await readLine(`${question} [y/N]`)).trim()),
};
