import { spawn } from "node:child_process";
import { expect, onTestFinished } from "vitest";

/** The usual uid of `nobody`. */
export const ANOTHER_USER = 65534;

/**
 * Runs a script as another user in place of a sidecar. The script receives the port and prints `listens` once bound.
 * @returns a function that returns the output so far.
 */
export async function listenAsAnotherUser(program: string, port: number): Promise<() => string> {
  const stranger = spawn(process.execPath, ["-e", program, String(port)], {
    uid: ANOTHER_USER,
    gid: ANOTHER_USER,
    cwd: "/",
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void stranger.kill("SIGKILL"));
  let said = "";
  stranger.stdout.on("data", (text: Buffer) => {
    said += text;
  });
  await expect.poll(() => said).toBe("listens\n");
  return () => said;
}
