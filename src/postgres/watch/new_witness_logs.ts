import { recordsInForce } from "../../core/ruleset/in_force.js";
import type { LeaderView } from "../replication/observe.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import { tellRules } from "../rulesets/wal_message.js";
import type { SqlRunner } from "../session/runner.js";

/** Application name of a witness that is starting a new copy of the WAL. */
const BEGINS = /-witness-clone@\d+$/;

/**
 * A witness that starts a new copy of the WAL reads the rulesets from it, so the leader emits them again when it sees
 * that connection.
 */
export class NewWitnessLogs {
  private told: readonly number[] = [];
  private telling = false;

  /** @param inTurn runs its argument while no ruleset record is being written. */
  constructor(
    private readonly inTurn: (run: () => Promise<void>) => Promise<void>,
    private readonly warn: (text: string, cause: unknown) => void,
  ) {}

  /**
   * Never rejects, and retries on the next call, because commits wait for the leader's observations but not for a new
   * witness.
   */
  async look(session: SqlRunner, { walsenders }: Pick<LeaderView, "walsenders">): Promise<void> {
    const pids = walsenders.filter(({ applicationName }) => BEGINS.test(applicationName)).map((row) => row.backendPid);
    // A later walsender may reuse the PID of one that has exited.
    this.told = this.told.filter((pid) => pids.includes(pid));
    if (this.telling || pids.every((pid) => this.told.includes(pid))) return;
    this.telling = true;
    try {
      // Witnesses use the last message. One that was read before a new record and written after it would hide that
      // record.
      await this.inTurn(async () => {
        const records = recordsInForce(await listRulesets(session));
        // A user deleted them. The leader emits them when it rewrites the table.
        if (records.length === 0) throw new Error("the ruleset table is empty or missing");
        await tellRules(session, records);
      });
      this.told = pids;
    } catch (error) {
      this.warn("could not send the rulesets to a new witness", error);
    } finally {
      this.telling = false;
    }
  }
}
