import { join } from "node:path";
import { parseKilobytes } from "../src/config/units.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { loadBuild } from "./build.js";
import { requireInstalled } from "./drivers/programs.js";
import { PROXIES } from "./drivers/routes.js";
import { choicesFlag, flag, integerFlag, UsageError } from "./options.js";
import { missingBinaries } from "./patroni.js";
import { describeRound, isFaulty, ROWS, type Round, type Row, renderPauses } from "./pauses/report.js";
import { measureRound } from "./pauses/round.js";
import { NamespaceCluster } from "./rto/cluster.js";
import { createBridge } from "./rto/network.js";
import { initializePgbench } from "./rto/pgbench.js";
import { Deployment } from "./transients/deployment.js";
import { SYSTEMS, type SystemName } from "./transients/systems.js";

/** Measures the write pause of leader changes on each route. docs/reference/benchmarks.md describes the method and the options. */

/** No checkpoint starts by itself, so a former primary has as much WAL to replay as it can have. */
const SETTINGS = { max_wal_size: "4GB", wal_init_zero: "on" };

function readSettings({ flags }: Bench) {
  const size_kb = parseKilobytes(flag(flags, "size"));
  if (size_kb === undefined || size_kb <= 0)
    throw new UsageError(`invalid value for --size: "${flag(flags, "size")}". Specify a size such as 256MB.`);
  return {
    rows: choicesFlag(flags, "rows", Object.keys(ROWS) as Row[]),
    rounds: integerFlag(flags, "rounds", 1),
    other_rounds: integerFlag(flags, flag(flags, "other-rounds") === "" ? "rounds" : "other-rounds", 1),
    loaded_rounds: integerFlag(flags, flag(flags, "loaded-rounds") === "" ? "rounds" : "loaded-rounds", 1),
    size_kb,
    rate: integerFlag(flags, "rate", 1),
    seconds: integerFlag(flags, "seconds", 1),
    virtual_ip: choicesFlag(flags, "virtual-ip", ["on", "off"]).includes("on"),
  };
}

async function measureSystem(bench: Bench, system: SystemName, settings: ReturnType<typeof readSettings>) {
  const { flags, log, signal } = bench;
  const build = await loadBuild(flag(flags, system === "beside" ? "beside" : "checkout"));
  const deployment = new Deployment(await NamespaceCluster.create(bench, system), build);
  const rows = settings.rows.filter((row) => system !== "patroni" || ROWS[row].event === "switchover");
  const rounds: Round[] = [];
  try {
    const overrides = { tls: true, settings: SETTINGS, logLevel: flag(flags, "log-level") };
    await deployment.start(SYSTEMS[system], { topology: "three", virtualIp: settings.virtual_ip, overrides });
    let isFilled = false;
    for (const row of rows) {
      if (ROWS[row].isLoaded && !isFilled) {
        log(`${system}: loading ${flag(flags, "size")}`);
        await initializePgbench(bench, (await deployment.healthy()).primary, settings.size_kb * 1024, 100);
        isFilled = true;
      }
      const own = row === "load" ? settings.loaded_rounds : settings.rounds;
      for (let left = system === "quorate" ? own : settings.other_rounds; left > 0; left--) {
        const round = await measureRound(deployment, row, settings).then(
          (outcome): Round => ({ system, row, outcome }),
          (error: unknown): Round => ({ system, row, failure: String(error) }),
        );
        signal.throwIfAborted();
        rounds.push(round);
        log(describeRound(round));
      }
    }
    return rounds;
  } finally {
    await deployment.destroy(flag(flags, "logs") === "" ? null : join(flag(flags, "logs"), system));
  }
}

async function measure(bench: Bench) {
  const { flags } = bench;
  const settings = readSettings(bench);
  const systems: SystemName[] = [...choicesFlag(flags, "systems", ["quorate", "patroni"] as const)];
  if (flag(flags, "beside") !== "") systems.push("beside");
  if (systems.includes("patroni") && missingBinaries.length > 0)
    throw new UsageError(`could not find ${missingBinaries.join(", ")}. Hint: install them, or change --systems.`);
  const proxies = ["haproxy", "pooler", ...(settings.virtual_ip ? (["virtual-ip"] as const) : [])] as const;
  const versions = await requireInstalled(proxies.flatMap((route) => PROXIES[route].needs));
  await createBridge();

  const rounds: Round[] = [];
  for (const system of systems) rounds.push(...(await measureSystem(bench, system, settings)));
  if (rounds.some((round) => round.system === "quorate" && isFaulty(round))) process.exitCode = 1;
  const machine = describeMachine(bench.binaries);
  return { schema: "quorate.bench/1", bench: "pauses", machine, versions, settings, rounds };
}

await runBench(
  {
    systems: "quorate",
    rows: Object.keys(ROWS).join(","),
    rounds: "20",
    "loaded-rounds": "",
    "other-rounds": "",
    size: "2400MB",
    rate: "1000",
    seconds: "3",
    "virtual-ip": "off",
    checkout: "",
    beside: "",
    logs: "",
    "log-level": "info",
  },
  measure,
  ({ machine, versions, rounds }) =>
    [
      `Longest wait for a write in seconds (median / worst), with PostgreSQL ${machine.postgres} on ${machine.cpus} cores`,
      versions.join(", "),
      renderPauses(rounds),
    ].join("\n\n"),
);
