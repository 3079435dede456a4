import { type ChildProcess, execFile, spawn } from "node:child_process";
import { constants, openSync, writeSync } from "node:fs";
import { chmod, chown, copyFile, mkdir, rm, stat, symlink } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { listByDataDir } from "../../../../src/platform/process/proc_table.js";
import { readTitle } from "../../../../src/platform/process/titles.js";
import { bundledScript } from "../../../support/bundled_script.js";
import { NEEDS_ROOT } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";

const run = promisify(execFile);
/** The usual uid of `nobody`. Any user other than root works. */
const UID = 65534;
const SOURCE = `
  import { listByDataDir } from "../../../../src/platform/process/proc_table.js";
  let listed;
  try { listed = (await listByDataDir(process.argv[1])); } catch (error) { listed = error.message; }
  process.stdout.write(JSON.stringify({ listed }));
`;
const SCRIPT = await bundledScript(SOURCE, import.meta.url);

/** Runs the script as root without CAP_SYS_PTRACE, as in most containers. */
async function listWithoutPtrace(dataDir: string, env: Readonly<Record<string, string>> = {}): Promise<ListResult> {
  const node = [process.execPath, "--input-type=module", "-e", SCRIPT, dataDir];
  const assignments = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const { stdout } = await run("/usr/bin/setpriv", [
    "--bounding-set=-sys_ptrace",
    "/usr/bin/env",
    ...assignments,
    ...node,
  ]);
  return JSON.parse(stdout) as ListResult;
}

async function listAsUser(dataDir: string): Promise<ListResult> {
  const node = [process.execPath, "--input-type=module", "-e", SCRIPT, dataDir];
  const { stdout } = await run("/usr/bin/setpriv", [`--reuid=${UID}`, `--regid=${UID}`, "--clear-groups", ...node]);
  return JSON.parse(stdout) as ListResult;
}

/** Returns a full pipe, so that a write to it blocks forever. */
async function fullPipe(): Promise<number> {
  const path = join(await tempDir(), "pipe");
  await run("mkfifo", [path]);
  const both = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  expect(() => {
    for (;;) writeSync(both, Buffer.alloc(4096));
  }).toThrow("EAGAIN");
  return openSync(path, constants.O_WRONLY);
}

interface ListResult {
  /** The processes, or the error message. */
  readonly listed: readonly { readonly pid: number }[] | string;
}

describe("listing processes as root without CAP_SYS_PTRACE", NEEDS_ROOT, () => {
  let child: ChildProcess | undefined;
  afterEach(() => child?.kill("SIGKILL"));

  /** Starts a process named `postgres` in its own directory, like a postmaster. */
  async function fakePostgres(
    gid = UID,
    named = true,
    args = ["-c", "read"],
    stdout: number | "ignore" = "ignore",
    name = "postgres",
  ): Promise<{ readonly dataDir: string; readonly pid: number }> {
    const root = await tempDir();
    const dataDir = join(root, "pgdata");
    const binary = join(root, "postgres");
    await chmod(root, 0o755);
    await mkdir(dataDir);
    await chown(dataDir, UID, UID);
    await copyFile("/bin/bash", binary);
    await chmod(binary, (await stat(binary)).mode | 0o555);
    if (name !== "postgres") await symlink(binary, join(root, name));
    child = spawn(join(root, name), [...args, ...(named ? ["-D", dataDir] : [])], {
      cwd: dataDir,
      uid: UID,
      gid,
      stdio: ["pipe", stdout, "ignore"],
    });
    if (child.pid === undefined) throw new Error("could not start the fake postgres process");
    return { dataDir, pid: child.pid };
  }

  // The systemd units of some distributions start it as `postmaster`.
  it.each(["postgres", "postmaster"])(
    "finds another user's %s process through a child that runs as that user",
    async (name) => {
      const { dataDir, pid } = await fakePostgres(UID, true, ["-c", "read"], "ignore", name);
      expect((await listByDataDir(dataDir)).map((process) => process.pid)).toEqual([pid]);
      const result = await listWithoutPtrace(dataDir);
      expect(result.listed).toMatchObject([{ pid }]);
      await rm(dataDir, { recursive: true });
      await mkdir(dataDir);
      await chown(dataDir, UID, UID);
      expect((await listWithoutPtrace(dataDir)).listed, "a process in another working directory").toEqual([]);
    },
  );

  it("fails instead of returning an empty list without bash and without -D on the command line", async () => {
    const { dataDir, pid } = await fakePostgres(UID, false);
    const result = await listWithoutPtrace(dataDir, { PATH: "/nonexistent" });
    expect(result.listed).toMatch(new RegExp(`\\b${pid}\\b`));
    expect(result.listed).toContain(dataDir);
  });

  it("ignores a process that only prints its version", async () => {
    const { dataDir, pid } = await fakePostgres(UID, false, ["--version"], await fullPipe());
    expect((await listWithoutPtrace(dataDir, { PATH: "/nonexistent" })).listed).toEqual([]);
    expect(await readTitle(pid), "the process is still running").toContain("--version");
  });

  it("uses the command line to find the data directory of a server that runs with another group", async () => {
    const { dataDir, pid } = await fakePostgres(1);
    const otherDir = join(dataDir, "..", "own");
    await mkdir(otherDir);
    await chown(otherDir, UID, UID);
    expect(await listAsUser(dataDir)).toMatchObject({ listed: [{ pid }] });
    expect(await listAsUser(otherDir)).toEqual({ listed: [] });
  });

  it("does not resolve a relative -D against its own working directory, and reports the command line", async () => {
    const { dataDir, pid } = await fakePostgres(1, false, ["-c", "read", "-D", "."]);
    const { listed } = await listAsUser(dataDir);
    expect(listed).toContain(`/proc/${pid}/cwd`);
    expect(listed).toContain("-c read -D .");
  });

  it("finds a server after one of another group", async () => {
    await fakePostgres(1);
    const first = child;
    onTestFinished(() => void first?.kill("SIGKILL"));
    const { dataDir, pid } = await fakePostgres();
    expect(await listWithoutPtrace(dataDir)).toMatchObject({ listed: [{ pid }] });
  });

  it("ignores a process of root that is named postgres, such as an init script", async () => {
    const { dataDir } = await fakePostgres();
    const script = spawn(join(dataDir, "..", "postgres"), ["-c", "read"], { stdio: ["pipe", "ignore", "ignore"] });
    onTestFinished(() => void script.kill("SIGKILL"));
    expect(await listAsUser(dataDir)).toMatchObject({ listed: [{ pid: child?.pid }] });
  });

  it("ignores a server of a user other than the owner of the data directory", async () => {
    const { dataDir } = await fakePostgres();
    await chown(dataDir, 1, 1);
    expect((await listWithoutPtrace(dataDir, { PATH: "/nonexistent" })).listed).toEqual([]);
  });
});
