/** Runs the agent as a systemd service, with a watchdog that restarts it if it hangs. */
import { isJournal } from "../../platform/systemd/journal.js";
import { ServiceManager, SystemdWatchdog } from "../../platform/systemd/notify.js";
import { createLog } from "../../platform/telemetry/log.js";
import { Agent, type AgentOptions } from "./agent.js";

const STDERR = 2;
/** After this time the service reports readiness even without a leader, because it may start before the cluster. */
const READY_TIMEOUT_MS = 3_000;

export function startAgent(options: Omit<AgentOptions, "log" | "onRouted">): Pick<Agent, "close" | "setClusters"> {
  const { env, pid } = process;
  const base = { cluster: options.config.cluster, pooler: options.name };
  const { logger } = createLog({ level: "info", base, prefixed: isJournal(env.JOURNAL_STREAM, STDERR) });
  const log = {
    info: (text: string, mark?: string) => logger.info({ mark }, text),
    warn: (text: string, mark?: string) => logger.warn({ mark }, text),
  };
  let isReady = false;
  // Until the route is loaded, a new PgBouncer has no databases, and units ordered after this one could not connect.
  const ready = () => {
    if (isReady) return;
    isReady = true;
    void manager.sendState("READY", agent.statusText);
  };
  const agent = new Agent({ ...options, log, onRouted: ready });
  const manager = new ServiceManager({ env, pid, warn: (text) => log.warn(text) });
  // All of the agent's work runs in the event loop, so a response shows that it is alive.
  const watchdog = new SystemdWatchdog(
    manager,
    () => Promise.resolve(agent.statusText),
    (text) => log.warn(text),
  );
  setTimeout(ready, READY_TIMEOUT_MS).unref();
  watchdog.start();
  return {
    setClusters: (config, also) => agent.setClusters(config, also),
    close: () => {
      watchdog.stop();
      return agent.close();
    },
  };
}
