import { spawn } from "node:child_process";
import { expect, onTestFinished } from "vitest";

/** The usual uid of `nobody`. */
export const ANOTHER_USER = 65534;
const START_TIMEOUT_MS = 60_000;

/**
 * Runs a script as another user in place of a sidecar. The script receives the port and prints `listens` once bound.
 * @returns a function that returns the output so far.
 */
export async function listenAsAnotherUser(script: string, port: number): Promise<() => string> {
  const child = spawn(process.execPath, ["-e", script, String(port)], {
    uid: ANOTHER_USER,
    gid: ANOTHER_USER,
    cwd: "/",
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  child.stdout.on("data", (text: Buffer) => {
    output += text;
  });
  await expect.poll(() => output, { timeout: START_TIMEOUT_MS }).toBe("listens\n");
  return () => output;
}
