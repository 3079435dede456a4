import { join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { ifExists } from "../../platform/exists.js";
import { installedVersion } from "../binaries/binaries.js";
import type { Instance } from "../server/instance.js";

/** Detects a minor upgrade that the running server has not loaded. */
export async function packageUpgradeProblems(
  self: string,
  { start, user }: Instance,
  running: string,
): Promise<Problem[]> {
  const installed = await ifExists(installedVersion(join(start.binaries.binDir, "postgres"), user));
  // `HostMonitor` reports a removed package.
  if (installed === null || installed === running) return [];
  const text = `PostgreSQL ${installed} is installed, but the server still runs ${running}`;
  const next = `run quorate restart ${self}, or quorate restart --all once every node has the package`;
  return [{ code: "package_upgraded", text, next }];
}
