/** Measures how a former primary rejoins: docs/reference/benchmarks.md#rejoin-of-a-former-primary */
import { join } from "node:path";
import { until } from "../../src/local_cluster/waiting.js";
import { errorMessage } from "../../src/platform/errors.js";
import type { Bench } from "../bench.js";
import { CREATE_BULK_TABLE } from "./bulk_load.js";
import { CREATE_WRITTEN_TABLE, ROLE } from "./clients.js";
import { firstRow, LIMIT_MS, lsnOf, NamespaceCluster, startThreeHosts } from "./cluster.js";
import { megabytes } from "./matrix.js";
import { initializePgbench } from "./pgbench.js";
import { cellTitle, describeRound, type RejoinCell } from "./rejoin_report.js";
import { measureRound, type RoundOptions, repair } from "./rejoin_round.js";

export interface Build {
  readonly name: RejoinCell["build"];
  readonly program: string;
  readonly rounds: number;
}

export interface RejoinOptions extends Omit<RoundOptions, "program"> {
  /** The older first, because each continues with the data of the previous one, as after an upgrade. */
  readonly builds: readonly [Build, ...Build[]];
  readonly rows: readonly RejoinCell["row"][];
  readonly loads: readonly RejoinCell["load"][];
  readonly fillfactor: number;
  readonly analyzesAfterPromotion: boolean;
  readonly logs: string | null;
}

/** PostgreSQL's default, in MB. With more, the segments of the initial load would stay, and a rewind would copy them. */
const SETTINGS = { max_wal_size: 1024 };
const WAL_SPACE_BYTES = 10 * 2 ** 30;
/** A clone is built beside the data that it replaces. */
const COPIES_PER_DISK = 4;

/** Loads one cluster with this much data, and runs all rounds on it. */
export async function measureRejoins(bench: Bench, bytes: number, options: RejoinOptions): Promise<RejoinCell[]> {
  const { builds, rows, loads, logs } = options;
  const cluster = await NamespaceCluster.create(bench);
  try {
    const database_bytes = await loadCluster(cluster, bytes, options);
    const all: RejoinCell[] = [];
    for (const build of builds) {
      if (build !== builds[0]) {
        await checkpointAll(cluster);
        await cluster.kill(cluster.nodes);
        await cluster.start(cluster.nodes, build.program);
      }
      await checkpointAll(cluster);
      const cells = rows.flatMap((row) =>
        loads.map((load): RejoinCell => ({ build: build.name, database_bytes, row, load, rounds: [], errors: [] })),
      );
      all.push(...cells);
      for (let round = 1; round <= build.rounds; round++)
        for (const cell of cells) {
          const result = await recordRound(cluster, cell, { ...options, program: build.program });
          bench.log(`[${Math.round(process.uptime())} s] ${cellTitle(cell)}, round ${round}: ${result}`);
        }
    }
    return all;
  } finally {
    await cluster.destroy(logs === null ? null : join(logs, `rejoin-${bytes}`));
  }
}

/** @returns the size of the database. */
async function loadCluster(cluster: NamespaceCluster, bytes: number, options: RejoinOptions): Promise<number> {
  const postgres = options.analyzesAfterPromotion ? {} : { analyze_after_promotion: false };
  const overrides = { postgres, settings: SETTINGS, diskBytes: WAL_SPACE_BYTES + COPIES_PER_DISK * bytes };
  const leader = await startThreeHosts(cluster, options.builds[0].program, false, overrides);
  cluster.bench.log(`[${Math.round(process.uptime())} s] loading ${megabytes(bytes)}`);
  return cluster.withSession(leader, async (primary) => {
    await primary.query(`${CREATE_WRITTEN_TABLE}; ${CREATE_BULK_TABLE}; grant create on schema public to ${ROLE}`);
    await initializePgbench(cluster.bench, leader, bytes, options.fillfactor);
    return (await firstRow<{ size: number }>(primary, "select pg_database_size('postgres')::float8 as size")).size;
  });
}

/** Keeps earlier writes out of the next round's crash recovery. */
async function checkpointAll(cluster: NamespaceCluster): Promise<void> {
  const leader = cluster.node((await cluster.healthy()).leader ?? "");
  const checkpoint = { text: "checkpoint", query_timeout: LIMIT_MS };
  const end = await cluster.withSession(leader, async (primary) => {
    await primary.query(checkpoint);
    return lsnOf(primary, "pg_current_wal_flush_lsn()");
  });
  for (const node of cluster.nodes.filter((other) => other !== leader))
    await cluster.withSession(node, async (standby) => {
      const replayed = async () => (await lsnOf(standby, "pg_last_wal_replay_lsn()")) >= end || null;
      await until(replayed, {
        what: `${node.id} to replay a checkpoint`,
        deadlineMs: LIMIT_MS,
        signal: cluster.bench.signal,
      });
      await standby.query(checkpoint);
    });
}

/** Adds a round or its error to the cell, and describes it. */
async function recordRound(cluster: NamespaceCluster, cell: RejoinCell, options: RoundOptions): Promise<string> {
  try {
    const round = await measureRound(cluster, cell, options);
    cell.rounds.push(round);
    return describeRound(round);
  } catch (error) {
    cluster.bench.signal.throwIfAborted();
    cluster.bench.log(await cluster.logTails());
    cell.errors.push(errorMessage(error));
    for (const node of cluster.nodes) await repair(cluster, node, options.program);
    return `failed: ${errorMessage(error)}`;
  }
}
