/** Fixed limits, each with its rationale. */

/** Maximum number of members. With more, the leader would spend most of its time on heartbeats. */
export const MEMBERS_MAX = 25;

/** Maximum number of `Recruit` calls of one attempt that wait for this node's position. Each retry adds one. */
export const PENDING_CALLS_MAX = 16;

/**
 * Maximum amount by which a single node may raise the highest term. A node that was down falls this far behind only
 * after three days of continuously failing elections, at one per minute. A promotion creates a file for each skipped
 * timeline, which for this many takes a fraction of a second (design/promotion.md#choosing-the-timeline).
 */
export const TERM_LEAP_MAX = 5000n;

/**
 * No cluster reaches this term: at one term per second it takes 34 years, and no promotion can skip that many
 * timelines. A higher term therefore never had a leader, and a promise of one is not binding.
 */
export const TERM_REAL_MAX = 1n << 30n;

/**
 * Terms that a forced promotion skips if a removed node has a region, which may be cut off but running. That side then
 * needs this many elections to reuse a timeline number. Each skipped number costs one file in the WAL archive.
 */
export const FORCED_PROMOTION_LEAP = 100n;

/** Maximum number of failed elections per hour. Each one may have stopped a healthy leader. */
export const FAILED_ELECTIONS_PER_HOUR_MAX = 60;

/** Consecutive failed operations after which a leader steps down, since another node may succeed. */
export const LEADER_FAILURES_MAX = 5;

/**
 * Replication lag up to which a follower counts as caught up. It receives this much in a few ms, so no commit waits
 * long for it.
 */
export const LAG_CAUGHT_UP_BYTES = 1n << 20n;

/**
 * Number of recent promises that a node stores. All running peers learn of a promise within one heartbeat, so the
 * promise that a peer has on record is among the last few.
 */
export const PROMISES_KEPT = 8;

/**
 * Data size from which a diverged node is rewound. Less data is cloned in about 20 s at 1 Gbit/s, and a node keeps its
 * vote during a clone (design/rejoining.md#rejoining).
 */
export const REWIND_FROM_BYTES = 2 ** 31;

/** Maximum number of observers that a leader serves. Each uses a walsender and a replication slot. */
export const OBSERVERS_MAX = 5;

/** How long a planned leader change waits for an unresponsive pooler. */
export const POOLER_RESPONSE_TIMEOUT_MS = 2_000;

/** How long a restart of the primary waits for the next leader. Equals the default timeout of `quorate switchover`. */
export const RESTART_SWITCHOVER_TIMEOUT_MS = 10_000;
