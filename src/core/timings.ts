import type { LeaseTimings } from "./lease_bounds.js";
import { leaseTimings, NO_LEASES } from "./lease_bounds.js";

/**
 * Every duration of the protocol, in ms, derived from `detect`, the silence after which a node is suspected
 * (docs/development/protocol.md#timings). Only the leases matter for safety; another wrong value costs time or needless elections.
 */
export interface Timings extends LeaseTimings {
  readonly detectMs: number;
  /**
   * A status is repeated this often. Streams lose no message, and a closed one is noticed at once, so three statuses in
   * one `detect` are enough. Each costs two sidecars some 0.2 ms of processor time.
   */
  readonly heartbeatMs: number;
  /** A change that other nodes only display waits this long for further changes, and is sent with them. */
  readonly publishSoonMs: number;
  /** If a write of the state file takes longer, the sidecar fences, well before other nodes suspect it. */
  readonly persistDeadlineMs: number;
  /** A coordinator asks again, under the same term, after this long without enough answers. */
  readonly askAgainMs: number;
  /**
   * How long a coordinator with enough answers waits for the other running nodes: the longest log wins, and no node
   * must clone.
   */
  readonly graceMs: number;
  /**
   * A node whose Postgres is down is asked only after this long: it has to start first, which takes processor time from
   * the others.
   */
  readonly askLateMs: number;
  /** The same while a running node is behind in replay, and so needs longer for its answer. */
  readonly askLateBehindMs: number;
  /** Between two coordinators of adjacent rank, so that they do not duel. */
  readonly rankDelayMs: number;
  /** A leader that was appointed but is not established after this long is suspected. */
  readonly establishMs: number;
  /** The same for a founder, which runs initdb first and then serves clones. */
  readonly foundMs: number;
  /** First pause of a coordinator after a failed attempt; it doubles each time. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** A new leader's checkpoint waits this long, for the sake of the first clients. */
  readonly checkpointAfterMs: number;
  /** A follower that its leader has not served for this long clones. */
  readonly unservedMs: number;
  /** A sidecar that restarts on purpose asks the others to wait for this long. They wait no longer for any sidecar. */
  readonly backWithinMs: number;
  /** If the sidecar is dead or hangs for this long, the fuse stops Postgres: a restart of the sidecar takes less. */
  readonly fuseMs: number;
  /** This long after its start, a sidecar has heard all nodes that run. */
  readonly heardAgainMs: number;
  /** A leader repeats `Follow` to a member that does not follow it this often. */
  readonly followAgainMs: number;
  /**
   * An idle leader writes a small WAL record this often, to see that a quorum takes it. 0: quorum progress is not
   * watched.
   */
  readonly demandEveryMs: number;
  /**
   * A primary that does not respond, accepts no connection or flushes no WAL for this long is unhealthy. A stall of 2 s is
   * tolerated with any `detect`.
   */
  readonly stallMs: number;
  /** A leader that gave up a term because its quorum stood still does not do so again within this long. */
  readonly stallAgainMs: number;
  /** A failed operation on Postgres is tried again after this long; it doubles up to four `detect`. */
  readonly retryMs: number;
  /**
   * A dead leader's Postgres is started again after this long, if another leader is established by then. Started at once it
   * takes processor time from the next leader's promotion: a switchover took 437 ms instead of 354.
   */
  readonly restartDelayMs: number;
  /** Without another leader it is started after this long. */
  readonly restartByMs: number;
  /** A change of the rules that is not durable after this long is taken back: commits may wait meanwhile. */
  readonly changeMs: number;
  /**
   * An observer that was not heard for this long loses its slot, which keeps WAL for it. If it comes back, it clones.
   */
  readonly forgetObserverMs: number;
  /** How often Postgres is looked at when nothing is happening, and while a leader waits for its quorum. */
  readonly observeIdleMs: number;
  readonly observeFastMs: number;
}

/**
 * What is off unless it is asked for. All nodes of a cluster have leases or none has; each leader watches its progress
 * alone.
 */
export interface Watches {
  readonly leases: boolean;
  readonly progress: boolean;
}

export function timingsFrom(detectMs: number, { leases = false, progress = false }: Partial<Watches> = {}): Timings {
  return {
    ...(leases ? leaseTimings(detectMs) : NO_LEASES),
    detectMs,
    heartbeatMs: Math.max(50, Math.floor(detectMs / 3)),
    publishSoonMs: 50,
    persistDeadlineMs: Math.floor(detectMs / 4),
    askAgainMs: Math.max(100, Math.floor(detectMs / 3)),
    graceMs: 60,
    askLateMs: 300,
    askLateBehindMs: Math.max(300, Math.floor(detectMs / 2)),
    rankDelayMs: Math.max(60, Math.floor(detectMs / 10)),
    establishMs: detectMs * 3,
    foundMs: Math.max(60_000, detectMs * 20),
    backoffMs: Math.max(100, Math.floor(detectMs / 5)),
    backoffMaxMs: detectMs * 8,
    checkpointAfterMs: 1000,
    unservedMs: Math.max(15_000, detectMs * 10),
    backWithinMs: detectMs * 6,
    fuseMs: detectMs * 4,
    heardAgainMs: detectMs * 2,
    followAgainMs: Math.max(100, Math.floor(detectMs / 5)),
    // Rare enough that 16 MB of archive last for days, since a record is some 100 bytes.
    demandEveryMs: progress ? Math.max(60_000, detectMs * 20) : 0,
    stallMs: Math.max(1000, detectMs) + 2000,
    stallAgainMs: Math.max(60_000, detectMs * 20),
    retryMs: 200,
    restartDelayMs: 800,
    restartByMs: Math.max(800, detectMs),
    changeMs: detectMs * 2,
    forgetObserverMs: 600_000,
    observeIdleMs: 1000,
    observeFastMs: 3,
  };
}
