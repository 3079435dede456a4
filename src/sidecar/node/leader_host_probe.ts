/** Connects to the PostgreSQL port of a leader that sends no status: design/detection.md#transient-faults */

import { nextHostProbe } from "../../core/detector/contact.js";
import type { NodeId } from "../../core/ruleset/node_names.js";
import { Periodic } from "../../platform/periodic.js";
import { probeTcp } from "../../platform/tcp_probe.js";
import { isHostName, type ServerAddress } from "../../postgres/session/server_address.js";
import type { Loop } from "../event_loop/loop.js";

/** Attempts overlap, because the kernel repeats an unanswered one only after a second. */
const TIMEOUT_MS = 900;

/** @returns a function that stops the probes. */
export function startLeaderHostProbe(
  loop: Pick<Loop, "state" | "deliver">,
  nowMs: () => number,
  addressOf: (node: NodeId) => ServerAddress | null,
): () => void {
  const probeIfDue = (): void => {
    const next = nextHostProbe(loop.state);
    if (next === null || nowMs() < next.fromMs) return;
    const { leader } = next;
    const address = addressOf(leader);
    const host = address?.known?.ip ?? address?.host;
    // DNS lookups would hang during a network outage, in the threads that also write the state file.
    if (address === null || host === undefined || isHostName(host)) return;
    void probeTcp({ host, port: address.port }, TIMEOUT_MS).then((result) => {
      if (result !== "unanswered")
        loop.deliver({ kind: "leader_host_probed", leader, accepted: result === "accepted" });
    });
  };
  const pauseMs = (): number => {
    const next = nextHostProbe(loop.state);
    return next === null ? loop.state.config.timings.heartbeatMs : Math.max(next.intervalMs, next.fromMs - nowMs());
  };
  const timer = new Periodic(probeIfDue, { pauseMs }).start();
  return () => void timer.stop();
}
