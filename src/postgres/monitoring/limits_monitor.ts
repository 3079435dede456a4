/** Runs the checks of docs/operations/monitoring.md#resource-limits, and keeps their measurements for the metrics. */
import type { Readings } from "../../core/status/readings.js";
import type { Duty } from "../../platform/duties.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { CapacityMonitor, readCapacities } from "./capacity_monitor.js";
import { memoryProblems } from "./memory_check.js";
import { waivedDurabilityProblems } from "./waived_durability.js";
import { WraparoundMonitor } from "./wraparound_monitor.js";

/** An older measurement counts as unknown. */
const READING_AGE_MS_MAX = 60_000;

type Check = "wraparound" | "capacity" | "durability";

export class LimitsMonitor {
  private readonly wraparound = new WraparoundMonitor();
  private readonly capacity = new CapacityMonitor();
  private readonly duties: Readonly<Record<Check, Duty>>;
  private readonly measured = new Map<Check, { readonly readings: Readings; readonly atMs: number }>();

  constructor(private readonly options: Pick<LocalPostgresOptions, "self" | "duties" | "reportProblems" | "slots">) {
    const { duties } = options;
    this.duties = {
      wraparound: duties.add("wraparound"),
      capacity: duties.add("capacity"),
      durability: duties.add("durability"),
    };
  }

  readings(): Readings {
    const fresh = [...this.measured.values()].filter(({ atMs }) => performance.now() - atMs < READING_AGE_MS_MAX);
    return Object.assign({}, ...fresh.map(({ readings }) => readings));
  }

  async checkPrimary(instance: Instance, followers: number, isServing: boolean): Promise<void> {
    const { self, reportProblems } = this.options;
    const { background, start } = instance;
    await this.duties.wraparound.run(async () => {
      const { problems, readings } = await this.wraparound.check(
        background,
        start.binaries.major,
        isServing ? undefined : self,
      );
      reportProblems("wraparound", problems);
      this.measured.set("wraparound", { readings, atMs: performance.now() });
    });
    await this.duties.durability.run(async () =>
      reportProblems("durability", await waivedDurabilityProblems(background)),
    );
    await this.checkCapacity(instance, followers);
  }

  async checkStandby(instance: Instance): Promise<void> {
    const { reportProblems, slots } = this.options;
    reportProblems("wraparound", []);
    reportProblems("durability", []);
    this.measured.delete("wraparound");
    await this.checkCapacity(instance, slots()?.length ?? 0);
  }

  private checkCapacity({ background }: Instance, otherMembers: number): Promise<void> {
    return this.duties.capacity.run(async () => {
      const capacities = await readCapacities(background, otherMembers);
      const problems = this.capacity.problems(capacities, performance.now());
      if (problems !== null) this.options.reportProblems("capacity", problems);
      this.measured.set("capacity", { readings: { capacities }, atMs: performance.now() });
      this.options.reportProblems("memory", await memoryProblems(background));
    });
  }
}
