import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Journal } from "./journal.js";
import { skipUnless } from "./skip.js";

const NEEDS_GIT = skipUnless(spawnSync("git", ["--version"]).status === 0, "needs git");

const RESTORE = "test/cluster/features/restore/a.pg.test.ts";
const FENCE = "test/cluster/fence.pg.test.ts";
const SEARCH = "test/simulation/random.long.test.ts";
const CHECKS = "test/unit/tools/checks.long.test.ts";
const FILES = [RESTORE, FENCE, SEARCH, CHECKS];

function checkout() {
  const root = mkdtempSync(join(tmpdir(), "quorate-journal-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd: root });
  const append = (path: string, text = "\n") => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    appendFileSync(join(root, path), text);
  };
  git("init", "-q");
  append("package.json", '{ "version": "1.0.0" }');
  for (const file of FILES) append(file);
  append(".gitignore", "dist");
  /** Runs at a new commit, and returns the files that ran. */
  const run = (env: NodeJS.ProcessEnv = {}, failing?: string) => {
    git("commit", "-q", "--allow-empty", "--no-gpg-sign", "-m", "change");
    const journal = new Journal(root, env);
    const pending = journal.pending(FILES);
    expect(journal.reused.length + pending.length).toBe(FILES.length);
    for (const file of pending) {
      const failed = file === failing ? [{ test: "t", error: "e" }] : [];
      journal.add({ file, passed: 1, failed, skipped: [], seconds: 0 });
    }
    return pending;
  };
  return { append, run };
}

test("repeats a file whose last run failed, even if an earlier one passed", NEEDS_GIT, () => {
  const { run } = checkout();
  expect(run()).toEqual(FILES);
  expect(run({ QUORATE_TEST_AGAIN: "1" }, FENCE)).toEqual(FILES);
  expect(run()).toEqual([FENCE]);
  expect(run()).toEqual([]);
});

test.for([
  ["src/platform/durable_files.ts", FILES],
  ["test/cluster/harness/cluster.ts", FILES],
  ["package-lock.json", FILES],
  ["vitest.config.ts", FILES],
  ["docs/README.md", [RESTORE, FENCE, CHECKS]],
  ["CHANGELOG.md", [CHECKS]],
  [FENCE, [FENCE, CHECKS]],
  ["dist/main.js", []],
] as const)("a change of %s repeats %j", NEEDS_GIT, ([path, repeated]) => {
  const { append, run } = checkout();
  run();
  append(path);
  expect(run()).toEqual(repeated);
});

test("another PostgreSQL version repeats no search, and a torn entry loses no result", NEEDS_GIT, () => {
  const { append, run } = checkout();
  run();
  append(".git/quorate-tests/1.0.0.jsonl", '\n{"file":');
  expect(run({ QUORATE_TEST_POSTGRES: "npm" })).toEqual([RESTORE, FENCE]);
  expect([run(), run({ QUORATE_TEST_POSTGRES: "npm" })]).toEqual([[], []]);
});
