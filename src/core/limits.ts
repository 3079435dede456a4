/** Every bound of the program, with its reason. */

/** Nodes in one cohort: with more, a leader spends most of its time on heartbeats. */
export const COHORT_MAX = 25;

/** The same in the first versions. */
export const COHORT_MAX_EARLIER = 9;

/** Calls of one recruitment that wait for this node's position: a coordinator that asks again adds one each time. */
export const PENDING_CALLS_MAX = 16;

/**
 * Terms by which one node may raise the highest term at once. An honest node that was away falls so far behind only
 * after three days of elections that fail without a pause, one a minute. A promotion makes a file for each number that
 * was left out: for so many that takes a fraction of a second (docs/development/postgres.md#choosing-the-timeline).
 */
export const TERM_LEAP_MAX = 5000n;

/**
 * No cluster comes so far: one term a second takes 34 years. And no Postgres is promoted over a gap of so many numbers. So a
 * higher term never had a leader, and a promise of one binds nobody.
 */
export const TERM_REAL_MAX = 1n << 30n;

/** Failed elections an hour: each one may have stopped a healthy leader. */
export const FRUITLESS_ELECTIONS_PER_HOUR_MAX = 60;

/** Operations of a leader that fail in a row before it gives up its term: another node may do better. */
export const LEADER_FAILURES_MAX = 5;

/**
 * WAL that a follower may lack and still count as caught up: it receives that in a few ms, so no commit waits long for
 * it.
 */
export const LAG_CAUGHT_UP_BYTES = 1n << 20n;

/**
 * Promises that a node keeps. All running peers learn of each promise within a heartbeat, so the one that a peer
 * remembers is among the last few.
 */
export const PROMISES_KEPT = 8;

/**
 * A diverged node with this much data or more rewinds. Less is cloned in some 20 s at 1 Gbit/s, and a clone costs no
 * vote (docs/development/protocol.md#rejoining).
 */
export const REWIND_FROM_BYTES = 2 ** 31;

/** Clones that fail, an hour: each may have read all of the leader's data. */
export const CLONES_FAILED_PER_HOUR_MAX = 30;

/**
 * The longest pause between two clones from one leader, in ms: once an operator has made room on a disk, it is tried
 * soon.
 */
export const CLONE_PAUSE_MAX_MS = 600_000;

/** Observers that a leader serves: each takes one of its walsenders and a slot. */
export const OBSERVERS_MAX = 5;

/** How long a planned change of the leader waits for a pooler that says nothing. */
export const POOLER_SILENT_MS = 2_000;

/** How long a leader's Postgres that is to restart waits for the next leader: the default of `quorate switchover`. */
export const RESTART_HANDOVER_MS = 10_000;
