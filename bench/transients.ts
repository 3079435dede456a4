import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { findBinary } from "../src/local_cluster/pgbouncer.js";
import { CpuQuota, canLimitCpu } from "../test/cluster/harness/cpu_quota.js";
import { canLimitMemory } from "../test/cluster/harness/file_page_limit.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { loadBuild } from "./build.js";
import { choicesFlag, flag, integerFlag, UsageError } from "./options.js";
import { missingBinaries, patroniVersion } from "./patroni.js";
import { TOPOLOGIES } from "./rto/cluster.js";
import { createBridge } from "./rto/network.js";
import { EVENT_NAMES, EVENTS, type EventName, planSteps, type Step } from "./transients/events.js";
import { type Round, renderRounds } from "./transients/report.js";
import { Series } from "./transients/series.js";
import { SYSTEMS, type SystemName } from "./transients/systems.js";

/** Measures whether the primary and its sessions survive short disturbances, and what lasting faults cost in return. */

const SELECTABLE: readonly SystemName[] = ["quorate", "plain", "patroni"];

function isShortFault(event: EventName): boolean {
  return EVENTS[event].seconds.length > 0 && EVENTS[event].overload === undefined && event !== "memory";
}

async function measure(bench: Bench) {
  const { flags } = bench;
  const systems = [...choicesFlag(flags, "systems", SELECTABLE)];
  if (flag(flags, "beside") !== "") systems.push("beside");
  const settings = {
    rounds: integerFlag(flags, "rounds", 1),
    rate: integerFlag(flags, "rate", 1),
    seed: integerFlag(flags, "seed", 0),
    parallel: choicesFlag(flags, "parallel", ["on", "off"]).includes("on"),
    topology: choicesFlag(flags, "topology", TOPOLOGIES)[0] ?? "three",
    virtual_ip: choicesFlag(flags, "virtual-ip", ["on", "off"]).includes("on"),
  };
  const steps = planSteps(choicesFlag(flags, "events", EVENT_NAMES), settings.rounds, settings.seed);
  if (systems.some((system) => !SYSTEMS[system].proxied) && settings.topology !== "three")
    throw new UsageError("--topology needs --systems quorate.");
  if (systems.includes("patroni") && steps.some(({ event }) => event === "switchover"))
    throw new UsageError("--events switchover needs --systems quorate.");
  const isOverload = steps.some(({ event }) => EVENTS[event].overload !== undefined);
  if (isOverload && ((settings.parallel && systems.length > 1) || !canLimitCpu() || availableParallelism() < 2))
    throw new UsageError("the events busy-* need --parallel off, two cores and the cgroup controller cpu.");
  if (steps.some(({ event }) => event === "memory") && ((settings.parallel && systems.length > 1) || !canLimitMemory()))
    throw new UsageError("the event memory needs --parallel off, and the controllers memory and blkio of cgroup v1.");
  if (isOverload) joinCpuCgroup();
  requireBinaries(bench, systems, settings.virtual_ip);
  const patroni = systems.includes("patroni") ? await patroniVersion() : null;
  const series: Series[] = [];
  for (const system of systems.filter((each) => stepsFor(each, steps).length > 0)) {
    const build = await loadBuild(flag(flags, system === "beside" ? "beside" : "checkout"));
    const layout = { topology: settings.topology, virtualIp: settings.virtual_ip && system === "quorate" };
    series.push(
      new Series(bench, system, { ...layout, build, rate: settings.rate, logs: flag(flags, "logs") || null }),
    );
  }
  if (series.length === 0) throw new UsageError("none of the selected events applies to plain PostgreSQL.");
  await createBridge();

  const rounds: Round[] = [];
  for (const group of settings.parallel ? [series] : series.map((each) => [each]))
    rounds.push(...(await runTogether(group, steps)));
  if (rounds.some(({ outcome }) => outcome === undefined || outcome.lost > 0)) process.exitCode = 1;
  const machine = describeMachine(bench.binaries);
  return { schema: "quorate.bench/1", bench: "transients", machine, patroni, settings, rounds };
}

/** A sidecar checks at its start whether priorities have an effect, which is before its host gets a cgroup of its own. */
function joinCpuCgroup(): void {
  const group = new CpuQuota("bench", availableParallelism());
  group.add(process.pid);
  process.once("exit", () => group.release());
}

function stepsFor(system: SystemName, steps: readonly Step[]): readonly Step[] {
  return steps.filter(({ event }) => system !== "plain" || EVENTS[event].onPlain);
}

/** Each system proceeds at its own pace, but none is measured while the others are first started or finally removed. */
async function runTogether(group: readonly Series[], steps: readonly Step[]): Promise<readonly Round[]> {
  try {
    await allFinished(group.map((series) => series.deploy()));
    return (await allFinished(group.map((series) => series.run(stepsFor(series.system, steps))))).flat();
  } finally {
    await allFinished(group.map((series) => series.destroy()));
  }
}

/** Unlike `Promise.all`, leaves nothing running when it rejects. */
async function allFinished<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

function requireBinaries({ binaries }: Bench, systems: readonly SystemName[], virtualIp: boolean): void {
  const proxies = systems.some((system) => SYSTEMS[system].proxied) ? ["haproxy", "pgbouncer"] : [];
  const missing = [
    ...["psql", "pgbench"].map((name) => join(binaries.binDir, name)).filter((path) => !existsSync(path)),
    ...["ip", "nft", ...proxies, ...(virtualIp ? ["keepalived", "curl"] : [])].filter(
      (name) => findBinary(name) === null,
    ),
    ...(systems.includes("patroni") ? missingBinaries : []),
  ];
  if (missing.length > 0)
    throw new UsageError(
      `could not find ${missing.join(", ")}. Hint: install them, or change --systems or --postgres.`,
    );
}

await runBench(
  {
    systems: SELECTABLE.join(","),
    events: EVENT_NAMES.filter(isShortFault).join(","),
    rounds: "1",
    rate: "20",
    seed: "1",
    parallel: "on",
    topology: "three",
    "virtual-ip": "off",
    checkout: "",
    beside: "",
    logs: "",
  },
  measure,
  ({ machine, patroni, settings, rounds }) =>
    `PostgreSQL ${machine.postgres}${patroni === null ? "" : ` and Patroni ${patroni}`} on ${machine.cpus} cores, ` +
    `pgbench at ${settings.rate} transactions per second, seed ${settings.seed}\n\n${renderRounds(rounds)}`,
);
