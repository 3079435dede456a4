/**
 * Keeps clients from meeting PgBouncer's cached login failure.
 *
 * PgBouncer remembers a failed server login, including one that PAUSE or RELOAD interrupted. Until the next login
 * succeeds, a pool without any server connection rejects every client that begins a transaction. Clients that already
 * wait are not affected. PgBouncer completes no login while it is paused.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { errorMessage } from "../../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { ProgressDeadline } from "../../../platform/progress.js";
import { type Console, poolOf, type Row } from "./console.js";

/** How long to wait while PgBouncer attempts no login, as during `server_login_retry`. */
export const FIRST_LOGINS_MS = 1_000;
/** For a login in progress on a busy server. Well below `suspend_timeout`, after which PgBouncer disconnects clients. */
export const SLOW_LOGINS_MS = 4_000;
/** Counts against the deadline of a switchover. */
const RUNNING_LOGINS_MS = 2_000;
const POLL_MS = 2;

/** Call before a PAUSE or RELOAD that is not urgent. @returns false if a login is still in progress. */
export function awaitNoLogins(console: Console): Promise<boolean> {
  return pollUntil(deadlineAfter(RUNNING_LOGINS_MS), POLL_MS, async () =>
    (await console.query("SHOW POOLS")).every(({ sv_login }) => Number(sv_login) === 0),
  );
}

/** A connection that is being tested may belong to a frozen leader, so it does not count. */
const serverCount = ({ sv_active, sv_idle, sv_used }: Row) => Number(sv_active) + Number(sv_idle) + Number(sv_used);

const waitingPools = async (console: Console) =>
  (await console.query("SHOW POOLS")).filter(({ cl_waiting }) => Number(cl_waiting) > 0);

/** @param paused whether this database was paused. */
export async function poolsWithoutServers(console: Console, paused: (database: string) => boolean): Promise<Row[]> {
  return (await waitingPools(console)).filter((pool) => paused(String(pool.database)) && serverCount(pool) === 0);
}

/** Waits until no pool is pending, or none of them is logging in any longer. */
async function awaitLogins(pending: () => Promise<readonly Row[]>, limitMs: number): Promise<void> {
  const idle = new ProgressDeadline(FIRST_LOGINS_MS);
  await pollUntil(deadlineAfter(limitMs), POLL_MS, async () => {
    const pools = await pending();
    if (pools.some(({ sv_login }) => Number(sv_login) > 0)) idle.advanced();
    return pools.length === 0 || idle.hasPassed();
  });
}

/** Waits for a login in each pool that has waiting clients and only one of these servers. */
export async function awaitReplacements(console: Console, stale: readonly Row[], isObsolete: () => boolean) {
  const pools = new Set(stale.map(poolOf));
  const needsLogin = (pool: Row) => pools.has(poolOf(pool)) && serverCount(pool) === 1;
  await awaitLogins(async () => (isObsolete() ? [] : (await waitingPools(console)).filter(needsLogin)), SLOW_LOGINS_MS);
}

/**
 * Call immediately after RESUME, and issue RESUME again afterwards. Under SUSPEND, PgBouncer logs in for the waiting
 * clients and does not read from the others. Version 1.26 removed the command, and has no equivalent.
 * @param spare sends SUSPEND, which may never return.
 * @returns why PgBouncer was not suspended, or null.
 */
export async function suspendForLogins(
  spare: Console,
  pending: () => Promise<readonly Row[]>,
  withinMs: number,
): Promise<string | null> {
  let failure: string | null = null;
  spare.query("SUSPEND").catch((error: unknown) => {
    failure = errorMessage(error);
  });
  // PgBouncer reads its connections in any order. Once it has answered a later query, RESUME cannot overtake SUSPEND.
  await sleep(POLL_MS);
  await awaitLogins(() => pending().then((pools) => (failure === null ? pools : [])), withinMs);
  return failure;
}
