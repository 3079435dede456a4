import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { until } from "../../src/local_cluster/waiting.js";
import { within } from "../../test/cluster/harness/waiting.js";
import type { Bench } from "../bench.js";
import { openPsql, type PsqlSession } from "../psql_session.js";
import type { LostSession, Path } from "./report.js";

const RETRY_MS = 200;
/** A session that does not respond for this long in a healthy cluster counts as lost. */
const RESPONSE_MS = 10_000;
export const COMMIT_LIMIT_MS = 60_000;

let lastRow = 0;

interface Write {
  readonly row: number;
  /** Of the first attempt. */
  readonly beganMs: number;
  readonly ackedMs: number;
}

/** The libpq sessions of one round. They have no timeouts but those of their URI. */
export class Clients {
  readonly #writes = new Map<Path, Write[]>();
  readonly #held: { path: Path; name: string; session: PsqlSession }[] = [];
  readonly #opened: PsqlSession[] = [];
  readonly #failedRows: number[] = [];
  #lost: LostSession[] = [];
  #fromMs = 0;
  #stopped = false;

  constructor(
    private readonly bench: Bench,
    private readonly writers = { everyMs: 50, retryMs: RETRY_MS },
  ) {}

  /** Adds a client that commits one row after another, and reconnects after an error. */
  addWriter(path: Path, uri: string): void {
    const writes: Write[] = [];
    this.#writes.set(path, writes);
    void this.#write(path, uri, writes);
  }

  /** Adds a session that runs `sql` and is then idle until `lostSessions`. */
  async hold(path: Path, name: string, uri: string, sql: string): Promise<void> {
    let problem = "";
    const attempt = async () => {
      const session = this.#open(uri);
      try {
        await within("a response", RESPONSE_MS, session.query(sql));
        return session;
      } catch (error) {
        problem = String(error);
        return null;
      }
    };
    const wait = { deadlineMs: COMMIT_LIMIT_MS, everyMs: RETRY_MS, signal: this.bench.signal };
    const session = await until(attempt, { ...wait, what: () => `a session (${path}, ${name}): ${problem}` });
    this.#held.push({ path, name, session });
  }

  /** Disregards earlier errors and waits: after a failover, the proxies can lag behind the cluster. */
  beginMeasurement(): void {
    this.#fromMs = performance.now();
    this.#lost = [];
  }

  /** Waits until every writer has completed a write that began after this call. */
  async committing(): Promise<void> {
    const nowMs = performance.now();
    const waiting = () =>
      [...this.#writes].flatMap(([path, writes]) => ((writes.at(-1)?.beganMs ?? 0) > nowMs ? [] : path));
    const what = () => `a commit (${waiting().join(", ")}); last error: ${this.#lost.at(-1)?.error ?? "none"}`;
    await until(() => waiting().length === 0 || null, { what, deadlineMs: COMMIT_LIMIT_MS, signal: this.bench.signal });
  }

  /** Commits in the idle sessions. Returns the first error of each session. */
  async lostSessions(): Promise<readonly LostSession[]> {
    const checks = this.#held.map(({ path, name, session }) =>
      within("a response", RESPONSE_MS, session.query("commit")).catch((error) => this.#record(path, name, error)),
    );
    await Promise.all(checks);
    return this.#lost.filter(
      (lost, _, all) => lost === all.find(({ path, name }) => path === lost.path && name === lost.name),
    );
  }

  /** Retries included. */
  longestWaits(): Partial<Record<Path, number>> {
    const waitMs = ({ beganMs, ackedMs }: Write) => Math.round(ackedMs - Math.max(beganMs, this.#fromMs));
    return Object.fromEntries(
      [...this.#writes].map(([path, writes]) => [
        path,
        writes.reduce((longest, write) => Math.max(longest, waitMs(write)), 0),
      ]),
    );
  }

  longestWaitBeganMs(path: Path): number {
    const writes = (this.#writes.get(path) ?? []).filter(({ ackedMs }) => ackedMs > this.#fromMs);
    return writes.reduce((a, b) => (b.ackedMs - b.beganMs > a.ackedMs - a.beganMs ? b : a)).beganMs;
  }

  /** The values of `performance.now()` at each writer's acknowledgements. */
  commitTimes(): readonly (readonly [Path, readonly number[]])[] {
    return [...this.#writes].map(([path, writes]) => [path, writes.map(({ ackedMs }) => ackedMs)]);
  }

  ackedRows(): readonly number[] {
    return [...this.#writes.values()].flat().map(({ row }) => row);
  }

  /** The rows whose statement got an error. */
  failedRows(): readonly number[] {
    return [...this.#failedRows];
  }

  stop(): void {
    this.#stopped = true;
    for (const session of this.#opened) session.kill();
  }

  #open(uri: string): PsqlSession {
    const session = openPsql(join(this.bench.binaries.binDir, "psql"), uri);
    this.#opened.push(session);
    return session;
  }

  async #write(path: Path, uri: string, writes: Write[]): Promise<void> {
    let session: PsqlSession | null = null;
    let beganMs = performance.now();
    while (!this.#stopped) {
      const row = ++lastRow;
      try {
        session ??= this.#open(uri);
        await session.query(`insert into written values (${row})`);
        writes.push({ row, beganMs, ackedMs: performance.now() });
        await delay(this.writers.everyMs);
        beganMs = performance.now();
      } catch (error) {
        this.#record(path, "writer", error);
        if (!this.#stopped) this.#failedRows.push(row);
        session = null;
        await delay(this.writers.retryMs);
      }
    }
  }

  #record(path: Path, name: string, error: unknown): void {
    const [line = ""] = (error instanceof Error ? error.message : String(error)).split("\n");
    this.#lost.push({ path, name, noticed_at: new Date().toISOString(), error: line });
  }
}
