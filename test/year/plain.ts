import type { YearCluster } from "./cluster.js";
import type { Entry } from "./entry.js";
import { BLOWS, type Blow, failOver } from "./failovers.js";
import type { YearLoad } from "./load.js";

/** The limits are generous: the bugs that this test targets add many seconds, or block forever. */
const TIMES = 2;
const SLACK_MS = 1_000;
/** Rising machine load can increase the baseline by at most this factor. */
const BUSIER_TIMES = 3;

/** The baseline: failovers without a preceding scenario, measured in the same run. */
export class PlainFailovers {
  readonly #first = new Map<Blow, number>();
  readonly #longest = new Map<Blow, number>();

  async measure(cluster: YearCluster, load: YearLoad, blows: readonly Blow[] = BLOWS): Promise<void> {
    for (const blow of blows) {
      const leader = await cluster.settled("a healthy cluster before a baseline failover");
      const { outageMs } = await failOver({ cluster, load, blow, leader });
      this.note(blow, outageMs);
    }
  }

  note(blow: Blow, outageMs: number): void {
    const first = this.#first.get(blow) ?? outageMs;
    this.#first.set(blow, first);
    this.#longest.set(blow, Math.max(this.of(blow), Math.min(outageMs, BUSIER_TIMES * first)));
  }

  /** The longest baseline downtime so far. */
  of(blow: Blow): number {
    return this.#longest.get(blow) ?? 0;
  }

  /** Reports excessive downtime during the failover, or during the scenario, which may cost at most one failover. */
  slowIn({ blow, said, actMs, failoverMs }: Entry): readonly string[] {
    const actLimit = Math.max(...BLOWS.map((other) => this.#limitOf(other)));
    const found: string[] = [];
    if (actMs !== null && actMs > actLimit)
      found.push(`write downtime during the scenario was ${actMs} ms; the limit is ${actLimit} ms`);
    if (failoverMs !== null && failoverMs > this.#limitOf(blow))
      found.push(`the failover took ${failoverMs} ms (status before: ${said}); the baseline is ${this.of(blow)} ms`);
    return found;
  }

  #limitOf(blow: Blow): number {
    return TIMES * this.of(blow) + SLACK_MS;
  }
}
