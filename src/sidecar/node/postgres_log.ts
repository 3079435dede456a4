/** Wires the PostgreSQL log to the sidecar's output, where a container runtime collects it. */

import { Failure } from "../../core/failure.js";
import type { Log } from "../../platform/telemetry/log.js";
import { LogForwarder } from "../../postgres/server/log_forwarder.js";
import { serverPaths } from "../../postgres/server/start_options.js";

/** A start that fails during a reload does not close its forwarder, which would then duplicate every line. */
let previous: LogForwarder | null = null;

/** Returns null unless QUORATE_FORWARD_POSTGRES_LOG is `on`. */
export async function forwardPostgresLog(
  { stateDir, dataDir }: { readonly stateDir: string; readonly dataDir: string },
  log: Log,
  { QUORATE_FORWARD_POSTGRES_LOG: setting = "" }: NodeJS.ProcessEnv = process.env,
): Promise<LogForwarder | null> {
  if (setting === "" || setting === "off") return null;
  if (setting !== "on")
    throw new Failure(
      "start_refused",
      `invalid value for QUORATE_FORWARD_POSTGRES_LOG: "${setting}" is neither "on" nor "off"`,
    );
  const logger = log.forwardingLogger();
  await previous?.close();
  previous = await LogForwarder.start({
    logFile: serverPaths(stateDir).logFile,
    dataDir,
    write: (line, truncated) => logger.info({ mark: "postgres_log", ...(truncated ? { truncated } : {}) }, line),
    isBackedUp: log.isBackedUp,
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  return previous;
}
