import { createInterface } from "node:readline/promises";
import { buffer } from "node:stream/consumers";
import { decodeUserText } from "../platform/user_text.js";

/** Reads a line from the terminal without echo, or else all of standard input without its final line break. */
export async function readSecret(prompt: string): Promise<string> {
  if (process.stdin.isTTY !== true) return decodeUserText(await buffer(process.stdin)).replace(/\r?\n$/, "");
  // Without an output, the interface echoes nothing.
  const lines = createInterface({ input: process.stdin, terminal: true, historySize: 0 });
  process.stderr.write(prompt);
  const typed = await new Promise<string>((resolve) => lines.once("line", resolve).once("close", () => resolve("")));
  lines.close();
  process.stderr.write("\n");
  return typed;
}
