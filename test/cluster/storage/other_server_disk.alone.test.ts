import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, realpath, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { StallingDisks } from "../../../bench/stalling_disk.js";
import { diskProblems, sharedDiskProblems } from "../../../src/postgres/monitoring/disk_monitor.js";
import { until } from "../harness/waiting.js";

test("the hung disk of another server does not block the check of this node's disks", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  context.skip(!existsSync("/dev/loop-control"), "no loop devices");
  const root = await realpath(await mkdtemp(join(tmpdir(), "quorate-disks-")));
  const [other, plain, linked] = [join(root, "other"), join(root, "plain"), join(root, "linked")];
  const disks = new StallingDisks(root);
  await disks.mount(other);
  for (const dataDir of [other, plain, linked]) await mkdir(join(dataDir, "pg_tblspc"), { recursive: true });
  await mkdir(join(root, "fast/PG_15_202209061"), { recursive: true });
  await symlink(join(root, "fast"), join(linked, "pg_tblspc/16384"));
  await symlink("/bin/sleep", join(root, "postgres"));
  const server = spawn(join(root, "postgres"), ["600"], { cwd: other, stdio: "ignore" });
  onTestFinished(async () => {
    await disks.resume();
    server.kill("SIGKILL");
    await disks.unmount();
    await rm(root, { recursive: true });
  });
  await once(server, "spawn");

  const change = () =>
    spawn("sh", ["-c", "touch -m pg_tblspc && exec sync pg_tblspc"], { cwd: other, stdio: "ignore" });
  // The journal's first commit would wait before it has reached the inode.
  await once(change(), "exit");
  await disks.hang(other);
  // While the journal cannot write the directory's inode, an update of its access time waits.
  const { pid } = change();
  await until("the sync to wait for the journal", async () =>
    /jbd2/.test(await readFile(`/proc/${pid}/wchan`, "utf8")),
  );

  const blocked = expect(sharedDiskProblems(linked)).rejects.toMatchObject({ code: "other_server_hangs" });
  expect(await sharedDiskProblems(plain)).toEqual([]);
  expect(await diskProblems(linked)).toEqual([]);
  await blocked;
  await disks.resume();
  expect(await sharedDiskProblems(linked)).toEqual([]);
});
