import { chmod, mkdir, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { registerRun } from "../../../src/commands/run.js";
import { NEEDS_ROOT } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";

const ORDINARY_USER = 65_534;
const isRoot = process.geteuid?.() === 0;

/** Runs `quorate run` for n1 with `dataDir`, up to the point where the sidecar would start. */
async function run(directory: string, dataDir: string) {
  const file = join(directory, "quorate.yaml");
  const n2 = "n2: { host: 127.0.0.1, port: 7433, data_dir: other, postgres: { port: 5433 } }";
  await writeFile(
    file,
    `cluster: shop\nnodes:\n  n1: { host: 127.0.0.1, data_dir: ${dataDir} }\n  ${n2}\npolicy: majority\n`,
  );
  // Root can write anywhere, so switch to an unprivileged user for the duration of the command.
  if (isRoot) process.seteuid?.(ORDINARY_USER);
  const prepare = async () => () => Promise.reject(new Error("started"));
  try {
    return await cli(["run", "-c", file, "--node", "n1"], [registerRun(prepare)]);
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
}

/** Creates a directory with a subdirectory `lib` that only root can write to. */
async function dirWithReadOnlyLib(): Promise<string> {
  const directory = await tempDir();
  await chmod(directory, 0o755);
  await mkdir(join(directory, "lib"), { mode: isRoot ? 0o755 : 0o555 });
  return directory;
}

describe("the data directory of quorate run", () => {
  test("is created with its parents", async () => {
    const directory = await tempDir();
    await chmod(directory, 0o777);
    expect((await run(directory, "a/n1")).stderr).toMatch(/^started$/m);
    expect((await stat(join(directory, "a/n1"))).isDirectory()).toBe(true);
  });

  test("if it cannot be created, the error names the key, the user and the command to run", async () => {
    const directory = await dirWithReadOnlyLib();
    const { code, stderr } = await run(directory, "lib/shop/n1");
    const path = join(directory, "lib/shop/n1");
    expect(code).toBe(1);
    expect(errorCode({ stderr })).toBe("data_dir_unusable");
    expect(stderr).toMatch(new RegExp(`^data_dir: .* ${path} `, "m"));
    expect(stderr).toContain(String(isRoot ? ORDINARY_USER : process.geteuid?.()));
    expect(stderr).toMatch(/sudo install -d -o \S+ \S+lib\/shop\/n1/);
  });

  test("if it contains another user's data, the hint is to change its owner", NEEDS_ROOT, async () => {
    const directory = await dirWithReadOnlyLib();
    await mkdir(join(directory, "lib/pgdata"));
    const { code, stderr } = await run(directory, "lib");
    expect(code).toBe(1);
    expect(stderr).toMatch(/sudo chown -R \S+ \S+lib/);
    expect(stderr).not.toContain("sudo install");
  });

  test("if a parent is a file, the error includes the system error and the key", async () => {
    const directory = await tempDir();
    await chmod(directory, 0o777);
    await writeFile(join(directory, "file"), "");
    const { code, stderr } = await run(directory, "file/n1");
    expect(code).toBe(1);
    expect(stderr).toMatch(/data_dir: .* \S+file\/n1 .*ENOTDIR/);
  });
});
