/** Finds the commit that `quorate version` prints. Plain JavaScript, like build.js. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const HASH = /^([0-9a-f]{40}|[0-9a-f]{64})$/;

export function sourceCommit(root, env) {
  const checkout = askGit(root, env);
  if (checkout !== null) return checkout;
  // `npm run release` passes this to the image build, after it has verified the checkout.
  const verified = env.QUORATE_BUILD_COMMIT ?? "";
  if (HASH.test(verified)) return { commit: verified, modified: false };
  if (verified !== "") throw new Error(`invalid QUORATE_BUILD_COMMIT: ${verified} is not a full commit hash`);
  // `git archive` fills in the file. npm downloads such an archive for the URL of a hosted repository.
  const candidates = [readHead(join(root, ".git")), readIfPresent(join(root, "packaging", "archive_commit.txt"))];
  return { commit: candidates.find((each) => HASH.test(each)) ?? null, modified: null };
}

/** Null if Git is not installed, or cannot read the repository. */
function askGit(root, env) {
  // Never describe a repository that merely contains this directory, or whose hook has started the build.
  const options = {
    cwd: root,
    encoding: "utf8",
    env: { PATH: env.PATH, HOME: env.HOME, GIT_CEILING_DIRECTORIES: join(root, "..") },
  };
  const git = (...args) => spawnSync("git", ["--no-optional-locks", ...args], options);
  const head = git("rev-parse", "--verify", "HEAD");
  if (head.status !== 0) return null;
  const changes = git("status", "--porcelain", "--untracked-files=no");
  return { commit: head.stdout.trim(), modified: changes.status === 0 ? changes.stdout !== "" : null };
}

/** An image build has the references of the repository, but neither its objects nor Git. */
function readHead(gitDir) {
  const head = readIfPresent(join(gitDir, "HEAD"));
  const branch = /^ref: (.+)/.exec(head)?.[1];
  if (branch === undefined) return head;
  const packed = readIfPresent(join(gitDir, "packed-refs")).split("\n");
  return (
    readIfPresent(join(gitDir, branch)) || (packed.find((line) => line.endsWith(` ${branch}`))?.split(" ")[0] ?? "")
  );
}

function readIfPresent(path) {
  return existsSync(path) ? readFileSync(path, "utf8").trim() : "";
}
