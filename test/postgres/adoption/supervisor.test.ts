import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { listChildren, signal } from "../../../src/platform/proc_table.js";
import { supervisorOf } from "../../../src/postgres/adoption/supervisor.js";
import { tempDir } from "../../temp_dir.js";

function started(program: string, args: readonly string[], env: NodeJS.ProcessEnv = process.env): ChildProcess {
  const child = spawn(program, args, { env, stdio: ["pipe", "ignore", "ignore"] });
  onTestFinished(() => {
    // Programs of the shell's profile may end meanwhile.
    for (const grandchild of listChildren(child.pid ?? 0)) signal(grandchild, "SIGKILL");
    child.kill("SIGKILL");
  });
  return child;
}

async function childOf({ pid = 0 }: ChildProcess): Promise<number> {
  await expect.poll(() => listChildren(pid).length).toBe(1);
  return listChildren(pid)[0]?.pid ?? 0;
}

test("a script that starts a program again and again is named", async () => {
  const script = join(await tempDir(), "pg_keeper");
  await writeFile(script, "#!/bin/sh\nwhile true; do sleep 60; done\n", { mode: 0o755 });
  const keeper = started(script, []);
  expect(supervisorOf(await childOf(keeper))).toEqual({ pid: keeper.pid, command: `/bin/sh ${script}` });
});

test("any program that nobody knows is named, such as the one that runs this test", async () => {
  const child = started("sleep", ["60"]);
  expect(supervisorOf(child.pid ?? 0)?.pid).toBe(process.pid);
});

test("a shell in which a person has typed the command starts nothing again", async () => {
  const shell = started("bash", ["--login"]);
  shell.stdin?.write("sleep 60\n");
  expect(supervisorOf(await childOf(shell))).toBeNull();
});

test("what pg_ctl has started has only been inherited by its parent", async () => {
  const child = started("sleep", ["60"], { ...process.env, PG_GRANDPARENT_PID: "4711" });
  await expect.poll(() => supervisorOf(child.pid ?? 0)).toBeNull();
});

test("what a program has left that ended has only been inherited by its parent, as after Patroni", async () => {
  // The shell begins a session, starts the program, and ends.
  const starter = spawn("sh", ["-c", "sleep 60 >&- & echo $!"], {
    detached: true,
    stdio: ["ignore", "pipe", "ignore"],
  });
  const pid = Number(await text(starter.stdout));
  onTestFinished(() => void process.kill(pid, "SIGKILL"));
  await expect.poll(() => supervisorOf(pid)).toBeNull();
});
