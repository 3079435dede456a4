import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { findSupervisor } from "../../../../../src/features/adoption/service/supervisor.js";
import { listChildren, signal } from "../../../../../src/platform/process/proc_table.js";
import { tempDir } from "../../../../support/temp_dir.js";

function spawnForTest(binary: string, args: readonly string[], env: NodeJS.ProcessEnv = process.env): ChildProcess {
  const child = spawn(binary, args, { env, stdio: ["pipe", "ignore", "ignore"] });
  onTestFinished(() => {
    // Processes started by the shell's profile may exit in the meantime.
    for (const grandchild of listChildren(child.pid ?? 0)) signal(grandchild, "SIGKILL");
    child.kill("SIGKILL");
  });
  return child;
}

async function childOf({ pid = 0 }: ChildProcess): Promise<number> {
  await expect.poll(() => listChildren(pid).length).toBe(1);
  return listChildren(pid)[0]?.pid ?? 0;
}

test("reports a script that restarts the process in a loop", async () => {
  const script = join(await tempDir(), "pg_keeper");
  await writeFile(script, "#!/bin/sh\nwhile true; do sleep 60; done\n", { mode: 0o755 });
  const supervisor = spawnForTest(script, []);
  expect(await findSupervisor(await childOf(supervisor))).toEqual({
    pid: supervisor.pid,
    command: `/bin/sh ${script}`,
  });
});

test("reports any unknown parent process, such as the test runner", async () => {
  const child = spawnForTest("sleep", ["60"]);
  expect((await findSupervisor(child.pid ?? 0))?.pid).toBe(process.pid);
});

test("does not report an interactive shell", async () => {
  // The user's profile would start other children, and may leave a lock behind when the shell is killed.
  const shell = spawnForTest("bash", ["--login"], { ...process.env, HOME: "/nonexistent" });
  shell.stdin?.write("sleep 60\n");
  expect(await findSupervisor(await childOf(shell))).toBeNull();
});

test("does not report the parent that inherited a process started by pg_ctl", async () => {
  const child = spawnForTest("sleep", ["60"], { ...process.env, PG_GRANDPARENT_PID: "4711" });
  await expect.poll(() => findSupervisor(child.pid ?? 0)).toBeNull();
});

test("does not report the parent that inherited an orphan, as after Patroni has exited", async () => {
  // The shell creates a session, starts the process and exits.
  const starter = spawn("sh", ["-c", "sleep 60 >&- & echo $!"], {
    detached: true,
    stdio: ["ignore", "pipe", "ignore"],
  });
  const pid = Number(await text(starter.stdout));
  onTestFinished(() => void process.kill(pid, "SIGKILL"));
  await expect.poll(() => findSupervisor(pid)).toBeNull();
});
