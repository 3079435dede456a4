import { spawnSync } from "node:child_process";
import type { TestOptions } from "vitest";
import { skipUnless } from "../../support/runner/skip.js";

/** The architecture whose packages this machine can run. */
export const ARCH = process.arch === "arm64" ? "arm64" : "amd64";

export function needsPrograms(...programs: readonly string[]): TestOptions {
  const missing = programs.filter((name) => spawnSync("sh", ["-c", `command -v ${name}`]).status !== 0);
  return skipUnless(missing.length === 0, `needs ${missing.join(", ")}`);
}
