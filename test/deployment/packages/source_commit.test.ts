import { execFileSync } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sourceCommit } from "../../../packaging/source_commit.js";
import { ROOT } from "../../../packaging/tools.js";
import { tempDir } from "../../support/temp_dir.js";

const ENV = { PATH: process.env.PATH };

async function repository() {
  const dir = await tempDir();
  const shell = (script: string) =>
    execFileSync("sh", ["-ec", script], { cwd: dir, env: ENV, encoding: "utf8" }).trim();
  cpSync(join(ROOT, ".gitattributes"), join(dir, ".gitattributes"));
  const commit = shell(`mkdir packaging; echo '$Format:%H$' >packaging/archive_commit.txt; touch source
    git init -qb main; git add .; git -c user.name=test -c user.email=test@example.com commit -qm first
    git rev-parse HEAD`);
  return { dir, shell, commit };
}

test.each([
  ["an untracked file", "touch quorate.yaml", ".", false],
  ["an edit", "echo x >source", ".", true],
  ["a linked worktree", "git worktree add -q copy", "copy", false],
  ["an archive", "git archive --prefix=copy/ HEAD | tar x", "copy", null],
  ["only references", "rm -r .git/objects", ".", null],
  ["only packed references", "git pack-refs --all; rm -r .git/objects", ".", null],
  ["only a detached HEAD", "git checkout -q --detach; rm -r .git/objects", ".", null],
])("finds the commit with %s", async (_, script, path, modified) => {
  const { dir, shell, commit } = await repository();
  shell(script);
  expect(sourceCommit(join(dir, path), ENV)).toEqual({ commit, modified });
});

test("a copy inside another repository has no commit, unless the builder declares one", async () => {
  const { dir, shell, commit } = await repository();
  shell("mkdir copy; cp -r packaging copy");
  const declaring = (QUORATE_BUILD_COMMIT: string) => sourceCommit(join(dir, "copy"), { ...ENV, QUORATE_BUILD_COMMIT });
  expect(declaring("")).toEqual({ commit: null, modified: null });
  expect(declaring(commit)).toEqual({ commit, modified: false });
  expect(() => declaring("main")).toThrow("QUORATE_BUILD_COMMIT");
});
