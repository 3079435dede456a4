/**
 * `quorate pooler --drain`: waits until PgBouncer can be stopped without interrupting a transaction.
 *
 * The agent may pause and resume PgBouncer for a leader change at the same time. The drain therefore never sends a
 * global PAUSE or any RESUME. It pauses databases by name, which the agent treats as the administrator's decision.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { deadlineAfter, pollUntil, pollValue, withTimeout } from "../../../platform/polling.js";
import { Console, type ConsoleAddress, type Row, tryCommand } from "./console.js";
import { argumentOf } from "./pause.js";

export interface DrainOptions {
  readonly console: ConsoleAddress;
  /** How long clients may stay connected. */
  readonly drainMs: number;
  readonly report: (text: string) => void;
}

export interface DrainResult {
  /** The clients that were still connected after `drainMs`. */
  readonly remaining: number;
  /** The databases in which a transaction or session outlasted the drain. */
  readonly unfinished: readonly string[];
}

export const DRAIN_TIMINGS = {
  /** A load balancer sends new connections for some time after it was told to stop. */
  minimumMs: 5_000,
  /** Connection pools commonly test a connection before use only if it has been idle for a second. */
  longIdleMs: 2_000,
  anyIdleMs: 8_000,
  transactionsMs: 10_000,
};

const POLL_MS = 100;

/** @throws if the console cannot be reached, or its connection fails. */
export async function drainPgBouncer(options: DrainOptions, timings = DRAIN_TIMINGS): Promise<DrainResult> {
  const { drainMs, report } = options;
  await sleep(timings.minimumMs);
  const console = await Console.open(options.console);
  try {
    const remaining = (await awaitNoClients(console, drainMs - timings.minimumMs)).length;
    if (remaining === 0) return { remaining, unfinished: [] };
    report(`clients still connected: ${remaining}; closing each connection when it is idle`);
    const busy = await closeIdleClients(console, timings);
    const databases = [...new Set(busy.map(({ database }) => String(database)))];
    if (databases.length > 0) report(`clients still connected: ${busy.length}; waiting for their transactions to end`);
    const finished = await Promise.all(databases.map((name) => closeDatabase(name, options, timings.transactionsMs)));
    return { remaining, unfinished: databases.filter((_, index) => !finished[index]) };
  } finally {
    await console.close();
  }
}

/** @returns the clients that are connected at the end. */
async function awaitNoClients(console: Console, withinMs: number, beforePoll?: string): Promise<readonly Row[]> {
  const list = async () => {
    if (beforePoll !== undefined) await console.query(beforePoll);
    return (await console.query("SHOW CLIENTS")).filter(({ database }) => database !== "pgbouncer");
  };
  return pollValue(deadlineAfter(withinMs), POLL_MS, list, (clients) => clients.length === 0);
}

/**
 * `client_idle_timeout` affects neither a client in a transaction nor one that waits for a new leader. It is set
 * repeatedly, because each RELOAD of the agent resets it. @returns the clients that were never idle.
 */
async function closeIdleClients(console: Console, timings: typeof DRAIN_TIMINGS): Promise<readonly Row[]> {
  const configured = (await console.query("SHOW CONFIG")).find(({ key }) => key === "client_idle_timeout")?.value ?? 0;
  const set = (seconds: unknown) => `SET client_idle_timeout = '${Number(seconds)}'`;
  await awaitNoClients(console, timings.longIdleMs, set(1));
  const busy = await awaitNoClients(console, timings.anyIdleMs, set(0.001));
  await console.query(set(configured));
  return busy;
}

/**
 * Lets the transactions of a database end, starts no others, and disconnects its clients. Since 1.23 PgBouncer would
 * otherwise keep them waiting after SIGTERM. The database stays paused.
 * @returns whether all transactions ended, and the clients were disconnected, in time.
 */
async function closeDatabase(
  name: string,
  { console: address, report }: DrainOptions,
  withinMs: number,
): Promise<boolean> {
  const deadline = deadlineAfter(withinMs);
  const [console, pausing] = [await Console.open(address), await Console.open(address)];
  // The clients that the agent holds for a new leader must be served first, and after RESUME they still need a moment.
  // A saturated pool always has waiting clients, so that delays the pause only for half of the time.
  const isHeld = async () =>
    (await console.query("SHOW DATABASES")).some((row) => row.name === name && Number(row.paused) !== 0) ||
    (deadline.elapsedMs() < withinMs / 2 &&
      (await console.query("SHOW POOLS")).some((pool) => pool.database === name && longestWaitMs(pool) > POLL_MS));
  let refusal: string | null = null;
  const accepts = async (on: Console, verb: string) => {
    const command = `${verb} ${argumentOf(name)}`;
    const reason = await tryCommand(on, command);
    if (reason !== null && reason !== refusal) report(`PgBouncer rejected ${command}: ${reason}; retrying`);
    refusal = reason;
    return reason === null;
  };
  try {
    const paused = pollUntil(deadline, POLL_MS, async () => !(await isHeld()) && (await accepts(pausing, "PAUSE")));
    const finished = await withTimeout(paused, withinMs, () => false);
    // PgBouncer rejects KILL during a global pause.
    return (await pollUntil(deadline, POLL_MS, () => accepts(console, "KILL"))) && finished;
  } finally {
    await Promise.all([console.close(), pausing.close()]);
  }
}

const longestWaitMs = ({ maxwait, maxwait_us }: Row) => Number(maxwait) * 1000 + Number(maxwait_us) / 1000;
