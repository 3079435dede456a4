/**
 * initdb records its own values, such as max_connections = 100, in pg_control. Every start is a standby start, which
 * requires at least the recorded values, so lower ones must be recorded beforehand:
 * docs/development/postgres.md#safe-start
 */

import { spawn } from "node:child_process";
import { join } from "node:path";
import { lookUp } from "../../core/look_up.js";
import { AS_HIGH_AS_THE_PRIMARY } from "../../core/messages/postgres_facts.js";
import { type OsUser, spawnIdentity } from "../../platform/os_user.js";
import { programEnvironment } from "../../platform/program_environment.js";
import { readControlData } from "../data_directory/control_data.js";
import type { Binaries } from "../programs/binaries.js";

const TIMEOUT_MS = 60_000;
const OUTPUT_TAIL_CHARS = 2_000;

interface FirstSettings {
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** A data directory that has never been started. */
  readonly dataDir: string;
  /** The `-c name=value` arguments of the first start. */
  readonly wanted: readonly string[];
}

/** Runs PostgreSQL in single-user mode to record the configured values, if any is lower than initdb's. */
export async function noteFirstSettings({ binaries, user, dataDir, wanted }: FirstSettings): Promise<void> {
  const { primarySettings } = await readControlData(dataDir);
  const lower = wanted.filter((argument) => {
    const [, name = "", value] = /^(\w+)=(\d+)$/.exec(argument) ?? [];
    return AS_HIGH_AS_THE_PRIMARY.has(name) && Number(value) < (lookUp(primarySettings, name) ?? 0);
  });
  if (lower.length === 0) return;
  const args = ["--single", "-D", dataDir, ...lower.flatMap((argument) => ["-c", argument]), "template1"];
  const child = spawn(join(binaries.binDir, "postgres"), args, {
    ...spawnIdentity(user),
    cwd: dataDir,
    env: programEnvironment(process.env),
    timeout: TIMEOUT_MS,
    killSignal: "SIGKILL" as const,
    stdio: ["ignore", "ignore", "pipe"] as const,
  });
  let said = "";
  child.stderr.on("data", (chunk: Buffer) => {
    said = (said + chunk.toString()).slice(-OUTPUT_TAIL_CHARS);
  });
  // Null if the process succeeded.
  const ended = await new Promise<string | null>((done, fail) => {
    child.once("error", fail);
    child.once("close", (code, signal) => done(code === 0 ? null : (signal ?? `exit code ${code}`)));
  });
  if (ended !== null)
    throw new Error(`could not start the new cluster with ${lower.join(", ")} (${ended}): ${said.trim()}`);
}
