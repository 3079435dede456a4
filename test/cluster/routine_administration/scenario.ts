import type { Rng } from "../../simulation/world/prng.js";
import type { YearCluster } from "./cluster.js";
import type { YearLoad } from "./load.js";

/** The category of a scenario, as listed in design/testing.md#routine-administration-tests. */
export type Kind = 1 | 2 | 3 | 4 | 5 | 6 | 7;

/** The environment of a running scenario. */
export interface ScenarioContext {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
  /** A generator for this scenario alone, so that its values do not depend on which other scenarios run. */
  readonly rng: Rng;
  /**
   * Registers a step that undoes the scenario, such as ending a report or fixing a typo. Steps run in reverse order.
   */
  readonly defer: (undo: () => Promise<unknown>) => void;
}

export type CheckTime = "before the failover" | "after the failover";

/** The expected state after a scenario. */
export interface Expectation {
  /** Checked before and after the failover that follows the scenario. Throws if the expectation is not met. */
  readonly verify?: (moment: CheckTime) => Promise<unknown>;
  /**
   * `quorate status` must report a problem that matches, because the scenario broke something that a failover or
   * restart needs.
   */
  readonly expectedProblem?: RegExp | undefined;
  /**
   * Quorate may instead repair the problem itself, so that `status` is healthy and all checks pass. If `status` reports
   * the problem, the scenario is undone before the failover.
   */
  readonly mayBeHealthy?: boolean;
}

/** One routine administration task. */
export interface Scenario {
  /** Used by `--only` and in the result table. */
  readonly name: string;
  readonly kind: Kind;
  /** Completes "the administrator ...". */
  readonly description: string;
  /** Returns why this cluster cannot run the scenario, such as a missing binary, or null if it can. */
  readonly skipReason?: (cluster: YearCluster) => string | null | Promise<string | null>;
  readonly run: (context: ScenarioContext) => Promise<Expectation>;
}
