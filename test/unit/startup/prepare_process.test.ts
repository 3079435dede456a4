import { execFile } from "node:child_process";
import { getPriority } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const NO_FILE = ["-c", join(ROOT, "missing.yaml")];
/** Both semi-spaces. Without a limit, they reach 32 MB or more. */
const YOUNG_MAX_MB = 8;

/** At the exit, keeps enough new objects alive to make an unlimited young generation grow, and reports its size. */
const REPORT = `data:text/javascript,${encodeURIComponent(`
import { writeSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { getHeapSpaceStatistics } from "node:v8";
process.on("exit", () => {
  const kept = [];
  for (let i = 0; i < 1e6; i++) kept.push(JSON.parse('{"n":1}'));
  // Many survivors add pages until the next collection.
  for (let i = 0; i < 1e6; i++) JSON.parse('{"n":1}');
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  const nice = getPriority();
  try { setPriority(-20); } catch {}
  writeSync(1, "\\n" + JSON.stringify({ youngMb: young.space_size / 2 ** 20, nice, lowestNice: getPriority() }));
});
`)}`;

function report(entryPoint: string, args: readonly string[], NODE_OPTIONS = "") {
  return new Promise<{ youngMb: number; nice: number; lowestNice: number }>((resolve, reject) => {
    const command = ["--import", REPORT, join(ROOT, entryPoint), ...args];
    // Each command fails for its missing file.
    execFile(process.execPath, command, { env: { ...process.env, NODE_OPTIONS } }, (error, stdout) => {
      const last = stdout.split("\n").at(-1) ?? "";
      if (last.startsWith("{")) resolve(JSON.parse(last));
      else reject(error);
    });
  });
}

test.each([
  ["bin/quorate.js", "after", ["run", ...NO_FILE]],
  ["bin/quorate.js", "before", [...NO_FILE, "--node=n1", "run"]],
  ["dist/main.js", "after", ["run", ...NO_FILE]],
])("a sidecar from %s, with options %s the command, has priority and a small heap", async (entryPoint, _, args) => {
  const { youngMb, nice, lowestNice } = await report(entryPoint, args);
  expect(youngMb).toBeLessThanOrEqual(YOUNG_MAX_MB);
  expect(nice).toBe(getPriority() > 0 ? getPriority() : lowestNice);
});

test("a pooler agent has a small heap, and the ordinary priority", async () => {
  const { youngMb, nice } = await report("bin/quorate.js", ["pooler", ...NO_FILE]);
  expect(youngMb).toBeLessThanOrEqual(YOUNG_MAX_MB);
  expect(nice).toBe(getPriority());
});

test("a size in NODE_OPTIONS takes precedence", async () => {
  const { youngMb } = await report("bin/quorate.js", ["run", ...NO_FILE], "--max-semi-space-size=16");
  expect(youngMb).toBeGreaterThan(YOUNG_MAX_MB);
});
