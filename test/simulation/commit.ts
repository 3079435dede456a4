import { execFileSync } from "node:child_process";

/** Output directory of `npm run evidence`, relative to the repository root. */
export const REPORTS = "test/simulation/reports";

function git(...args: string[]): string {
  return execFileSync("git", args, { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trimEnd();
}

/** Uncommitted changes outside the reports, in `git status` format. @throws Error outside a git checkout. */
export function uncommitted(): string {
  return git("status", "--porcelain", "--", ":/", `:(top,exclude)${REPORTS}`);
}

/** The commit that a report describes, with `+changes` if the working tree differs from it. */
export function commit(): string {
  try {
    return `${git("rev-parse", "--short=12", "HEAD")}${uncommitted() === "" ? "" : "+changes"}`;
  } catch {
    return "unknown (not a git checkout)";
  }
}
