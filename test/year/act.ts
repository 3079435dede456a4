import type { Rng } from "../sim/world/prng.js";
import type { YearCluster } from "./cluster.js";
import type { YearLoad } from "./load.js";

/** What the act is about: docs/development/testing.md#routine-administration-tests has the list. */
export type Kind = 1 | 2 | 3 | 4 | 5 | 6 | 7;

/** What an act may use. */
export interface Scene {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
  /** The act's own draws: they stay the same if other acts are left out. */
  readonly rng: Rng;
  /** Registers what an ordinary year would end as well, such as a report or a typing error. The last one is done first. */
  readonly later: (undo: () => Promise<unknown>) => void;
}

export type Moment = "before the failover" | "after the failover";

/** What must be so after an act. */
export interface Aftermath {
  /** Must hold before the failover that follows the act, and again after it. Throws an error that says what does not. */
  readonly holds?: (moment: Moment) => Promise<unknown>;
  /** `quorate status` must not be green, and must say this: the act has broken what the next failover or start needs. */
  readonly named?: RegExp | undefined;
  /**
   * The product may also have put it right by itself: `status` is green then, and all holds. If it is named instead, the
   * administrator undoes it before the failover.
   */
  readonly orGreen?: boolean;
}

/** One thing that an administrator does in an ordinary year. */
export interface Act {
  /** For `--only` and for the table. */
  readonly name: string;
  readonly kind: Kind;
  /** Completes "the administrator ...". */
  readonly does: string;
  /** Why this cluster cannot play it, such as a program that is not installed; null if it can. */
  readonly lacks?: (cluster: YearCluster) => string | null | Promise<string | null>;
  readonly play: (scene: Scene) => Promise<Aftermath>;
}
