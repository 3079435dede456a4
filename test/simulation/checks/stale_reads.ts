import { allHosts } from "../world/moves.js";
import type { Postgres } from "../world/postgres.js";
import type { World } from "../world/world.js";

/**
 * How long a frozen server may serve reads after resuming, before it can be fenced
 * (design/server.md#fencing).
 */
const THAW_US = 31_000;

/**
 * Checks I8: once a new leader is established, no earlier leader serves a read. Being able to serve one is a violation
 * too, through enabled client access or a session orphaned by a dead postmaster. Clients reach every machine, including
 * one that is partitioned from the other nodes.
 */
export class StaleReads {
  /** A forced promotion waits for no lease of the removed nodes, so each side has its own newest term. */
  private newestSurviving = 0n;
  private newestRemoved = 0n;

  constructor(private readonly world: World) {}

  private newestFor({ machine }: Postgres): bigint {
    return this.world.forcedPromotions.isOnRemovedSide(machine) ? this.newestRemoved : this.newestSurviving;
  }

  established(leader: Postgres, term: bigint): void {
    const { forcedPromotions } = this.world;
    const isRemoved = forcedPromotions.isOnRemovedSide(leader.machine);
    if (!isRemoved && term > this.newestSurviving) this.newestSurviving = term;
    if ((isRemoved || forcedPromotions.removedSide === null) && term > this.newestRemoved) this.newestRemoved = term;
    for (const { postgres } of allHosts(this.world)) this.check(postgres);
  }

  /** Called whenever this server's client access, process or term changes. */
  check(postgres: Postgres): void {
    const { world } = this;
    const term = servingTerm(postgres);
    if (term === null || term >= this.newestFor(postgres) || !world.config.leases) return;
    // The server is still frozen in this microsecond.
    if (world.nowUs <= postgres.pausedUntilUs) return;
    const graceUs = postgres.thawedUs + THAW_US - world.nowUs;
    if (graceUs > 0) {
      world.mark("stale_after_a_thaw");
      world.after(graceUs, () => this.check(postgres));
    } else this.served(postgres, term);
  }

  /** Called when a client is served a read. */
  read(postgres: Postgres): void {
    const { primary } = postgres;
    if (primary === null || primary >= this.newestFor(postgres)) return;
    this.world.mark("stale_read");
    if (this.world.config.leases) this.check(postgres);
  }

  private served(postgres: Postgres, term: bigint): void {
    const { world } = this;
    if (world.config.clocks === "beyond") return world.mark("stale_beyond_the_clocks_bound");
    world.violate(
      "I8",
      `${postgres.machine.id} can serve reads in term ${term} while term ${this.newestFor(postgres)} is ` +
        `established${postgres.orphansOf === null ? "" : " (orphaned sessions)"}`,
    );
  }
}

/** The term in which this server would serve a read as leader. Null if it rejects clients, is suspended or is a standby. */
function servingTerm({ machine, running, clientAccess, primary, orphansOf, suspension }: Postgres): bigint | null {
  if (!machine.powered || suspension.isActive) return null;
  return running && clientAccess === "open" ? primary : orphansOf;
}
