import { join } from "node:path";
import { DRIVERS } from "../src/admin_client/connection/driver_settings.js";
import { DETECT_DEFAULT_MS } from "../src/config/derive.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { measureColumn } from "./drivers/column.js";
import { COLUMNS, missedTargets, type Result, ROUTES, renderMatrix } from "./drivers/matrix.js";
import { programs, requireInstalled } from "./drivers/programs.js";
import { PROXIES } from "./drivers/routes.js";
import { choicesFlag, flag, integerFlag, millisecondsFlag, UsageError } from "./options.js";
import { createBridge } from "./rto/network.js";

/** Measures how long applications wait after a fault. docs/reference/benchmarks.md describes the method and the options. */

async function measure(bench: Bench) {
  const { flags, log, signal, binaries } = bench;
  const drivers = choicesFlag(flags, "drivers", DRIVERS);
  const routes = choicesFlag(flags, "routes", ROUTES);
  const columns = choicesFlag(flags, "columns", COLUMNS);
  const rows = routes
    .flatMap((route) => drivers.map((driver) => ({ driver, route })))
    .filter(({ driver, route }) => driver !== "node-postgres" || route !== "direct");
  if (rows.length === 0) throw new UsageError("node-postgres accepts only one host, so it has no direct route.");
  const settings = {
    rounds: integerFlag(flags, "rounds", 1),
    detect: flag(flags, "detect"),
    partition_s: integerFlag(flags, "seconds", 1),
    target_ms: millisecondsFlag(flags, "target"),
  };
  const versions = await requireInstalled([
    ...drivers.map((driver) => programs(binaries.binDir)[driver]),
    ...routes.flatMap((route) => PROXIES[route].needs),
    { version: ["sh", "-c", "ip -V >&2 && nft --version"], install: "apt-get install iproute2 nftables" },
  ]);
  await createBridge();

  const options = { rows, detect: settings.detect, partitionMs: settings.partition_s * 1000 };
  const results: Result[] = [];
  for (let round = 1; round <= settings.rounds; round++)
    for (const column of columns) {
      log(`[${Math.round(performance.now() / 1000)} s] round ${round} of ${settings.rounds}: ${column}`);
      const logs = flag(flags, "logs") === "" ? null : join(flag(flags, "logs"), `${column}-${round}`);
      try {
        results.push(...(await measureColumn(bench, column, { ...options, logs })));
      } catch (error) {
        signal.throwIfAborted();
        log(`  ${String(error)}`);
        results.push(...rows.map((row) => ({ ...row, column, failure: `round ${round} could not be measured` })));
      }
    }
  const missed = missedTargets(results, settings.target_ms);
  if (missed.length > 0) process.exitCode = 1;
  return {
    schema: "quorate.bench/1",
    bench: "drivers",
    machine: describeMachine(binaries),
    versions,
    settings,
    results,
    missed,
  };
}

await runBench(
  {
    drivers: DRIVERS.join(","),
    routes: ROUTES.join(","),
    columns: COLUMNS.join(","),
    rounds: "1",
    seconds: "30",
    detect: `${DETECT_DEFAULT_MS}ms`,
    target: "10000ms",
    logs: "",
  },
  measure,
  ({ machine, versions, settings, results, missed }) =>
    [
      `Longest wait for a write in seconds${settings.rounds > 1 ? " (median / worst)" : ""}, with PostgreSQL ${machine.postgres} on ${machine.cpus} cores`,
      versions.join(", "),
      renderMatrix(results, missed),
    ].join("\n\n"),
);
