import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import { lsnOf, positionOf, rulesetsOf } from "./wal.js";

const REPORT_US = 100_000;

/**
 * Models a server that runs but accepts no SQL (design/elections.md#nodes-without-sql): during crash recovery,
 * or until it replays the end of a transaction with many subtransactions.
 */
export class HotStandby {
  isRecovering = false;
  private recoveryEndsUs = 0;
  /** The transaction ends with its timeline, or with the first record that is replayed after `endsUs`. */
  private transaction: { readonly timeline: bigint; readonly endsUs: number } | null = null;
  /** Whether the last position came from the files. */
  isWithoutSql = false;
  /** Whether the sidecar serves this node's WAL to a candidate. */
  servesWal = false;
  private readonly rng: Rng;

  constructor(private readonly postgres: Postgres) {
    this.rng = postgres.machine.world.rng(`hot standby ${postgres.machine.index}`);
  }

  get acceptsSql(): boolean {
    return !this.isRecovering && this.transaction === null;
  }

  get remainingRecoveryUs(): number {
    return this.isRecovering ? Math.max(0, this.recoveryEndsUs - this.postgres.machine.world.nowUs) : 0;
  }

  /** Called when the server exits or is promoted. */
  reset(): void {
    this.transaction = null;
    this.isRecovering = this.isWithoutSql = this.servesWal = false;
  }

  started(): void {
    const { postgres, rng } = this;
    const { world, witness } = postgres.machine;
    const { startsWithoutSql, detectMs } = world.config;
    // No client has connected before the first ruleset, and an adopted server was shut down cleanly.
    if (witness || startsWithoutSql === 0 || rulesetsOf(postgres.flushed).length === 0) return;
    const endsUs = world.nowUs + rng.pick([0, detectMs * 5_000, Number.POSITIVE_INFINITY]);
    if (rng.chance(startsWithoutSql)) this.transaction = { timeline: postgres.position().timeline, endsUs };
    this.isRecovering = rng.chance(startsWithoutSql / 2);
    if (!this.isRecovering) return;
    this.recoveryEndsUs = world.nowUs + rng.below(detectMs * 6_000);
    postgres.wait(this.remainingRecoveryUs, () => {
      this.isRecovering = false;
      postgres.operations.replayedTo();
    });
  }

  beginDeferredRecovery(): void {
    this.postgres.tail.clear();
    this.isRecovering = false;
    this.started();
  }

  replayed(): void {
    const { transaction, postgres } = this;
    if (transaction === null) return;
    const isOver = positionOf(postgres.replayed).timeline > transaction.timeline;
    if (isOver || postgres.machine.world.nowUs >= transaction.endsUs) this.transaction = null;
  }

  /** Called when replication has stopped. Returns the fields of the report that differ without SQL. */
  stopped(servesWal = false) {
    const { postgres } = this;
    const { flushed, machine } = postgres;
    if (!this.isWithoutSql && !this.acceptsSql) this.reportSql(machine.boot);
    this.isWithoutSql = !this.acceptsSql;
    if (this.acceptsSql || flushed === null) return null;
    const rulesets = rulesetsOf(flushed);
    this.servesWal = postgres.replayedAll && servesWal;
    return { withoutSql: true, rulesets, walFrom: BigInt(this.servesWal ? 0 : lsnOf(flushed)) } as const;
  }

  private reportSql(boot: number): void {
    this.postgres.wait(REPORT_US, () => {
      if (!this.isWithoutSql) return;
      if (this.acceptsSql) this.postgres.report({ kind: "sql_accepted" }, boot);
      this.reportSql(boot);
    });
  }
}
