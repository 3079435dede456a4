import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { isLocked, type Lock, lockDirectory } from "../../src/store/lock.js";
import { NEEDS_LINUX } from "../setup/skip.js";
import { tempDir } from "../temp_dir.js";

const NAME = "quorate.lock";

async function take(directory: string): Promise<Lock> {
  const result = await lockDirectory(directory);
  if (result.kind === "refused") throw new Error(result.message);
  return result.lock;
}

/** A lock of a process that is dead by now. */
async function plantDead(directory: string, changes: object = {}): Promise<void> {
  const lock = await take(directory);
  const owner = JSON.parse(await readFile(lock.path, "utf8")) as object;
  await writeFile(lock.path, JSON.stringify({ ...owner, token: "dead", ...changes }));
}

describe("lock of a state directory", () => {
  test("is taken once, refused to a second with the owner's pid, and free after release", async () => {
    const directory = await tempDir();
    const lock = await take(directory);
    const second = await lockDirectory(directory);
    expect(second).toMatchObject({ kind: "refused", ownerPid: process.pid });
    expect(second.kind === "refused" && second.message).toContain(String(process.pid));
    await lock.release();
    expect(await readdir(directory)).toEqual([]);
    await (await take(directory)).release();
  });

  test("survives kill -9 of its owner: a living one keeps it, a dead one loses it", NEEDS_LINUX, async () => {
    const directory = await tempDir();
    const child = spawn("sleep", ["60"], { stdio: "ignore" });
    const pid = child.pid ?? 0;
    const stat = await readFile(`/proc/${pid}/stat`, "utf8");
    const startTicks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    await plantDead(directory, { pid, startTicks });
    expect(await lockDirectory(directory)).toMatchObject({ kind: "refused", ownerPid: pid });
    child.kill("SIGKILL");
    await new Promise((resolve) => child.once("exit", resolve));
    await (await take(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test("a pid that was used again by somebody else does not keep it", NEEDS_LINUX, async () => {
    const directory = await tempDir();
    await plantDead(directory, { startTicks: "1" });
    await take(directory);
  });

  test("a lock from before the last boot of the machine is dead", async () => {
    const directory = await tempDir();
    await plantDead(directory, { bootId: "another" });
    await take(directory);
  });

  test("of many that find a dead owner at once, exactly one gets it", async () => {
    for (let round = 0; round < 20; round++) {
      const directory = await tempDir();
      await plantDead(directory, { startTicks: "1" });
      const results = await Promise.all(Array.from({ length: 8 }, () => lockDirectory(directory)));
      expect(results.filter(({ kind }) => kind === "locked")).toHaveLength(1);
      expect(await readdir(directory)).toEqual([NAME]);
    }
  });

  test("an heir that died before it had the lock is inherited from in turn", async () => {
    const directory = await tempDir();
    await plantDead(directory, { startTicks: "1" });
    const heir = { pid: process.pid, startTicks: "2", bootId: null, token: "heir" };
    await writeFile(join(directory, `${NAME}.dead.heir`), JSON.stringify(heir));
    await (await take(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test.each([
    ["empty", ""],
    ["zero-filled", "\0".repeat(120)],
    ["truncated", '{"pid":1,"startTi'],
    ["truncated and zero-filled", '{"p\0\0\0\0'],
  ])("a lock that a power failure left %s is dead, and exactly one of many takes it", async (_, content) => {
    const directory = await tempDir();
    await writeFile(join(directory, NAME), content);
    expect(await isLocked(directory)).toBe(false);
    const results = await Promise.all(Array.from({ length: 8 }, () => lockDirectory(directory)));
    expect(results.filter(({ kind }) => kind === "locked")).toHaveLength(1);
    expect(await readdir(directory)).toEqual([NAME]);
  });

  test("an empty lock with an empty heir file is dead", async () => {
    const directory = await tempDir();
    const token = createHash("sha256").update(NAME).digest("hex").slice(0, 24);
    await writeFile(join(directory, NAME), "");
    await writeFile(join(directory, `${NAME}.${token}.heir`), "");
    await (await take(directory)).release();
    expect(await readdir(directory)).toEqual([]);
  });

  test("a file that is no lock is left alone", async () => {
    const directory = await tempDir();
    await writeFile(join(directory, NAME), "mine");
    const result = await lockDirectory(directory);
    expect(result).toMatchObject({ kind: "refused", ownerPid: null, message: expect.stringContaining(NAME) });
    expect(await readFile(join(directory, NAME), "utf8")).toBe("mine");
  });
});
