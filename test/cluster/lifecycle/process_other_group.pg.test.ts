/** The kernel hides the working directory of a process that has the same user as the sidecar, but another group. */
import { chmod, chown, mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { listByDataDir } from "../../../src/platform/process/proc_table.js";
import { programOutput } from "../../../src/platform/process/run_program.js";
import { readPostmasterPid } from "../../../src/postgres/data_directory/postmaster_pid.js";
import { stopFast } from "../../../src/postgres/server/fence.js";
import { STOP_DEADLINE_MS } from "../../../src/postgres/server/instance.js";
import { firstSkip, NEEDS_LINUX, NEEDS_ROOT } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { binaries } from "../server_harness/instance.js";
import { otherUid } from "../server_harness/local_clients.js";

const MODULE = new URL("../../../src/platform/process/proc_table.ts", import.meta.url).href;
const SCRIPT = `
  const { listByDataDir } = await import(${JSON.stringify(MODULE)});
  const [, uid, dataDir] = process.argv;
  process.setgid(Number(uid));
  process.setuid(Number(uid));
  let listed;
  try { listed = (await listByDataDir(dataDir)).map(({ pid }) => pid); } catch (error) { listed = error.code; }
  process.stdout.write(JSON.stringify(listed));
`;

test("a server with another group and a relative -D belongs to its own directory, and to no other", {
  ...firstSkip(NEEDS_ROOT, NEEDS_LINUX),
  tags: ["gate", "gate-newest"],
}, async () => {
  // Not the user of the other tests, whose sidecars would have to judge this server too.
  const uid = otherUid();
  const dir = await tempDir();
  await chown(dir, uid, uid);
  await chmod(dir, 0o755);
  const [dataDir, otherDir] = [join(dir, "data"), join(dir, "other")];
  const options = { user: { uid, gid: uid + 1, drop: true }, cwd: dir, timeoutMs: 120_000 };
  await programOutput(join(binaries.binDir, "initdb"), ["-N", "-U", "postgres", "-D", "data"], options);
  const start = ["-D", "data", "-l", "log", "-w", "-o", "-c listen_addresses= -k .", "start"];
  onTestFinished(() => stopFast({ dataDir, deadlineMs: STOP_DEADLINE_MS }));
  await programOutput(join(binaries.binDir, "pg_ctl"), start, options);
  await mkdir(otherDir);
  await chown(otherDir, uid, uid);
  const listAsUser = async (path: string): Promise<unknown> => {
    const args = ["--import", "tsx", "--input-type=module", "-e", SCRIPT, String(uid), path];
    return JSON.parse(await programOutput(process.execPath, args, { timeoutMs: options.timeoutMs }));
  };

  const pids = (await listByDataDir(dataDir)).map(({ pid }) => pid);
  expect(pids).toContain((await readPostmasterPid(dataDir))?.pid);
  expect(await listAsUser(dataDir)).toEqual(pids);
  expect(await listAsUser(otherDir)).toEqual([]);

  // The server stops by itself only at its next check of this file, a minute after its start.
  const lock = join(dataDir, "postmaster.pid");
  await rename(lock, `${lock}.away`);
  const withoutLock = await listAsUser(dataDir).finally(() => rename(`${lock}.away`, lock));
  expect(withoutLock).toBe("process_not_inspectable");
});
