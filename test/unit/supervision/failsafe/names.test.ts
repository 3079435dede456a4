import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { readProcess } from "../../../../src/platform/process/proc_table.js";
import { namedBashScript } from "../../../../src/platform/process/process_name.js";
import { isReadyFailsafe } from "../../../../src/supervision/failsafe/names.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

const POLL = { timeout: 20_000, interval: 20 };
const DATA_DIR = `/nowhere/${process.pid}/pgdata`;

/** Starts a process with the name and command line of a failsafe process. */
async function startAs(name: string, argv0: string, dataDir = DATA_DIR) {
  const { args, env } = namedBashScript(name, "read -r", "quorate-failsafe");
  const child = spawn("bash", [...args, dataDir], { argv0, env: { ...process.env, ...env } });
  onTestFinished(() => void child.kill("SIGKILL"));
  const pid = child.pid ?? 0;
  await expect.poll(() => readProcess(pid)?.name, POLL).toBe(name);
  return { pid, kill: () => child.kill("SIGKILL") };
}

test.for([
  ["quorate-lease", DATA_DIR, true],
  ["quorate-start", DATA_DIR, false],
  ["quorate-lease", "/another/pgdata", false],
] as const)("whether a successor named %s is ready (case %$)", NEEDS_LINUX, async ([name, dataDir, isReady]) => {
  const { pid } = await startAs(name, process.execPath, dataDir);
  expect(await isReadyFailsafe(pid, DATA_DIR)).toBe(isReady);
});
