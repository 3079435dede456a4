import type { PromoteRequest } from "../../../src/core/messages/nodes.js";
import type { Checker } from "../checks/checker.js";
import type { Machine } from "./machine.js";
import type { Tip } from "./wal.js";
import { commonAncestor, formatTip, holds } from "./wal.js";
import type { World } from "./world.js";

/**
 * A forced promotion splits the history in two. All invariants continue to hold on each side, so each has a checker.
 * The surviving side is excused only from the WAL that none of its members had.
 */
export class ForcedPromotions {
  /** The machines of the lost sites. */
  removed: readonly Machine[] = [];
  /** The checker of the lost sites, from the first forced `Promote` on. */
  removedSide: Checker | null = null;
  /** Whether the lost sites are one region that has restarted completely, and that no operator has confirmed. */
  isUnconfirmed = false;
  hasTakenEffect = false;

  constructor(private readonly world: World) {}

  isOnRemovedSide(machine: Machine): boolean {
    return this.removedSide !== null && this.removed.includes(machine);
  }

  /** Called when a coordinator chooses the WAL that ends at `at` for a forced promotion. */
  chosen({ term, ruleset }: PromoteRequest, at: Tip | null): void {
    const { world } = this;
    if (this.hasTakenEffect) return;
    this.removedSide ??= world.checker.split(term);
    const { decided } = this.removedSide;
    if (decided === null || at === null) return world.violate("I1", `the forced promotion in term ${term} has no WAL`);
    for (const { id, postgres } of world.machines.filter((m) => ruleset.members.some(({ id }) => id === m.id))) {
      const had = postgres.flushed && commonAncestor(postgres.flushed, decided);
      // As in figure 8 of the Raft paper, only a record of the removed side's last term had made this WAL decided.
      const isOutranked = had !== null && had.branch.timeline < at.branch.timeline && !holds(decided, at);
      if (!holds(at, had) && !isOutranked)
        world.violate("I1", `the forced promotion at ${formatTip(at)} discards ${formatTip(had)}, which ${id} has`);
    }
    world.checker.decided = commonAncestor(decided, at);
    world.mark(holds(at, decided) ? "forced_promotion_without_loss" : "forced_promotion_with_loss");
  }

  /** Checks I16. */
  established(machine: Machine, term: bigint): void {
    if (this.removedSide === null) return;
    if (!this.removed.includes(machine)) this.hasTakenEffect = true;
    else if (this.isUnconfirmed)
      this.world.violate(
        "I16",
        `${machine.id} was established in term ${term}, in a removed region that had restarted`,
      );
    else this.world.mark("removed_region_elected");
  }
}
