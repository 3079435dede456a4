import type { Ruleset, RulesetNumber, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { compareNumbers } from "../../../src/core/ruleset/ruleset.js";
import type { Machine } from "../world/machine.js";
import type { Tip } from "../world/wal.js";
import { holds, rulesetsOf, sayTip } from "../world/wal.js";
import type { World } from "../world/world.js";
import { enough, obliging } from "./oracle.js";

/** Judges whether a record is durable, from the copies on all disks and the rulesets in force in a log. */
export class Durability {
  /** Marks (decided, void), each with the place where it was written. */
  readonly marks = new Map<RulesetRecord, Tip>();
  /** The ruleset that each term's recruitment proved void. Its leader may die before it writes that down. */
  readonly provedVoid = new Map<bigint, RulesetNumber>();

  constructor(private readonly world: World) {}

  /** Demands durability under every ruleset in force in the leader's own log, with all that it has written since. */
  mustBeDurable(invariant: string, leader: Machine, tip: Tip, what: string): Ruleset[] {
    const rulesets = this.rulesInForceAt(leader.postgres.flushed ?? tip, leader);
    for (const ruleset of rulesets) {
      if (!this.heldByEnough(ruleset, leader, tip))
        this.world.violate(invariant, `${sayTip(tip)} ${what} with copies on ${this.holders(tip).join(", ")} only`);
    }
    return rulesets;
  }

  heldByEnough(ruleset: Ruleset, leader: Machine, tip: Tip): boolean {
    const by = { id: leader.id, incarnation: leader.disk?.incarnation ?? "" };
    return enough(ruleset, by, (id, incarnation) => {
      const machine = this.world.named(id);
      if (machine === undefined) return false;
      if (machine.disk?.incarnation === incarnation && holds(machine.postgres.flushed, tip)) return true;
      // A copy that a fault beyond the policy has destroyed counts too: that is not the leader's mistake.
      return machine.formerCopies.some((copy) => copy.incarnation === incarnation && holds(copy.tip, tip));
    });
  }

  holders(tip: Tip): string[] {
    return this.world.machines.filter((m) => holds(m.postgres.flushed, tip)).map((m) => m.id);
  }

  /**
   * The rulesets in force at a place of the log. A decided mark ends the earlier ones when it is durable under the new ruleset.
   * For a leader that was elected with the mark in its log, they have ended already (docs/development/protocol.md#the-decided-mark).
   */
  rulesInForceAt(tip: Tip, leader: Machine): Ruleset[] {
    return obliging(this.recordsFor(tip, leader), (mark) => {
      const at = this.marks.get(mark);
      const ruleset = at === undefined ? undefined : obliging(rulesetsOf(at)).at(-1);
      return (
        at === undefined ||
        ruleset === undefined ||
        at.branch.timeline < tip.branch.timeline ||
        this.heldByEnough(ruleset, this.world.machine(at.branch.writer), at)
      );
    });
  }

  /**
   * A ruleset that a recruitment proved void is void before the leader has written that (docs/development/protocol.md#voiding-a-change). The proof is
   * right if no node ever marked the ruleset decided.
   */
  private recordsFor(tip: Tip, leader: Machine): readonly RulesetRecord[] {
    const records = rulesetsOf(tip);
    const term = tip.branch.timeline;
    const number = this.provedVoid.get(term);
    if (number === undefined) return records;
    for (const mark of this.marks.keys())
      if (mark.state === "decided" && compareNumbers(mark.number, number) === 0)
        this.world.violate("I7", `${leader.id} holds (${number.term}, ${number.subterm}) to be void, which was marked`);
    const own = records.findIndex((r) => r.number.term === term);
    const at = own < 0 ? records.length : own;
    return [
      ...records.slice(0, at),
      { number, state: "void", ruleset: null, writtenBy: leader.id },
      ...records.slice(at),
    ];
  }
}
