import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { readProcess } from "../../../../src/platform/process/proc_table.js";
import { namedBashScript, setProcessName } from "../../../../src/platform/process/process_name.js";
import { announceReady, isReadyFailsafe } from "../../../../src/supervision/failsafe/names.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

const POLL = { timeout: 20_000, interval: 20 };
const DATA_DIR = `/nowhere/${process.pid}/pgdata`;
const ownName = () => readProcess(process.pid)?.name;

/** Starts a process with the name and command line of a failsafe process. */
async function startAs(name: string, argv0: string, dataDir = DATA_DIR) {
  const { args, env } = namedBashScript(name, "read -r", "quorate-failsafe");
  const child = spawn("bash", [...args, dataDir], { argv0, env: { ...process.env, ...env } });
  onTestFinished(() => void child.kill("SIGKILL"));
  const pid = child.pid ?? 0;
  await expect.poll(() => readProcess(pid)?.name, POLL).toBe(name);
  return { pid, kill: () => child.kill("SIGKILL") };
}

function announce(): Promise<void> {
  const name = ownName() ?? "";
  onTestFinished(() => setProcessName(name));
  return announceReady(DATA_DIR);
}

test.for(["quorate-failsaf", "quorate-start"])(
  "keeps the name that 0.7.0 waits for until its process %s has exited",
  NEEDS_LINUX,
  async (name) => {
    const old = await startAs(name, process.execPath);
    await announce();
    expect(ownName()).toBe("quorate-failsaf");
    old.kill();
    await expect.poll(ownName, POLL).toBe("quorate-lease");
  },
);

test("takes its name at once beside this version, and beside 0.7.0 on another node", NEEDS_LINUX, async () => {
  await startAs("quorate-failsaf", "quorate-lease");
  await startAs("quorate-failsaf", process.execPath, "/another/pgdata");
  await announce();
  expect(ownName()).toBe("quorate-lease");
});

test.for([
  ["quorate-lease", DATA_DIR, true],
  ["quorate-failsaf", DATA_DIR, true],
  ["quorate-start", DATA_DIR, false],
  ["quorate-lease", "/another/pgdata", false],
] as const)("whether a successor named %s is ready (case %$)", NEEDS_LINUX, async ([name, dataDir, isReady]) => {
  const { pid } = await startAs(name, process.execPath, dataDir);
  expect(await isReadyFailsafe(pid, DATA_DIR)).toBe(isReady);
});
