import { join } from "node:path";
import type pg from "pg";
import { type ProcEntry, readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { historyFileName, parseHistoryFile } from "../../src/postgres/data_directory/history_file.js";
import type { Bench } from "../bench.js";
import { longestPause, rounded } from "../statistics.js";
import { CREATE_BULK_TABLE, fillWal, MB, redoLsn, startBulkLoad } from "./bulk_load.js";
import { type Commit, CREATE_WRITTEN_TABLE, type ReconnectingClient, WriteLoad } from "./clients.js";
import { firstRow, lsnOf, NamespaceCluster, type Node, startThreeHosts } from "./cluster.js";
import { ensure, FAULTS } from "./faults.js";
import type { Column, Measurement, Row } from "./matrix.js";
import { backlogOf, positionsOf, readyAfterMs, type Sample, sampleReplay } from "./replay_sampler.js";

/** The rows in which the old primary can return by itself. */
const REJOINS: readonly Row[] = ["postmaster", "switchover"];
const WRITE_BEFORE_MS = 1000;
/** A second interruption within this time after the first commit counts as downtime too. */
export const WRITE_AFTER_MS = 1000;
const FIRST_COMMIT_MS = 30_000;
/** Wide rows make WAL with little CPU time. Narrower ones make WAL that takes longer to replay. */
export const ROW_BYTES = { heavy: 4000, lag: 1000 };

export interface CellOptions {
  readonly program: string;
  readonly walBytes: number;
  readonly lagBytes: number;
  readonly megabytesPerSecond: number;
  readonly limitMs: number;
  /** Where to keep the sidecars' logs, or null. */
  readonly logs: string | null;
}

/** Measures one fault in a new cluster, so that no cell depends on an earlier one. */
export async function measureCell(bench: Bench, row: Row, column: Column, options: CellOptions): Promise<Measurement> {
  const cluster = await NamespaceCluster.create(bench);
  const cell = new Cell(bench, cluster, options);
  try {
    return await cell.measure(row, column);
  } catch (error) {
    if (!bench.signal.aborted) bench.log(await cluster.logTails());
    throw error;
  } finally {
    await cell.stopClients();
    await cluster.destroy(options.logs);
  }
}

class Cell {
  /** The clients whose downtime is measured. */
  readonly #load: WriteLoad;
  readonly #bulkLoads: ReconnectingClient[] = [];
  readonly #finished = new AbortController();

  constructor(
    private readonly bench: Bench,
    private readonly cluster: NamespaceCluster,
    private readonly options: CellOptions,
  ) {
    this.#load = new WriteLoad(cluster);
  }

  async measure(row: Row, column: Column): Promise<Measurement> {
    const { cluster } = this;
    const { signal } = this.bench;
    const { program, limitMs } = this.options;
    const leader = await startThreeHosts(cluster, program, row === "disk");
    const followers = cluster.nodes.filter((node) => node !== leader);
    const primary = await cluster.session(leader);
    const standbys = await Promise.all(followers.map((node) => cluster.session(node)));
    await primary.query(`${CREATE_WRITTEN_TABLE}; ${CREATE_BULK_TABLE}`);

    const stoppedReplay = await this.#prepare(column, primary, standbys);
    const before = await this.#startClients(column);
    ensure(before.node === leader, "the leader changed before the fault");
    const state = await this.#verifyColumn(column, primary, standbys);

    let faultMs = Number.NaN;
    const sampling = new Map<Node | undefined, Promise<readonly Sample[]>>();
    const begin = () => {
      faultMs = performance.now();
      if (stoppedReplay !== null) sendSignal(stoppedReplay, "SIGCONT");
      for (const [i, standby] of standbys.entries())
        sampling.set(followers[i], sampleReplay(standby, this.#finished.signal));
    };
    const clients = [...this.#load.clients, ...this.#bulkLoads];
    const verify = await FAULTS[row]({ cluster, leader, primary, standbys, clients, limitMs, signal, begin });

    const resumed = await this.#load.commit("on a new primary", ({ timeline }) => timeline > before.timeline, limitMs);
    ensure(resumed.atMs > faultMs, "the leader changed before the fault");
    const [last, tolerantMs] = await Promise.all([
      this.#load.commit("after the failover", ({ atMs }) => atMs > resumed.atMs + WRITE_AFTER_MS, limitMs),
      REJOINS.includes(row) ? this.#untilFaultTolerant(resumed.node) : null,
    ]);
    await this.stopClients();
    const commitTimes = this.#load.acked().map(({ atMs }) => Math.max(atMs, faultMs));

    const newPrimary = await cluster.session(last.node);
    const switchPoint = await endOfTimeline(newPrimary, before.timeline, last.timeline);
    await verify({ newPrimary: last.node, switchPoint });
    const backlog = backlogOf((await sampling.get(last.node)) ?? [], switchPoint);
    const readyMs = (await Promise.all(sampling.values())).map((samples) => readyAfterMs(samples, switchPoint));
    return {
      ...state,
      downtime_ms: rounded(longestPause(commitTimes, faultMs, last.atMs), 0),
      tolerance_ms: tolerantMs === null ? null : rounded(tolerantMs - faultMs, 0),
      new_primary: last.node.id,
      backlog_bytes: backlog.bytes,
      backlog_ms: rounded(backlog.ms, 0),
      unavoidable_ms: rounded(Math.min(backlog.ms, ...readyMs), 0),
      acked: commitTimes.length,
      lost: (await this.#load.missingOn(last.node)).length,
    };
  }

  async stopClients(): Promise<void> {
    this.#finished.abort();
    await Promise.all([...this.#load.clients, ...this.#bulkLoads].map((client) => client.stop()));
  }

  /** Writes the WAL that a column requires. Returns the startup process that it stopped, if any. */
  async #prepare(column: Column, primary: pg.Client, standbys: readonly pg.Client[]): Promise<ProcEntry | null> {
    // Completes any checkpoint that the bootstrap has left running.
    await primary.query("checkpoint");
    if (column === "idle") return null;
    const { signal, log } = this.bench;
    const bytes = column === "heavy" ? this.options.walBytes : this.options.lagBytes;
    log(`  writing ${rounded(bytes / MB, 0)} MB of WAL`);
    // The first standby lags, because it would win a tie that is broken by name.
    const [first, ...rest] = standbys;
    const stopped = column === "lag" && first !== undefined ? await stopReplay(primary, first, signal) : null;
    await fillWal({
      primary,
      replaying: stopped === null ? standbys : rest,
      bytes,
      rowBytes: ROW_BYTES[column],
      signal,
    });
    const end = await lsnOf(primary, "pg_current_wal_flush_lsn()");
    for (const standby of standbys) {
      const received = async () => (await positionsOf(standby)).received >= end || null;
      await until(received, { what: "a standby to receive the bulk load", deadlineMs: this.options.limitMs, signal });
    }
    return stopped;
  }

  /** Resolves with a commit, once the clients have been writing for a while. */
  async #startClients(column: Column): Promise<Commit> {
    const { nodes } = this.cluster;
    this.#load.start((i) => [...nodes.slice(i), ...nodes.slice(0, i)]);
    if (column === "heavy")
      this.#bulkLoads.push(startBulkLoad(nodes, this.options.megabytesPerSecond, ROW_BYTES.heavy));
    const first = await this.#load.commit("before the fault", () => true, FIRST_COMMIT_MS);
    // Jitter, so that the fault does not always hit the same phase of the sidecars' timers.
    await pause(WRITE_BEFORE_MS * (1 + Math.random() / 2), this.bench.signal);
    return first;
  }

  async #verifyColumn(column: Column, primary: pg.Client, standbys: readonly pg.Client[]) {
    const end = await lsnOf(primary, "pg_current_wal_flush_lsn()");
    const redo = await Promise.all([primary, ...standbys].map(redoLsn));
    const lags = (await Promise.all(standbys.map(positionsOf))).map(({ received, replayed }) => received - replayed);
    const state = { wal_bytes: end - Math.max(...redo), lag_bytes: Math.max(0, ...lags) };
    if (column === "heavy") {
      ensure(state.wal_bytes >= this.options.walBytes, `only ${state.wal_bytes} bytes of WAL since a checkpoint`);
      const recent = ({ atMs }: Commit) => atMs > performance.now() - WRITE_BEFORE_MS;
      ensure(
        this.#bulkLoads.some(({ commits }) => commits.some(recent)),
        "the bulk load was not running",
      );
    }
    if (column === "lag")
      ensure(state.lag_bytes >= this.options.lagBytes, `the replay lag was ${state.lag_bytes} bytes`);
    return state;
  }

  /** Resolves with the time at which both standbys are synchronous, and at most one segment behind. */
  async #untilFaultTolerant(node: Node): Promise<number> {
    const primary = await this.cluster.session(node);
    const sql = `select count(*) = 2 as both from pg_stat_replication
      where state = 'streaming' and sync_state = 'quorum' and pg_current_wal_flush_lsn() - flush_lsn <= ${16 * MB}`;
    const reached = async () => ((await firstRow<{ both: boolean }>(primary, sql)).both ? performance.now() : null);
    const wait = { deadlineMs: this.options.limitMs, everyMs: 50, signal: this.bench.signal };
    return until(reached, { ...wait, what: "the old primary to count toward the quorum" });
  }
}

/** Stops the startup process while it is idle and holds no lock. The walreceiver keeps receiving. */
async function stopReplay(primary: pg.Client, standby: pg.Client, signal: AbortSignal): Promise<ProcEntry> {
  const end = await lsnOf(primary, "pg_current_wal_flush_lsn()");
  const replayed = async () => (await positionsOf(standby)).replayed >= end || null;
  await until(replayed, { what: "the standby to replay the schema", deadlineMs: FIRST_COMMIT_MS, signal });
  const { pid } = await firstRow<{ pid: number }>(
    standby,
    "select pid from pg_stat_activity where backend_type = 'startup'",
  );
  const startup = readEntry(pid);
  if (startup === null) throw new Error(`the startup process ${pid} has exited`);
  sendSignal(startup, "SIGSTOP");
  return startup;
}

export async function endOfTimeline(primary: pg.Client, old: number, current: number): Promise<number> {
  const path = join("pg_wal", historyFileName(BigInt(current)));
  const { bytes } = await firstRow<{ bytes: Buffer }>(primary, `select pg_read_binary_file('${path}') as bytes`);
  const file = parseHistoryFile(BigInt(current), bytes);
  const ancestors = file.kind === "history" ? file.history.ancestors : [];
  const end = ancestors.find(({ timeline }) => timeline === BigInt(old))?.end;
  if (end === undefined) throw new Error(`${path} does not contain timeline ${old}`);
  return Number(end);
}
