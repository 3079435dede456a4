import type { PostgresAction, PostgresReport } from "../../src/core/messages/postgres.js";
import type { TailAction } from "../../src/core/messages/wal_tail.js";
import { comparePositions } from "../../src/core/wal/position.js";
import type { Entry, PostgresModel } from "./postgres_model.js";

/** The data files of a former primary whose recovery may be deferred. */
export class TailModel {
  /** `rejoin.truncate`; undefined in scripts that do not mention it. */
  isEnabled: boolean | undefined;
  isInProduction = false;
  isRecoveryLong = false;
  servesWal = false;
  oldestLsn = 0n;
  /** A record that has reached the data files. */
  written: Entry | undefined;
  /** The records that were truncated, which must include no acknowledged write. */
  truncated: readonly Entry[] = [];

  constructor(private readonly postgres: PostgresModel) {}

  /** Returns null if the server starts. */
  defer(op: number, action: Extract<PostgresAction, { kind: "revoke" }>): PostgresReport | null {
    const { postgres } = this;
    if (action.defersRecovery !== true || !this.isInProduction) return null;
    postgres.stop();
    this.servesWal = action.servesWal === true;
    const { position, rulesets, system, history } = postgres;
    return {
      kind: "revoked",
      op,
      position,
      rulesets,
      systemIdentifier: system ?? "?",
      clientAccess: "closed",
      ...(this.servesWal ? {} : { walFrom: position.lsn }),
      withoutSql: true,
      replayLsn: 0n,
      deferredRecovery: this.isRecoveryLong ? "long" : "short",
      oldestLsn: this.oldestLsn,
      rejoinOptions: { bytes: null, noRewind: null, history },
    };
  }

  started(): void {
    this.isInProduction = this.servesWal = false;
    this.postgres.running = true;
  }

  execute(op: number, { kind, branch }: TailAction): PostgresReport {
    const { postgres, written } = this;
    const kept = postgres.log.filter((entry) => comparePositions(entry, branch) <= 0);
    const tail = postgres.log.slice(kept.length);
    const rulesets = kept.flatMap(({ record }) => record ?? []);
    // The check finds only the pages that a readable record names.
    const obstacle = tail.some((entry) => entry === written) ? { code: "page_written", detail: "" } : null;
    const writesRulesets = tail.some(({ record }) => record !== null);
    if (kind === "check_tail") return { kind: "tail_checked", op, branch, obstacle, rulesets, writesRulesets };
    const violation = (what: string) =>
      ({ kind: "failed", op, reason: `VIOLATION: ${what}`, data: "present" }) as const;
    if (!this.isInProduction || (written !== undefined && !kept.includes(written)))
      return violation("the data files have changes of the truncated WAL");
    if (writesRulesets) return violation("a ruleset record was truncated");
    [postgres.log, this.truncated] = [kept, tail];
    return { kind: "tail_truncated", op, branch, kept: "kept" };
  }
}
