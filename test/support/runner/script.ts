import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished } from "vitest";

/** Runs a test program that has its own command line, and expects exit code 0. Its output is the message of a failure. */
export async function expectScriptPasses(script: string, ...args: string[]): Promise<void> {
  const child = spawn(process.execPath, ["--import", "tsx", script, ...args], { stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  // Stops the script after a timeout. The scripts remove their clusters on SIGTERM.
  onTestFinished(async () => {
    child.kill();
    await closed;
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
  const [code] = await closed;
  if (code !== 0) process.stderr.write(output);
  expect(code, output.slice(-2_000)).toBe(0);
}
