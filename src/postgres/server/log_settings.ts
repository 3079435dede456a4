/** The parameters that determine where the server log goes: design/server.md#server-log */
import { lookUp } from "../../core/lookup.js";

type Settings = Readonly<Record<string, string>>;

/** These override the data directory's files, unless `postgres.settings` contains the parameter. */
const DEFAULTS: Settings = { logging_collector: "off", log_destination: "stderr", lc_messages: "C" };

/** Likewise, but in the generated postgresql.conf, so that a reload can change it. */
export const LOG_FILE_DEFAULTS: Settings = { log_line_prefix: "%m [%p] %e %q%u@%d " };

/** Returns the log parameters for the command line, given those of the generated postgresql.conf. */
export function logCommandLine(filed: Settings): Record<string, string> {
  return Object.fromEntries(Object.entries(DEFAULTS).filter(([name]) => !Object.hasOwn(filed, name)));
}

/** Only `postgres.settings` can enable the collector. PostgreSQL accepts any unambiguous prefix of a Boolean. */
export function usesCollector(settings: Settings = {}): boolean {
  return /^(on|1|t(r(ue?)?)?|y(es?)?)$/i.test(lookUp(settings, "logging_collector")?.trim() ?? "");
}

/**
 * With the collector, `log_destination` is always in the file, so that a reload can change it. Without the collector,
 * it always includes standard error, because the sidecar cannot read syslog. That copy is limited by `log.postgres`.
 */
export function withLogDestination(settings: Record<string, string>): Record<string, string> {
  const destination = lookUp(settings, "log_destination");
  if (usesCollector(settings)) return { ...settings, log_destination: destination ?? "stderr" };
  // Without the collector, PostgreSQL writes csvlog and jsonlog to standard error as plain text.
  if (destination === undefined || /stderr|csvlog|jsonlog/i.test(destination)) return settings;
  return { ...settings, log_destination: destination.trim() === "" ? "stderr" : `${destination},stderr` };
}
