import { join, resolve } from "node:path";
import { programOutput } from "../../platform/run_program.js";
import type { Binaries } from "../binaries/binaries.js";

export const MODULE_NAME = "quorate_commit_guard";

const TIMEOUT_MS = 10_000;

/** @throws if the installation has no pg_config, like the one from npm. */
export async function pgConfig({ binDir }: Binaries, option: string): Promise<string> {
  return (await programOutput(join(binDir, "pg_config"), [option], { env: {}, timeoutMs: TIMEOUT_MS })).trim();
}

/** Where the module for these binaries belongs, whether or not it is installed. */
export async function modulePath(binaries: Binaries): Promise<string> {
  const dir = process.env.QUORATE_COMMIT_GUARD_DIR || (await pgConfig(binaries, "--pkglibdir"));
  return resolve(dir, `${MODULE_NAME}.so`);
}

/** The path as an element of `shared_preload_libraries`. */
export function libraryEntry(path: string): string {
  return `"${path.replaceAll('"', '""')}"`;
}
