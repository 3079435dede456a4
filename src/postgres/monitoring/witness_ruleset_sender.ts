import { effectiveRecordsOf } from "../../core/ruleset/effective_rulesets.js";
import type { LeaderView } from "../replication/observe.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import { emitRulesetMessage } from "../rulesets/wal_message.js";
import type { SqlRunner } from "../session/runner.js";

/** Application name of a witness that is starting a new copy of the WAL. */
const NEW_WITNESS_NAME = /-witness-clone@\d+$/;

/**
 * A witness that starts a new copy of the WAL reads the rulesets from it, so the leader emits them again when it sees
 * that connection.
 */
export class WitnessRulesetSender {
  private notifiedPids: readonly number[] = [];
  private sending = false;

  /** @param serialized runs its argument while no ruleset record is being written. */
  constructor(
    private readonly serialized: (run: () => Promise<void>) => Promise<void>,
    private readonly warn: (text: string, cause: unknown) => void,
  ) {}

  /**
   * Never rejects, and retries on the next call, because commits wait for the leader's observations but not for a new
   * witness.
   */
  async check(session: SqlRunner, { walsenders }: Pick<LeaderView, "walsenders">): Promise<void> {
    const pids = walsenders
      .filter(({ applicationName }) => NEW_WITNESS_NAME.test(applicationName))
      .map((row) => row.backendPid);
    // A later walsender may reuse the PID of one that has exited.
    this.notifiedPids = this.notifiedPids.filter((pid) => pids.includes(pid));
    if (this.sending || pids.every((pid) => this.notifiedPids.includes(pid))) return;
    this.sending = true;
    try {
      // Witnesses use the last message. One that was read before a new record and written after it would hide that
      // record.
      await this.serialized(async () => {
        const records = effectiveRecordsOf(await listRulesets(session));
        // A user deleted them. The leader emits them when it rewrites the table.
        if (records.length === 0) throw new Error("the ruleset table is empty or missing");
        await emitRulesetMessage(session, records);
      });
      this.notifiedPids = pids;
    } catch (error) {
      this.warn("could not send the rulesets (membership and durability policy) to a new witness; retrying", error);
    } finally {
      this.sending = false;
    }
  }
}
