import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Binaries } from "../binaries/binaries.js";

export const MODULE_NAME = "quorate_commit_guard";

const TIMEOUT_MS = 10_000;

/** @throws if the installation has no pg_config, like the one from npm. */
export async function pgConfig({ binDir }: Binaries, option: string): Promise<string> {
  const { stdout } = await promisify(execFile)(join(binDir, "pg_config"), [option], { env: {}, timeout: TIMEOUT_MS });
  return stdout.trim();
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
