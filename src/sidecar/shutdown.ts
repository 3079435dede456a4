/**
 * Decides, before a sidecar restart, whether and for how long PostgreSQL may keep running
 * (docs/development/protocol.md#sidecar-restarts).
 */

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { LEAVE_WITHIN_MS } from "../core/lease_bounds.js";
import { leaveStageOf } from "../core/sidecar_restart/leave.js";
import { restartRecordOf } from "../core/sidecar_restart/restart_record.js";
import { mustFenceWithinMs } from "../core/term/lease_limits.js";
import { hasSuccessor } from "../core/view/electability.js";
import type { OsUser } from "../platform/os_user.js";
import type { Fuse } from "../postgres/fuse/fuse.js";
import { writeRestartRecord } from "../postgres/fuse/restart_record.js";
import type { SystemClock } from "../runtime/clock.js";
import type { Loop } from "../runtime/loop.js";

/** How often to check whether the core permits the sidecar to exit. */
const LEAVE_LOOK_MS = 5;

interface Leaving {
  readonly loop: Loop;
  readonly clock: SystemClock;
  readonly fuse: Fuse;
  readonly ground: { readonly stateDir: string; readonly user: OsUser };
  readonly warn: (text: string, cause: unknown) => void;
}

/**
 * Announces to the peers how long to wait for this sidecar. A leader also waits until they have extended its lease. The
 * loop then ends, so that promises and granted leases no longer change, and only the fencing watchdog enforces the
 * deadline.
 * @returns whether PostgreSQL may keep running.
 */
export async function mayLeave({ loop, clock, fuse, ground, warn }: Leaving): Promise<boolean> {
  const { backWithinMs, detectMs, leaseFenceMs } = loop.state.config.timings;
  loop.deliver({ kind: "leave", backWithinMs });
  const giveUpMs = clock.nowMs() + detectMs + LEAVE_WITHIN_MS;
  while (!loop.settled || leaveStageOf(loop.state) === "waits") {
    if (clock.nowMs() > giveUpMs) return false;
    await delay(LEAVE_LOOK_MS);
  }
  const { leading } = loop.state.volatile;
  const leads = leading?.stage === "established" && loop.state.config.timings.leaseMs > 0;
  if (leaveStageOf(loop.state) !== "leaves" || (leads && !fuse.running)) return false;
  const nowMs = clock.nowMs();
  const untilMs = nowMs + Math.min(backWithinMs, mustFenceWithinMs(loop.state, nowMs));
  const left = restartRecordOf(loop.state, untilMs);
  loop.end();
  if (left !== null)
    await writeRestartRecord(ground, left).catch((err: unknown) =>
      warn("could not write the restart record; the next sidecar will restart PostgreSQL", err),
    );
  fuse.leave(untilMs - leaseFenceMs);
  return true;
}

/** A leader that shuts down together with PostgreSQL switches over first, so that no commit has an unknown outcome. */

/**
 * How long the target may take to receive all WAL. After that, PostgreSQL is fenced and the other nodes hold an
 * election.
 */
const CAUGHT_UP_WITHIN_MS = 5_000;
const LOOK_MS = 5;
/** How long the former primary may take to restart as a standby. After being killed, it has WAL to replay. */
const STANDS_WITHIN_MS = 5_000;
/**
 * After this many consecutive polls without a possible successor (about 300 ms), the sidecar stops waiting: all nodes are being
 * stopped, as with `docker compose stop`. Polls are counted instead of time, because a stalled process receives no heartbeats.
 */
const ALONE_POLLS = 60;

/**
 * Sends the core the same request as `quorate switchover`. If no other node can become leader, or the request times
 * out, the sidecar exits without a switchover and the core logs the reason.
 */
export async function handOverFirst({
  loop,
  clock,
}: {
  readonly loop: Loop;
  readonly clock: SystemClock;
}): Promise<void> {
  const { timings, self } = loop.state.config;
  const { leading, leaderTransfer } = loop.state.volatile;
  if (leading?.stage !== "established") return;
  // An operator's switchover can wait for minutes, for example for a transaction behind a pooler. A shutdown cannot.
  if (leaderTransfer?.stage === "waiting")
    loop.deliver({ kind: "cancel_order", call: randomUUID(), request: { cause: leaderTransfer.cause } });
  const call = randomUUID();
  const request = {
    to: null,
    deadlineMs: CAUGHT_UP_WITHIN_MS,
    cause: shutdownCause(self),
    force: true,
  };
  loop.deliver({ kind: "switchover", call, request });
  const giveUpMs = clock.nowMs() + CAUGHT_UP_WITHIN_MS + timings.establishMs;
  // This also waits for a switchover that was already in progress. It ends when the next leader is established.
  const isUnderWay = () => !loop.settled || loop.state.volatile.leaderTransfer !== null;
  for (let alone = 0; isUnderWay() && clock.nowMs() < giveUpMs && alone < ALONE_POLLS; ) {
    alone = hasSuccessor(loop.state) ? 0 : alone + 1;
    await delay(LOOK_MS);
  }
  if (loop.state.volatile.leading === null) await standsAgain(loop, clock);
}

/** A switchover fences PostgreSQL, which can be shut down cleanly only after it has restarted as a standby. */
async function standsAgain(loop: Loop, clock: SystemClock): Promise<void> {
  const giveUpMs = clock.nowMs() + STANDS_WITHIN_MS;
  const stands = () => {
    const { process, op } = loop.state.volatile.postgres;
    return process === "running" && op === null;
  };
  while (!stands() && clock.nowMs() < giveUpMs) await delay(LOOK_MS);
}

/** The cause of the next term, as `quorate history` reports it. */
export function shutdownCause(node: string): string {
  return `shutdown of the sidecar and PostgreSQL on ${node}`;
}
