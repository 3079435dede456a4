import { join, resolve } from "node:path";
import { parseKilobytes } from "../src/config/units.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { choicesFlag, type Flags, flag, integerFlag, UsageError } from "./options.js";
import { measureCell } from "./rto/cell.js";
import { type Cell, COLUMNS, describeMeasurement, missedTargets, ROWS, type Row, renderMatrix } from "./rto/matrix.js";
import { createBridge } from "./rto/network.js";

/** Measures the write downtime for each kind of fault and load. docs/reference/benchmarks.md describes the method and the options. */

const ROW_NAMES = Object.keys(ROWS) as Row[];

async function measure(bench: Bench) {
  const { flags, log, signal } = bench;
  const rows = choicesFlag(flags, "rows", ROW_NAMES);
  const columns = choicesFlag(flags, "columns", COLUMNS);
  const settings = {
    wal_kb: kilobytes(flags, "wal"),
    lag_kb: kilobytes(flags, "lag"),
    rate_kb: kilobytes(flags, "rate"),
    rounds: integerFlag(flags, "rounds", 1),
  };
  const [checkout, logs] = [flag(flags, "checkout"), flag(flags, "logs")];
  const options = {
    program: checkout === "" ? quorateCommand() : resolve(checkout, "bin/quorate.js"),
    walBytes: settings.wal_kb * 1024,
    lagBytes: settings.lag_kb * 1024,
    megabytesPerSecond: settings.rate_kb / 1024,
    limitMs: integerFlag(flags, "timeout", 1) * 1000,
  };
  await createBridge();

  const cells = rows.flatMap((row) => columns.map((column): Cell => ({ row, column, rounds: [], errors: [] })));
  const startMs = performance.now();
  let step = 0;
  for (let round = 1; round <= settings.rounds; round++) {
    for (const { row, column, rounds, errors } of cells) {
      const elapsed = Math.round((performance.now() - startMs) / 1000);
      log(`[${++step}/${cells.length * settings.rounds}, ${elapsed} s] ${ROWS[row]}, ${column}`);
      try {
        const logDir = logs === "" ? null : join(logs, `${row}-${column}-${round}`);
        const measurement = await measureCell(bench, row, column, { ...options, logs: logDir });
        rounds.push(measurement);
        log(`  ${describeMeasurement(measurement)}`);
      } catch (error) {
        signal.throwIfAborted();
        errors.push(error instanceof Error ? error.message : String(error));
        log(`  failed: ${errors.at(-1)}`);
      }
    }
  }
  const missed = missedTargets(cells);
  if (missed.length > 0) process.exitCode = 1;
  return { schema: "quorate.bench/1", bench: "rto", machine: describeMachine(bench.binaries), settings, cells, missed };
}

function kilobytes(flags: Flags, name: string): number {
  const value = parseKilobytes(flag(flags, name));
  if (value !== undefined && value > 0) return value;
  throw new UsageError(`invalid value for --${name}: "${flag(flags, name)}". Specify a size such as 256MB.`);
}

await runBench(
  {
    rows: ROW_NAMES.join(","),
    columns: COLUMNS.join(","),
    wal: "2GB",
    lag: "1GB",
    rate: "20MB",
    rounds: "1",
    timeout: "60",
    checkout: "",
    logs: "",
  },
  measure,
  ({ machine, cells, settings }) =>
    `Write downtime with PostgreSQL ${machine.postgres} on ${machine.cpus} cores\n\n${renderMatrix(cells, settings)}`,
);
