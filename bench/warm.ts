/** Read throughput after a leader change, and the cost of prewarming: design/prewarming.md#benchmark */
import { rm, writeFile } from "node:fs/promises";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { choicesFlag, flag, integerFlag, integerListFlag, UsageError } from "./options.js";
import { missingBinaries, patroniVersion } from "./patroni.js";
import { measureLatency, measureList, measureSteadyState } from "./warm/costs.js";
import { Disks, evict, tableFiles } from "./warm/disks.js";
import { plot } from "./warm/plot.js";
import { FAULTS, measureRound, type Round, rebootStandby, type Scenario } from "./warm/round.js";
import { Patroni, Quorate, type System } from "./warm/systems.js";
import { chooseHotPages, createTable } from "./warm/workload.js";

const PARTS = ["latency", "steady", "list", "failover", "overflow", "patroni"] as const;

const DEFAULTS = {
  parts: PARTS.join(","),
  faults: FAULTS.join(","),
  rounds: "3",
  "patroni-rounds": "1",
  table: "8192",
  hot: "1024,4096",
  iops: "3000",
  queries: "300",
  observe: "20",
  steady: "65",
  "list-gb": "64",
  rate: "",
  "fast-rounds": "on",
  detect: "1500ms",
  plot: "",
};

/** A round at the default rate would take minutes. Larger hot sets are denser, so these need about the same IOPS. */
const fastRate = ({ hotMb }: Scenario) => `${96 * Math.ceil(hotMb / 1024)}MB`;

class Run {
  private readonly results: object[] = [];
  private readonly rounds: Round[] = [];
  private readonly parts;
  private readonly faults;
  private readonly tableMb;
  private readonly scenarios: readonly Scenario[];

  constructor(private readonly bench: Bench) {
    const sizes = integerListFlag(bench.flags, "hot");
    this.parts = choicesFlag(bench.flags, "parts", PARTS);
    this.faults = choicesFlag(bench.flags, "faults", FAULTS);
    this.tableMb = integerFlag(bench.flags, "table", Math.max(128, ...sizes));
    const buffersMb = Math.ceil(1.125 * Math.max(...sizes));
    this.scenarios = sizes.map((hotMb) => ({ hotMb, buffersMb, pages: chooseHotPages(hotMb, this.tableMb) }));
  }

  async measure(): Promise<object[]> {
    const { bench, parts } = this;
    const [first] = this.scenarios;
    if (first === undefined) throw new UsageError("--hot: expected a size in MB");
    if (parts.includes("patroni") && missingBinaries.length > 0)
      throw new UsageError(`could not find ${missingBinaries.join(", ")} in PATH`);
    const disks = await Disks.of(bench.home.dir, integerFlag(bench.flags, "iops", 1));
    const patroni = parts.includes("patroni") ? await patroniVersion() : null;
    this.report("machine", { ...describeMachine(bench.binaries), patroni });
    if (parts.some((part) => part !== "patroni")) {
      const system = await Quorate.create(bench, disks);
      await this.measureQuorate(system, first).catch(async (error: unknown) => {
        bench.log(await system.cluster.logTails());
        throw error;
      });
    }
    if (patroni === null) return this.results;
    const system = await Patroni.create(bench, disks, first.buffersMb);
    await system.untilReady();
    await createTable(system.primary, this.tableMb);
    for (const scenario of this.scenarios) await this.repeat(system, scenario, "patroni-rounds");
    return this.results;
  }

  private async measureQuorate(system: Quorate, first: Scenario): Promise<void> {
    const { parts, bench } = this;
    if (parts.includes("list")) this.report("list", await measureList(system));
    await createTable(system.primary, this.tableMb);
    await evict(tableFiles(system.other));
    if (parts.includes("latency") || parts.includes("steady")) {
      await system.restartWith(first.buffersMb, flag(bench.flags, "rate"));
      await rebootStandby(system, first);
    }
    if (parts.includes("latency")) {
      this.report("latency", { other_standby: "up", ...(await measureLatency(system)) });
      await system.stop(system.other);
      this.report("latency", { other_standby: "down", ...(await measureLatency(system)) });
      system.start(system.other);
    }
    if (parts.includes("steady")) this.report("steady", await measureSteadyState(system, first));
    for (const scenario of parts.includes("failover") ? this.scenarios : []) {
      await system.restartWith(scenario.buffersMb, this.roundRate(scenario));
      await this.repeat(system, scenario, "rounds");
    }
    if (parts.includes("overflow")) {
      const buffersMb = Math.ceil(first.hotMb / 3);
      await system.restartWith(buffersMb, this.roundRate(first));
      await this.repeat(system, { ...first, buffersMb }, "rounds", ["crash"]);
    }
    await system.stopAll();
    for (const node of system.cluster.plan.nodes) for (const path of tableFiles(node)) await rm(path);
  }

  private roundRate(scenario: Scenario): string {
    const { flags } = this.bench;
    return choicesFlag(flags, "fast-rounds", ["on", "off"]).includes("on") ? fastRate(scenario) : flag(flags, "rate");
  }

  private async repeat(system: System, scenario: Scenario, option: string, faults = this.faults): Promise<void> {
    for (let n = 0; n < integerFlag(this.bench.flags, option, 1); n++)
      for (const fault of faults) {
        const round = await measureRound(system, scenario, fault);
        this.report("round", round);
        if (scenario === this.scenarios[0] && fault === faults[0]) await this.draw(round);
      }
  }

  private async draw(round: Round): Promise<void> {
    this.rounds.push(round);
    const path = flag(this.bench.flags, "plot");
    const title = `Queries per second around a ${round.fault}, with ${round.hot_mb} MB of hot pages`;
    if (path !== "") await writeFile(path, plot(this.rounds, title));
  }

  private report(part: string, result: object): void {
    this.results.push({ part, ...result });
    this.bench.log(`${Math.round(performance.now() / 1000)} s: ${describe({ part, ...result })}`);
  }
}

function describe(result: object): string {
  return Object.entries(result)
    .map(([key, value]) => `${key}=${JSON.stringify(value).replaceAll('"', "")}`)
    .join(" ");
}

await runBench(
  DEFAULTS,
  (bench) => new Run(bench).measure(),
  (results) => results.map(describe).join("\n"),
);
