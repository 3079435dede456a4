import { effectiveRecordsOf } from "../../../src/core/ruleset/effective_rulesets.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { lowestDataNodeLsn } from "../../../src/core/view/witness_retention.js";
import type { Postgres } from "./postgres.js";
import { Rng } from "./prng.js";
import { lsnOf } from "./wal.js";

/** Probability per million polls that a witness has no disk space for the WAL that an unreachable node needs. */
const DISK_FULL_PPM = 20_000;

/**
 * A witness retains only the recent WAL that the most lagging data node needs. It has no ruleset table, only the
 * rulesets that a leader sent through the WAL (design/replication.md#rulesets-without-sql).
 */
export class WitnessWal {
  private from = 0;
  /**
   * The number of ruleset records when this witness's WAL was initialized. It received those in effect at that time.
   */
  private initialRecordCount = 0;
  private readonly rng: Rng;

  constructor(private readonly postgres: Postgres) {
    const { machine } = postgres;
    this.rng = new Rng(machine.world.config.seed, `log of ${machine.id}`);
  }

  /** Removes WAL that is no longer retained and returns the new start LSN. Null if this is not a witness. */
  trim(): number | null {
    const { machine, flushed } = this.postgres;
    if (!machine.witness || flushed === null) return null;
    const end = lsnOf(flushed);
    const lowest = machine.loop === null ? null : lowestDataNodeLsn(machine.loop.state);
    const isShort = !machine.world.network.faultsDisabled && this.rng.chance(DISK_FULL_PPM);
    if (isShort) machine.world.mark("witness_log_shortened");
    if (isShort || lowest !== null) this.from = Math.max(this.from, Math.min(end, isShort ? end : Number(lowest)));
    return this.from;
  }

  /** Called when the WAL is reinitialized. */
  initialize(rulesets: readonly RulesetRecord[]): void {
    this.initialRecordCount = rulesets.length;
  }

  /** The subset of these ruleset records that the node has. */
  known(rulesets: readonly RulesetRecord[]): readonly RulesetRecord[] {
    return this.postgres.machine.witness ? receivedRecords(rulesets, this.initialRecordCount) : rulesets;
  }

  /** Whether the WAL from `lsn` on is still available. */
  covers(lsn: number): boolean {
    return !this.postgres.machine.witness || lsn >= this.from;
  }
}

/** Memoized, so that the same list yields the identical object, as when a node reads its table. */
const receivedCache = new WeakMap<readonly RulesetRecord[], Map<number, readonly RulesetRecord[]>>();

function receivedRecords(records: readonly RulesetRecord[], initialRecordCount: number): readonly RulesetRecord[] {
  const before = receivedCache.get(records) ?? new Map<number, readonly RulesetRecord[]>();
  receivedCache.set(records, before);
  const known = before.get(initialRecordCount) ?? lastSentRecords(records, initialRecordCount);
  before.set(initialRecordCount, known);
  return known;
}

/** With each record that it writes, a leader sends the records in effect. */
function lastSentRecords(records: readonly RulesetRecord[], initialRecordCount: number): readonly RulesetRecord[] {
  if (records.length <= initialRecordCount) return effectiveRecordsOf(records);
  return [...effectiveRecordsOf(records.slice(0, -1)), ...records.slice(-1)];
}

/** The `walFrom` field of a report. */
export function walFromOf(postgres: Postgres): { readonly walFrom?: bigint } {
  const from = postgres.witnessWal.trim();
  return from === null ? {} : { walFrom: BigInt(from) };
}
