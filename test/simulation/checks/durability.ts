import type { Ruleset, RulesetNumber, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { compareNumbers } from "../../../src/core/ruleset/ruleset.js";
import type { Machine } from "../world/machine.js";
import type { Tip } from "../world/wal.js";
import { formatTip, holds, rulesetsOf } from "../world/wal.js";
import type { World } from "../world/world.js";
import { hasQuorum, rulesetsInEffect } from "./oracle.js";

/** Determines whether a record is durable, from the WAL on all disks and the rulesets in effect. */
export class Durability {
  /** The WAL position of each decided or void marker. */
  readonly markers = new Map<RulesetRecord, Tip>();
  /** The ruleset that each term's recruitment proved void. The leader may crash before it writes the void record. */
  readonly provedVoid = new Map<bigint, RulesetNumber>();

  constructor(private readonly world: World) {}

  /** Requires durability under every ruleset in effect at the end of the leader's flushed WAL. */
  assertDurable(invariant: string, leader: Machine, tip: Tip, what: string): Ruleset[] {
    const rulesets = this.effectiveRulesetsAt(leader.postgres.flushed ?? tip, leader);
    for (const ruleset of rulesets) {
      if (!this.isFlushedByQuorum(ruleset, leader, tip))
        this.world.violate(
          invariant,
          `${formatTip(tip)} ${what} while flushed only on ${this.holders(tip).join(", ")}`,
        );
    }
    return rulesets;
  }

  isFlushedByQuorum(ruleset: Ruleset, leader: Machine, tip: Tip): boolean {
    const by = { id: leader.id, incarnation: leader.disk?.incarnation ?? "" };
    return hasQuorum(ruleset, by, (id, incarnation) => {
      const machine = this.world.machineById(id);
      if (machine === undefined) return false;
      const hosts = [machine, machine.formerHost];
      if (hosts.some((host) => host?.disk?.incarnation === incarnation && holds(host.postgres.flushed, tip)))
        return true;
      // WAL destroyed by a fault that the policy does not tolerate still counts, because the leader acted correctly.
      // So does WAL that a restore replaced while a removed leader, which it does not recruit, was suspended.
      const formerCopies = [...machine.destroyedWal, ...machine.walBeforeRestores];
      return formerCopies.some((copy) => copy.incarnation === incarnation && holds(copy.tip, tip));
    });
  }

  holders(tip: Tip): string[] {
    return this.world.machines.filter((m) => holds(m.postgres.flushed, tip)).map((m) => m.id);
  }

  /**
   * The rulesets in effect at a WAL position. A decided marker supersedes earlier rulesets once it is durable under the
   * new one, or immediately for a leader that was elected with the marker in its WAL
   * (design/membership.md#the-decided-mark).
   */
  effectiveRulesetsAt(tip: Tip, leader: Machine): Ruleset[] {
    return rulesetsInEffect(this.recordsFor(tip, leader), (marker) => {
      const at = this.markers.get(marker);
      const ruleset = at === undefined ? undefined : rulesetsInEffect(rulesetsOf(at)).at(-1);
      return (
        at === undefined ||
        ruleset === undefined ||
        at.branch.timeline < tip.branch.timeline ||
        this.isFlushedByQuorum(ruleset, this.world.machine(at.branch.writer), at)
      );
    });
  }

  /**
   * A ruleset that a recruitment proved void is void even before the leader writes the record
   * (design/membership.md#voiding-a-change). The proof is correct only if no node ever marked it decided.
   */
  private recordsFor(tip: Tip, leader: Machine): readonly RulesetRecord[] {
    const records = rulesetsOf(tip);
    const term = tip.branch.timeline;
    const number = this.provedVoid.get(term);
    if (number === undefined) return records;
    for (const marker of this.markers.keys())
      if (marker.state === "decided" && compareNumbers(marker.number, number) === 0)
        this.world.violate(
          "I7",
          `${leader.id} treats ruleset (${number.term}, ${number.subterm}) as void, but it was marked decided`,
        );
    const own = records.findIndex((r) => r.number.term === term);
    const at = own < 0 ? records.length : own;
    return [
      ...records.slice(0, at),
      { number, state: "void", ruleset: null, writtenBy: leader.id },
      ...records.slice(at),
    ];
  }
}
