import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { isLocked, type Lock, lockDirectory } from "../../../../src/sidecar/state_files/lock.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";

const NAME = "quorate.lock";

async function acquire(directory: string): Promise<Lock> {
  const result = await lockDirectory(directory);
  if (result.kind === "refused") throw new Error(result.message);
  return result.lock;
}

/** Writes a lock file with a modified owner, to simulate a process that has exited. */
async function writeStaleLock(directory: string, changes: object = {}): Promise<void> {
  const lock = await acquire(directory);
  const owner = JSON.parse(await readFile(lock.path, "utf8")) as object;
  await writeFile(lock.path, JSON.stringify({ ...owner, token: "dead", ...changes }));
}

describe("state directory lock", () => {
  test("is exclusive, reports the owner's pid, and is free after release", async () => {
    const directory = await tempDir();
    const lock = await acquire(directory);
    const second = await lockDirectory(directory);
    expect(second).toMatchObject({ kind: "refused", ownerPid: process.pid });
    expect(second.kind === "refused" && second.message).toContain(String(process.pid));
    await lock.release();
    expect(await readdir(directory)).toEqual([]);
    await (await acquire(directory)).release();
  });

  test("is held while its owner runs, and can be taken after the owner is killed", NEEDS_LINUX, async () => {
    const directory = await tempDir();
    const child = spawn("sleep", ["60"], { stdio: "ignore" });
    const pid = child.pid ?? 0;
    const stat = await readFile(`/proc/${pid}/stat`, "utf8");
    const startTicks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    await writeStaleLock(directory, { pid, startTicks });
    expect(await lockDirectory(directory)).toMatchObject({ kind: "refused", ownerPid: pid });
    child.kill("SIGKILL");
    await new Promise((resolve) => child.once("exit", resolve));
    await (await acquire(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test("is stale if the pid was reused by another process", NEEDS_LINUX, async () => {
    const directory = await tempDir();
    await writeStaleLock(directory, { startTicks: "1" });
    await acquire(directory);
  });

  test("is stale if it predates the last boot", async () => {
    const directory = await tempDir();
    await writeStaleLock(directory, { bootId: "another" });
    await acquire(directory);
  });

  test("is taken by exactly one of many contenders that find it stale", async () => {
    for (let round = 0; round < 20; round++) {
      const directory = await tempDir();
      await writeStaleLock(directory, { startTicks: "1" });
      const results = await Promise.all(Array.from({ length: 8 }, () => lockDirectory(directory)));
      expect(results.filter(({ kind }) => kind === "locked")).toHaveLength(1);
      expect(await readdir(directory)).toEqual([NAME]);
    }
  });

  test("is taken over if an earlier takeover died before completing", async () => {
    const directory = await tempDir();
    await writeStaleLock(directory, { startTicks: "1" });
    const heir = { pid: process.pid, startTicks: "2", bootId: null, token: "heir" };
    await writeFile(join(directory, `${NAME}.dead.heir`), JSON.stringify(heir));
    await (await acquire(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test.each([
    ["empty", ""],
    ["zero-filled", "\0".repeat(120)],
    ["truncated", '{"pid":1,"startTi'],
    ["truncated and zero-filled", '{"p\0\0\0\0'],
  ])("is stale if a power failure left it %s, and exactly one contender takes it", async (_, content) => {
    const directory = await tempDir();
    await writeFile(join(directory, NAME), content);
    expect(await isLocked(directory)).toBe(false);
    const results = await Promise.all(Array.from({ length: 8 }, () => lockDirectory(directory)));
    expect(results.filter(({ kind }) => kind === "locked")).toHaveLength(1);
    expect(await readdir(directory)).toEqual([NAME]);
  });

  test("is stale if both the lock file and the heir file are empty", async () => {
    const directory = await tempDir();
    const token = createHash("sha256").update(NAME).digest("hex").slice(0, 24);
    await writeFile(join(directory, NAME), "");
    await writeFile(join(directory, `${NAME}.${token}.heir`), "");
    await (await acquire(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test("leaves a file that is not a lock unchanged", async () => {
    const directory = await tempDir();
    await writeFile(join(directory, NAME), "mine");
    const result = await lockDirectory(directory);
    expect(result).toMatchObject({ kind: "refused", ownerPid: null, message: expect.stringContaining(NAME) });
    expect(await readFile(join(directory, NAME), "utf8")).toBe("mine");
  });
});
