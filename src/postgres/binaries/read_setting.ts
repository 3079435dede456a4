import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { childEnvironment } from "../../platform/child_environment.js";
import { errorMessage } from "../../platform/errors.js";
import { type OsUser, spawnIdentity } from "../../platform/os_user.js";
import type { Binaries } from "./binaries.js";

const run = promisify(execFile);
const TIMEOUT_MS = 10_000;

export interface ConfigSource {
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** The directory that contains `postgresql.conf`. */
  readonly dir: string;
}

/**
 * Returns the value that a stopped server would start with, using `postgres -C`. Numbers have no unit.
 * https://www.postgresql.org/docs/current/app-postgres.html
 * @throws PostgreSQL's error message if it rejects the configuration.
 */
export async function readSetting({ binaries, user, dir }: ConfigSource, name: string): Promise<string> {
  const options = { ...spawnIdentity(user), cwd: "/", env: childEnvironment(process.env), timeout: TIMEOUT_MS };
  try {
    const { stdout } = await run(join(binaries.binDir, "postgres"), ["-D", dir, "-C", name], options);
    return stdout.replace(/\n$/, "");
  } catch (cause) {
    const stderr = (cause as { stderr?: string }).stderr?.trim() ?? "";
    throw new Error(stderr === "" ? errorMessage(cause) : stderr.replaceAll("\n", " "), { cause });
  }
}
