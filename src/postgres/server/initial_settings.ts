/**
 * initdb records its own values, such as max_connections = 100, in pg_control. Every start is a standby start, which
 * requires at least the recorded values, so lower ones must be recorded beforehand:
 * design/server.md#safe-start
 */

import { lookUp } from "../../core/lookup.js";
import { HOT_STANDBY_SETTINGS } from "../../core/messages/postgres_facts.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { Binaries } from "../binaries/binaries.js";
import { runSingleUser } from "../binaries/single_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { NO_HUGE_PAGES } from "./huge_pages.js";

const TIMEOUT_MS = 60_000;
const OUTPUT_TAIL_BYTES = 2_000;

interface InitialSettingsOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** A data directory that has never been started. */
  readonly dataDir: string;
  /** The `-c name=value` arguments of the first start. */
  readonly startArgs: readonly string[];
}

/** Runs PostgreSQL in single-user mode to record the configured values, if any is lower than initdb's. */
export async function recordInitialSettings({ startArgs, ...cluster }: InitialSettingsOptions): Promise<void> {
  const { primarySettings } = await readControlData(cluster.dataDir);
  const lower = startArgs.filter((argument) => {
    const [, name = "", value] = /^(\w+)=(\d+)$/.exec(argument) ?? [];
    return HOT_STANDBY_SETTINGS.has(name) && Number(value) < (lookUp(primarySettings, name) ?? 0);
  });
  if (lower.length === 0) return;
  const args = [...NO_HUGE_PAGES, ...lower.flatMap((argument) => ["-c", argument])];
  const run = { timeoutMs: TIMEOUT_MS, killSignal: "SIGKILL", tailBytes: { stderr: OUTPUT_TAIL_BYTES } } as const;
  const { failure, stderr } = await runSingleUser(cluster, { args }, run);
  if (failure !== null)
    throw new Error(`could not start the new cluster with ${lower.join(", ")} (${failure}): ${stderr.trim()}`);
}
