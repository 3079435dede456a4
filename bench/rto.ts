import { join, resolve } from "node:path";
import { parseKilobytes } from "../src/config/units.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { choicesFlag, type Flags, flag, integerFlag, UsageError } from "./options.js";
import { measureCell } from "./rto/cell.js";
import { type Cell, COLUMNS, describeMeasurement, missedTargets, ROWS, type Row, renderMatrix } from "./rto/matrix.js";
import { createBridge } from "./rto/network.js";
import { type Build, measureRejoins, type RejoinOptions } from "./rto/rejoin.js";
import { REJOIN_LOADS, REJOIN_ROWS, type RejoinCell, renderRejoins, summarizeCell } from "./rto/rejoin_report.js";

/** Measures the write downtime for each kind of fault and load. docs/reference/benchmarks.md describes the method and the options. */

const ROW_NAMES = Object.keys(ROWS) as Row[];

async function measureMatrix(bench: Bench) {
  const { flags, log, signal } = bench;
  if (flag(flags, "beside") !== "") throw new UsageError("--beside requires --rejoin. Hint: use --checkout instead.");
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
    program: programOf(checkout),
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

async function measureRejoin(bench: Bench) {
  const { flags } = bench;
  const settings = {
    sizes_kb: flag(flags, "size")
      .split(",")
      .map((text) => kilobytes(flags, "size", text)),
    fillfactor: integerFlag(flags, "fillfactor", 10),
    analyze: choicesFlag(flags, "analyze", ["on", "off"]).includes("on"),
    seconds: integerFlag(flags, "seconds", 1),
    rate_kb: kilobytes(flags, "rate"),
    rounds: integerFlag(flags, "rounds", 1),
    beside_rounds: integerFlag(flags, flag(flags, "beside-rounds") === "" ? "rounds" : "beside-rounds", 1),
  };
  const own: Build = { name: "quorate", program: programOf(flag(flags, "checkout")), rounds: settings.rounds };
  const beside = flag(flags, "beside");
  const options: RejoinOptions = {
    builds:
      beside === "" ? [own] : [{ name: "beside", program: programOf(beside), rounds: settings.beside_rounds }, own],
    rows: flag(flags, "rows") === ROW_NAMES.join(",") ? REJOIN_ROWS : choicesFlag(flags, "rows", REJOIN_ROWS),
    loads: choicesFlag(flags, "rejoin", REJOIN_LOADS),
    fillfactor: settings.fillfactor,
    analyzesAfterPromotion: settings.analyze,
    loadMs: settings.seconds * 1000,
    megabytesPerSecond: settings.rate_kb / 1024,
    limitMs: integerFlag(flags, "timeout", 1) * 1000,
    logs: flag(flags, "logs") || null,
  };
  await createBridge();

  const cells: RejoinCell[] = [];
  for (const kb of settings.sizes_kb) cells.push(...(await measureRejoins(bench, kb * 1024, options)));
  const rejoins = cells.map((cell) => ({ ...cell, ...summarizeCell(cell) }));
  if (rejoins.some(({ missed }) => missed.length > 0)) process.exitCode = 1;
  return { schema: "quorate.bench/1", bench: "rto", machine: describeMachine(bench.binaries), settings, rejoins };
}

async function measure(bench: Bench) {
  return flag(bench.flags, "rejoin") === "" ? measureMatrix(bench) : measureRejoin(bench);
}

function render(result: Awaited<ReturnType<typeof measure>>): string {
  const machine = `with PostgreSQL ${result.machine.postgres} on ${result.machine.cpus} cores`;
  return "rejoins" in result
    ? `Rejoin of the former primary ${machine}\n\n${renderRejoins(result.rejoins)}`
    : `Write downtime ${machine}\n\n${renderMatrix(result.cells, result.settings)}`;
}

function programOf(checkout: string): string {
  return checkout === "" ? quorateCommand() : resolve(checkout, "bin/quorate.js");
}

function kilobytes(flags: Flags, name: string, text = flag(flags, name)): number {
  const value = parseKilobytes(text);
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
    rejoin: "",
    size: "512MB",
    fillfactor: "100",
    analyze: "on",
    seconds: "5",
    beside: "",
    "beside-rounds": "",
  },
  measure,
  render,
);
