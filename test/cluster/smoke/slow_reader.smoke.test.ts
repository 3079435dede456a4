import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";

const PIPE_BYTES = 65_536;
/** Waits for the first line, and then for longer than a finished command may take to exit. */
const STALL = "read -r line; sleep 6";

/** The manual page is the longest output that needs no cluster. Rejects unless the command exits with 0. */
function manPageTo(reader: string) {
  const script = `set -o pipefail; "$0" "$1" man | { ${reader}; }`;
  return promisify(execFile)("bash", ["--norc", "-c", script, process.execPath, quorateCommand()]);
}

test("a slow reader receives the whole output, or ends the command by closing the pipe", async () => {
  const [fast, slow, closed] = await Promise.all([
    manPageTo("read -r line; wc -c"),
    manPageTo(`${STALL}; wc -c`),
    manPageTo(STALL),
  ]);
  expect(Number(fast.stdout)).toBeGreaterThan(PIPE_BYTES);
  expect(slow).toEqual({ stdout: fast.stdout, stderr: "" });
  expect(closed).toEqual({ stdout: "", stderr: "" });
});
