/** Follows an election that outlasts the request, for as long as a node's step advances. */

import { setTimeout as sleep } from "node:timers/promises";
import type { HandoverResult } from "../../core/messages/admin_requests.js";
import { timingsFrom } from "../../core/timings.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { type Deadline, deadlineAfter } from "../../platform/polling.js";
import type { AdminContext, Cluster } from "../context.js";
import { fetchAllStatuses, mostCurrentStatus } from "../sidecars/status_query.js";

const POLL_INTERVAL_MS = 500;

/** Returns null if nothing advances any more and no new leader is established. */
export async function awaitSlowElection(
  { stderr }: Pick<AdminContext, "stderr">,
  { config, tls }: Cluster,
  before: StatusJson,
  to: string | undefined,
): Promise<HandoverResult | null> {
  const { establishMs } = timingsFrom(config.timings.detect_ms);
  let shown = "";
  for (let deadline: Deadline | undefined; ; await sleep(POLL_INTERVAL_MS)) {
    const now = mostCurrentStatus(await fetchAllStatuses(config, tls));
    if (now?.established === true && now.leader !== null && (now.term ?? 0) > (before.term ?? 0)) {
      const next = { leader: now.leader, term: BigInt(now.term ?? 0) };
      if (to === undefined ? next.leader !== before.leader : next.leader === to) return { kind: "done", ...next };
      return { kind: "failed", ...next, reason: `${to ?? "another node"} was not elected in time` };
    }
    const steps = (now?.nodes ?? [])
      .flatMap(({ id, work }) => (work?.stalled === false ? [`${work.step} on ${id}`] : []))
      .join(", ");
    // The sidecars also give a stalled step this long.
    deadline ??= deadlineAfter(now?.nodes.some(({ work }) => work !== undefined) ? establishMs : 0);
    if (steps === "" && deadline.hasPassed()) return null;
    if (steps === "") continue;
    deadline = deadlineAfter(establishMs);
    if (steps !== shown) stderr.write(`still waiting for: ${steps}\n`);
    shown = steps;
  }
}
