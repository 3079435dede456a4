import type { Postgres } from "../world/postgres.js";
import type { World } from "../world/world.js";

/** A Postgres that was frozen may answer for so long before it can be stopped (docs/development/postgres.md#fencing). */
const THAW_US = 31_000;

/**
 * Checks I8: after a new leader is established, no older one serves a read. A possible read is a violation too: an open door,
 * or a session that a dead postmaster left behind, is enough. Clients reach every machine, also one that is cut off from the
 * other nodes.
 */
export class StaleReads {
  private newest = 0n;

  constructor(private readonly world: World) {}

  established(term: bigint): void {
    if (term > this.newest) this.newest = term;
    for (const { postgres } of this.world.machines) this.look(postgres);
  }

  /** Called whenever the door, the process or the term of this Postgres has changed. */
  look(postgres: Postgres): void {
    const { world } = this;
    const term = servesReadsOf(postgres);
    if (term === null || term >= this.newest || !world.config.leases) return;
    // Still frozen at this very microsecond.
    if (world.nowUs <= postgres.pausedUntilUs) return;
    const graceUs = postgres.thawedUs + THAW_US - world.nowUs;
    if (graceUs > 0) {
      world.mark("stale_after_a_thaw");
      world.after(graceUs, () => this.look(postgres));
    } else this.served(postgres, term);
  }

  /** A client was served a read. */
  read(postgres: Postgres): void {
    const { primary } = postgres;
    if (primary === null || primary >= this.newest) return;
    this.world.mark("stale_read");
    if (this.world.config.leases) this.look(postgres);
  }

  private served(postgres: Postgres, term: bigint): void {
    const { world } = this;
    if (world.config.clocks === "beyond") return world.mark("stale_beyond_the_clocks_bound");
    world.violate(
      "I8",
      `${postgres.machine.id} serves reads of term ${term} while ${this.newest} is established${postgres.orphansOf === null ? "" : ", in sessions that its postmaster left behind"}`,
    );
  }
}

/** The term of the leader that would answer a client here now; null if the door is shut, or a standby answers. */
function servesReadsOf({ machine, running, door, primary, orphansOf }: Postgres): bigint | null {
  if (!machine.powered) return null;
  return running && door === "open" ? primary : orphansOf;
}
