/** Reports slow DNS lookups, which delay every start of a sidecar and every command. */
import { withHint } from "../../core/failure.js";
import { describeSlowLookups, hostResolver, SLOW_DNS_HINT } from "../../platform/host_resolver.js";
import { Periodic } from "../../platform/periodic.js";
import type { NodeContext } from "./service.js";

const REPORT_MS = 2_000;
const RECHECK_MS = 30_000;

/** @returns a function that stops the monitor. */
export function startDnsMonitor({ problems, log }: Pick<NodeContext, "problems" | "log">): () => void {
  let wasSlow = false;
  const report = () => {
    const slow = hostResolver.slowLookups();
    if (slow.length > 0) {
      const text = describeSlowLookups(slow);
      if (!wasSlow) log.logger.warn(withHint(text, SLOW_DNS_HINT));
      problems.report("dns", [{ code: "dns_slow", text, next: SLOW_DNS_HINT }]);
    } else if (wasSlow) problems.report("dns", []);
    wasSlow = slow.length > 0;
  };
  const timers = [
    new Periodic(report, { intervalMs: REPORT_MS }).start(),
    new Periodic(() => hostResolver.recheckSlowLookups(), { intervalMs: RECHECK_MS }).start(),
  ];
  return () => {
    for (const timer of timers) void timer.stop();
  };
}
