import type { TailObstacle } from "../../../src/core/messages/wal_tail.js";
import type { Position } from "../../../src/core/wal/position.js";
import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import {
  commonAncestor,
  formatTip,
  holds,
  lsnOf,
  recordsBetween,
  rulesetsOf,
  type Tip,
  towards,
  truncateAt,
} from "./wal.js";

const PAGE_WRITTEN: TailObstacle = { code: "page_written", detail: "a page has reached the disk" };

/**
 * Models the data files of a former primary (design/rejoining.md#wal-truncation). While its recovery is
 * deferred, it is represented by a server that replays nothing.
 */
export class UnreplayedTail {
  /** Whether pg_control shows a primary. */
  isInProduction = false;
  isDeferred = false;
  /** The last record that has reached a data file, and whose page no earlier image restores. */
  private written: Tip | null = null;
  private isRecoveryLong = false;
  private readonly rng: Rng;

  constructor(private readonly postgres: Postgres) {
    this.rng = postgres.machine.world.rng(`tail ${postgres.machine.index}`);
  }

  /** Called when the server exits. */
  exited(): void {
    const { flushed } = this.postgres;
    this.isDeferred = false;
    if (flushed === null || flushed.branch.timeline !== this.postgres.primary) return;
    this.isInProduction = true;
    this.isRecoveryLong = this.rng.below(2) === 0;
    this.written = { ...flushed, count: Math.max(0, flushed.count - this.rng.pick([0, 1, 8, flushed.count])) };
  }

  /** Called when recovery begins, and when the data is replaced. */
  clear(): void {
    this.isInProduction = this.isDeferred = false;
  }

  /** Returns the fields of the report that differ. */
  defer(servesWal: boolean) {
    const { postgres } = this;
    postgres.start();
    this.isInProduction = this.isDeferred = true;
    postgres.hotStandby.isRecovering = true;
    if (servesWal) postgres.machine.world.mark("tail_served");
    return {
      ...(servesWal ? { walFrom: 0n } : {}),
      replayLsn: BigInt(postgres.flushed?.branch.startLsn ?? 0),
      deferredRecovery: this.isRecoveryLong ? "long" : "short",
    } as const;
  }

  check(branch: Position) {
    const tip = this.tipAt(branch);
    const rulesets = rulesetsOf(tip);
    const writesRulesets = rulesets.length < rulesetsOf(this.postgres.flushed).length;
    return { branch, obstacle: holds(tip, this.written) ? null : PAGE_WRITTEN, rulesets, writesRulesets };
  }

  /** Removes some records from the end, so that a crash can interrupt the truncation. Returns whether it is complete. */
  cutSome(branch: Position): boolean {
    const { postgres } = this;
    const { machine, flushed } = postgres;
    const { world } = machine;
    const tip = this.tipAt(branch);
    if (tip === null || flushed === null) throw new Error(`${machine.id} has no WAL`);
    const violate = (what: string) =>
      world.violate("I20", `${machine.id} truncated at ${formatTip(tip)}, before ${what}`);
    const { decided } = world.checker;
    if (!holds(tip, this.written)) violate("a record that has reached its data files");
    if (decided !== null && !holds(tip, commonAncestor(flushed, decided)) && !this.isDurableWithout(decided))
      violate("decided WAL");
    if (rulesetsOf(tip).length !== rulesetsOf(flushed).length) violate("a ruleset record");
    world.restores.discarding(machine, tip);
    const end = towards(tip, flushed, this.rng.below(Math.max(1, recordsBetween(tip, flushed))));
    postgres.flushed = postgres.pending = postgres.replayed = end;
    postgres.walTail.cut();
    if (machine.loop?.state.volatile.following === null) world.mark("truncated_without_leader");
    return lsnOf(end) === lsnOf(tip);
  }

  /** As in figure 8, a later leader may have decided the same records. Its quorum did not include this node. */
  private isDurableWithout(decided: Tip): boolean {
    const { machine } = this.postgres;
    const { timeline } = this.postgres.position();
    const lacksTail = ({ postgres }: typeof machine) =>
      postgres.position().timeline > timeline && !holds(decided, postgres.flushed);
    return decided.branch.timeline > timeline + 1n && machine.world.machines.some(lacksTail);
  }

  private tipAt({ timeline, lsn }: Position): Tip | null {
    return truncateAt(this.postgres.flushed, lsn, timeline);
  }
}
