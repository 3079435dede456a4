import { describe, expect, test } from "vitest";
import { runProgram } from "../../../../src/platform/process/run_program.js";
import { startChild } from "../../../../src/platform/process/start_child.js";
import { bundledScript } from "../../../support/bundled_script.js";
import { NEEDS_ROOT } from "../../../support/runner/skip.js";

/** Has no other processes, which would count against the limit. */
const UID = 65_431;

/** Prints what the callers report, and whether any of them has signaled a child that has no PID. */
const SOURCE = `
  import { ChildProcess, execFileSync } from "node:child_process";
  import { openSync } from "node:fs";
  import { setImmediate } from "node:timers/promises";
  import { Guard } from "../../../../src/features/pooler/service/guard.js";
  import { RootShell } from "../../../../src/platform/process/root_shell.js";
  import { runProgram } from "../../../../src/platform/process/run_program.js";
  import { FencingWatchdog } from "../../../../src/supervision/fencing_watchdog/fencing_watchdog.js";
  const code = process.argv.at(-1);
  let signalsWithoutPid = 0;
  const { kill } = ChildProcess.prototype;
  ChildProcess.prototype.kill = function (name) {
    return this.pid === undefined ? ++signalsWithoutPid : kill.call(this, name);
  };
  const causes = [];
  const watchdog = await FencingWatchdog.prepare({
    dataDir: "/nonexistent", stateDir: "/nonexistent", user: { drop: false }, suspendLimitMs: 1000,
    nowMs: () => 0, fence() {}, warn: (_, cause) => causes.push(cause.message),
  });
  const limit = (option) => execFileSync("prlimit", ["--pid", String(process.pid), option]);
  if (code === "ENOENT") process.env.PATH = "/nonexistent";
  if (code === "E2BIG") process.env.TZ = "x".repeat(200_000);
  if (code === "EAGAIN") {
    limit("--nproc=1");
    process.setuid(${UID});
  }
  if (code === "EMFILE") {
    limit("--nofile=100");
    try { for (;;) openSync("/dev/null"); } catch {}
  }
  // The larger key does not fit into a pipe, as if the watchdog were not reading.
  const update = (key) => ({ allowanceMs: 1000, graceMs: 0, onExpiry: "fence", left: null, plan: { key } });
  const armed = watchdog.arm(update("k"));
  watchdog.renew(update("k".repeat(1_000_000)), 0);
  await armed;
  await setImmediate();
  const failures = { program: await runProgram("cat", [], { input: "text" }).catch((error) => error.code) };
  if (code !== "ENOENT") {
    const shell = new RootShell({ name: "shell", script: "", args: [], env: process.env, exitMessage: "exited" });
    failures.shell = await shell.request("").catch((error) => error.code);
  }
  if (code === "EAGAIN" || code === "EMFILE") {
    const guard = Guard.watch({ pid: 1, startTicks: "0" }, "");
    guard.arm(1);
    failures.isGuardRunning = guard.isRunning;
  }
  const reports = causes.filter((cause) => cause.includes("spawn") && cause.includes(code)).length;
  console.log(JSON.stringify({ signalsWithoutPid, isWatchdogRunning: watchdog.running, reports, ...failures }));
`;

test("a program that does not exist yields no child, and the reason afterwards", async () => {
  const reason = Promise.withResolvers<Error>();
  expect(startChild("/nonexistent", [], {}, reason.resolve)).toBeNull();
  expect(await reason.promise).toMatchObject({ code: "ENOENT" });
});

describe("a process whose children fail to start", NEEDS_ROOT, () => {
  const script = bundledScript(SOURCE, import.meta.url);

  test.for([
    ["ENOENT", {}],
    // Like ENOMEM, this makes `spawn` throw.
    ["E2BIG", { shell: "E2BIG" }],
    ["EAGAIN", { shell: "EAGAIN", isGuardRunning: false }],
    ["EMFILE", { shell: "EMFILE", isGuardRunning: false }],
  ] as const)("survives %s, reports it, and signals no other process", async ([code, others]) => {
    const options = { input: await script, processGroup: true, timeoutMs: 60_000 };
    const args = ["--input-type=module", "-", code];
    const { failure, stdout, stderr } = await runProgram(process.execPath, args, options);
    expect(failure, stderr).toBeNull();
    const expected = { signalsWithoutPid: 0, isWatchdogRunning: false, reports: 1, program: code, ...others };
    expect(JSON.parse(stdout)).toEqual(expected);
  });
});
