import { recordsInForce } from "../../core/ruleset/in_force.js";
import type { LeaderView } from "../replication/observe.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import { tellRules } from "../rulesets/wal_message.js";
import type { SqlRunner } from "../session/runner.js";

/** The connection by which a witness begins a log. */
const BEGINS = /-witness-clone@\d+$/;

/** A witness that begins a log reads the rules out of it. So the leader writes them once more as soon as it sees the connection. */
export class NewWitnessLogs {
  private told: readonly number[] = [];
  private telling = false;

  /** @param inTurn runs this while no record is written. */
  constructor(
    private readonly inTurn: (run: () => Promise<void>) => Promise<void>,
    private readonly warn: (text: string, cause: unknown) => void,
  ) {}

  /** Never rejects, and tries again with the next look: commits wait for what the leader sees, and not for a witness that begins. */
  async look(session: SqlRunner, { walsenders }: Pick<LeaderView, "walsenders">): Promise<void> {
    const pids = walsenders.filter(({ applicationName }) => BEGINS.test(applicationName)).map((row) => row.backendPid);
    // The next one may have the number of a process that has ended.
    this.told = this.told.filter((pid) => pids.includes(pid));
    if (this.telling || pids.every((pid) => this.told.includes(pid))) return;
    this.telling = true;
    try {
      // Every witness believes the last message. One that was read before a record and written after it would hide that record.
      await this.inTurn(async () => {
        const records = recordsInForce(await listRulesets(session));
        // A user has dropped them. The leader writes them again, and tells them then.
        if (records.length === 0) throw new Error("the table of rulesets is empty or gone");
        await tellRules(session, records);
      });
      this.told = pids;
    } catch (error) {
      this.warn("a witness that begins its log was not told the rules", error);
    } finally {
      this.telling = false;
    }
  }
}
