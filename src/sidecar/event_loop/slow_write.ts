/** No step runs during a write of the state file, so a timer reports it: design/detection.md#slow-work */

import type { NodeStatus } from "../../core/messages/nodes.js";
import type { Ports } from "../../core/ports.js";
import { DISK_REQUEST_DETECTS, type Timings } from "../../core/timings.js";

/**
 * Adds the write to the last published status, which reveals nothing that is not durable yet.
 * @returns a function to call when the write has ended.
 */
export function reportSlowWrite(
  { clock, transport }: Pick<Ports, "clock" | "transport">,
  { heartbeatMs, detectMs }: Timings,
  published: NodeStatus,
): () => void {
  let ageMs = 0;
  const report = () => {
    ageMs += heartbeatMs;
    const stalled = ageMs >= DISK_REQUEST_DETECTS * detectMs;
    transport.publish({ ...published, work: { step: "state_file_write", ageMs: Math.floor(ageMs), stalled } });
    if (!stalled) cancel = clock.after(heartbeatMs, report);
  };
  let cancel = clock.after(heartbeatMs, report);
  return () => {
    cancel();
    if (ageMs > 0) transport.publish(published);
  };
}
