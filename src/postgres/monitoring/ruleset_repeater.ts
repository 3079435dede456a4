/** Keeps a ruleset message near the end of a primary's WAL: design/replication.md#rulesets-without-sql */
import { effectiveRecordsOf } from "../../core/ruleset/effective_rulesets.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Duties, Duty } from "../../platform/duties.js";
import { readControlData } from "../data_directory/control_data.js";
import { listRulesets, localTransaction } from "../rulesets/ruleset_table.js";
import { emitRulesetMessage } from "../rulesets/wal_message.js";
import type { Instance } from "../server/instance.js";
import { RULESET_LOCK } from "../sql/ruleset_schema.js";

/** Limits how much WAL a node without SQL reads in order to vote. */
const DISTANCE_BYTES = 32n * 2n ** 20n;
const INTERVAL_MS = 900;

export class RulesetRepeater {
  private last: { readonly instance: Instance; readonly lsn: Lsn } | null = null;
  private nextMs = 0;
  private readonly duty: Duty;

  /** @param mayWrite false during a switchover, whose target must receive all WAL. */
  constructor(
    private readonly mayWrite: () => boolean,
    duties: Duties,
  ) {
    this.duty = duties.add("ruleset_message", () => !mayWrite());
  }

  /** Called with each observation of the primary. Never rejects. */
  async check(instance: Instance, flushLsn: Lsn): Promise<void> {
    // A term begins with a message. The previous sidecar of a running server may have written none.
    if (this.last?.instance !== instance)
      this.last = { instance, lsn: instance.running.child === null ? 0n : flushLsn };
    if (performance.now() < this.nextMs || !this.mayWrite()) return;
    this.nextMs = Number.POSITIVE_INFINITY;
    const lastLsn = this.last.lsn;
    await this.duty.run(async () => {
      if (await isDue(instance, lastLsn, flushLsn)) await this.repeat(instance, flushLsn);
    });
    this.nextMs = performance.now() + INTERVAL_MS;
  }

  private async repeat(instance: Instance, flushLsn: Lsn): Promise<void> {
    // The operations session writes the records. This message could otherwise follow a concurrent one, and hide it.
    await instance.background.exclusively((session) =>
      instance.session.exclusively(() =>
        localTransaction(session, async () => {
          // The next sidecar waits for every holder of this lock.
          await session.query(RULESET_LOCK);
          const records = effectiveRecordsOf(await listRulesets(session));
          // The leader rewrites deleted records, with a message.
          if (records.length > 0 && this.mayWrite()) await emitRulesetMessage(session, records);
        }),
      ),
    );
    this.last = { instance, lsn: flushLsn };
  }
}

async function isDue({ start }: Instance, lastLsn: Lsn, flushLsn: Lsn): Promise<boolean> {
  const { redoLsn, walSegmentBytes } = await readControlData(start.dataDir);
  const size = BigInt(walSegmentBytes);
  // Segments before the redo point may be removed, and are missing from a clone.
  if (lastLsn / size < redoLsn / size) return true;
  // More than one segment, so that a message and `archive_timeout` do not keep causing each other.
  return flushLsn - lastLsn >= DISTANCE_BYTES && flushLsn - lastLsn >= 2n * size;
}
