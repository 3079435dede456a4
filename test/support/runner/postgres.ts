/** Global setup of the projects that start real servers: a current build. */
import { execFileSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { TestProject } from "vitest/node";

export function setup({ config }: TestProject): void {
  if (isBuildStale(config.root)) execFileSync(process.execPath, ["build.js"], { cwd: config.root, stdio: "inherit" });
  // The build may have used another version of Node.js.
  execFileSync(process.execPath, ["dist/fill_compile_cache.js"], { cwd: config.root, stdio: "inherit" });
}

function isBuildStale(root: string): boolean {
  // The build writes the manual page last.
  const builtAt = statSync(join(root, "dist", "quorate.1"), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" });
  return sources.some((path) => statSync(join(root, "src", path)).mtimeMs > builtAt);
}
