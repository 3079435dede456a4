import { join } from "node:path";
import type { Bench } from "../bench.js";
import type { Build } from "../build.js";
import { NamespaceCluster } from "../rto/cluster.js";
import { Deployment, type Layout, type Roles } from "./deployment.js";
import type { Step } from "./events.js";
import { lastOf } from "./faults.js";
import { describeRound, type Outcome, type Round } from "./report.js";
import { measureRound } from "./round.js";
import { SYSTEMS, type SystemName } from "./systems.js";

/** Runs the rounds of one system in one cluster, which is replaced only if it does not recover. */
export class Series {
  #deployment: Deployment | null = null;
  /** As the previous round left them, so that a term that starts between two rounds fails the second. */
  #roles: Roles | null = null;
  #clusters = 0;

  constructor(
    private readonly bench: Bench,
    readonly system: SystemName,
    private readonly options: Layout & { readonly build: Build; readonly rate: number; readonly logs: string | null },
  ) {}

  async deploy(): Promise<Deployment> {
    const cluster = await NamespaceCluster.create(this.bench, `${this.system}-${++this.#clusters}`);
    this.bench.log(`starting ${this.system} in ${cluster.home.dir}`);
    this.#deployment = new Deployment(cluster, this.options.build);
    await this.#deployment.start(SYSTEMS[this.system], this.options);
    return this.#deployment;
  }

  async run(steps: readonly Step[]): Promise<readonly Round[]> {
    const rounds: Round[] = [];
    for (const step of steps) {
      const result = await this.#measure(step).then(
        (outcome) => ({ outcome }),
        (error: unknown) => ({ failure: String(error) }),
      );
      this.bench.signal.throwIfAborted();
      const round: Round = { system: this.system, ...step, ...result };
      rounds.push(round);
      this.bench.log(describeRound(round));
      if (round.outcome === undefined) await this.destroy();
    }
    return rounds;
  }

  async destroy(): Promise<void> {
    const [deployment, { logs }] = [this.#deployment, this.options];
    this.#deployment = null;
    this.#roles = null;
    await deployment?.destroy(logs === null ? null : join(logs, `${this.system}-${this.#clusters}`));
  }

  async #measure(step: Step): Promise<Outcome> {
    if (step.round === 1 && this.#roles?.synchronous === false) await this.destroy();
    const deployment = this.#deployment ?? (await this.deploy());
    this.#roles ??= await deployment.healthy();
    const down = step.event === "standby-down" ? 1 : 0;
    if (down !== deployment.down.size) {
      await (down > 0 ? deployment.crash(lastOf(this.#roles.standbys.slice(0, 1))) : deployment.bootCrashed());
      this.#roles = await deployment.healthy();
    }
    const { outcome, after } = await measureRound(deployment, this.#roles, step, this.options.rate);
    this.#roles = after;
    return outcome;
  }
}
