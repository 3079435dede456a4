import { type ChildProcess, execFile, spawn } from "node:child_process";
import { chmod, realpath } from "node:fs/promises";
import { promisify } from "node:util";
import { afterEach, describe, expect, it } from "vitest";
import { inspectAsOwner } from "../../../src/local_cluster/proc_files.js";
import { bundledScript } from "../../support/bundled_script.js";
import { NEEDS_ROOT } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";

const run = promisify(execFile);
/** The user `nobody` on most systems. Any user other than root would work. */
const NOBODY = { uid: 65534, gid: 65534 };
const SOURCE = `
  import { hasVariable, listProc } from "../../../src/local_cluster/proc_files.js";
  const entry = listProc().find(({ pid }) => pid === Number(process.argv[1]));
  process.stdout.write(JSON.stringify({ ...entry, has: hasVariable(entry, "QUORATE_DEMO_HOME", process.argv[2]) }));
`;
const SCRIPT = await bundledScript(SOURCE, import.meta.url);

describe("processes of another user", NEEDS_ROOT, () => {
  let child: ChildProcess | undefined;
  afterEach(() => child?.kill("SIGKILL"));

  it("are inspected as their owner, even if root lacks CAP_SYS_PTRACE", async () => {
    const dir = await realpath(await tempDir());
    await chmod(dir, 0o755);
    const env = { QUORATE_DEMO_HOME: dir, QUORATE_SUPERUSER_PASSWORD: "secret", OTHER: "x" };
    child = spawn("/bin/sleep", ["60"], { ...NOBODY, cwd: dir, env, stdio: "ignore" });
    const pid = child.pid ?? 0;
    const inside = { cwd: dir, variables: [`QUORATE_DEMO_HOME=${dir}`] };
    await expect.poll(() => inspectAsOwner(NOBODY, [pid, 1]), { timeout: 10_000 }).toEqual(new Map([[pid, inside]]));
    const node = [process.execPath, "--input-type=module", "-e", SCRIPT, `${pid}`, dir];
    const { stdout } = await run("setpriv", ["--bounding-set=-sys_ptrace", ...node]);
    expect(JSON.parse(stdout)).toMatchObject({ pid, executable: "sleep", ...inside, has: true });
  });
});
