/**
 * PgBouncer remembers a login that has failed, also one that PAUSE has cut short. Until the next one succeeds, it sends away each
 * client that begins a transaction, and it tries none while it is paused. Under SUSPEND it logs in for the clients that wait, and
 * reads nothing of the others.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Console, Row } from "./console.js";

/** Far below `suspend_timeout`, after which PgBouncer ends clients. */
export const FIRST_LOGINS_MS = 1_000;
/** SUSPEND also delays the databases on other servers. */
export const FIRST_LOGINS_SHARED_MS = 100;
const LOOK_EVERY_MS = 2;

/** @param paused whether this database was paused. */
export async function lacksServers(orders: Console, paused: (database: string) => boolean): Promise<boolean> {
  // A server that is being tested may be one of a frozen leader.
  const lacks = ({ cl_waiting, sv_active, sv_idle, sv_used }: Row) =>
    Number(cl_waiting) > 0 && Number(sv_active) + Number(sv_idle) + Number(sv_used) === 0;
  return (await orders.ask("SHOW POOLS")).some((pool) => paused(String(pool.database)) && lacks(pool));
}

/** Call it right after RESUME, and give RESUME again afterwards. @param spare waits for an answer that may never come. */
export async function awaitFirstLogins(spare: Console, lacks: () => Promise<boolean>, withinMs: number): Promise<void> {
  // A PgBouncer that refuses it simply goes on.
  spare.ask("SUSPEND").catch(() => undefined);
  const untilMs = performance.now() + withinMs;
  // PgBouncer reads its connections in any order. Once it has answered a later question, no RESUME can overtake SUSPEND.
  do await sleep(LOOK_EVERY_MS);
  while ((await lacks()) && performance.now() < untilMs);
}
