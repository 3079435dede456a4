import { join } from "node:path";
import { Failure } from "../../../core/failure.js";
import { nextUpgradeVote, type UpgradeEvent, type UpgradeVote } from "../../../core/operations/upgrade_decision.js";
import type { State } from "../../../core/state/state.js";
import { writeJsonFile } from "../../../platform/json_file.js";
import { Mutex } from "../../../platform/mutex.js";
import type { NodeEnvironment } from "../../../sidecar/node/environment.js";
import type { UpgradeRecord } from "../schema.js";

export function upgradeRecordPath(stateDir: string): string {
  return join(stateDir, "upgrade.json");
}

/** This node's record of the last attempt to upgrade. `current` is always on disk. */
export class UpgradeRecordFile {
  private readonly writes = new Mutex();
  private isClosed = false;

  constructor(
    private readonly environment: Pick<NodeEnvironment, "stateDir" | "user" | "reserve">,
    public current: UpgradeRecord | null,
  ) {}

  /** Whether the staged files may still be needed. */
  get isInProgress(): boolean {
    return this.current !== null && this.current.vote.outcome !== "abort" && !this.current.swapped;
  }

  /** The major version of the upgrade in progress. */
  get target(): number | undefined {
    return this.isInProgress ? this.current?.plan.to : undefined;
  }

  /** What the core needs at its start. */
  get forCore(): State["config"]["upgrade"] {
    if (this.current?.swapped !== true) return this.isInProgress ? "undecided" : undefined;
    const { term, cause } = this.current.plan;
    return { timeline: BigInt(term) + 1n, cause };
  }

  requireIdle(): void {
    if (this.isInProgress)
      throw new Failure("upgrade_under_way", "another upgrade is in progress", { hint: "check quorate status" });
  }

  require(id: string): UpgradeRecord {
    if (this.current?.plan.id !== id) throw new Failure("upgrade_unknown", `there is no record of upgrade ${id}`);
    return this.current;
  }

  begin(record: UpgradeRecord): Promise<UpgradeRecord> {
    return this.write(() => {
      this.requireIdle();
      return record;
    });
  }

  update(id: string, change: Partial<Omit<UpgradeRecord, "plan" | "vote">>): Promise<UpgradeRecord> {
    return this.write(() => ({ ...this.require(id), ...change }));
  }

  async apply(id: string, event: UpgradeEvent): Promise<UpgradeVote> {
    const written = await this.write(() => {
      const record = this.require(id);
      const vote = nextUpgradeVote(record.vote, event);
      return vote === record.vote ? record : { ...record, vote };
    });
    return written.vote;
  }

  /** After a reload, the file belongs to the next sidecar of this process. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.writes.idle();
  }

  private write(next: () => UpgradeRecord): Promise<UpgradeRecord> {
    const { stateDir, user, reserve } = this.environment;
    return this.writes.run(async () => {
      if (this.isClosed) throw new Failure("stopping", "the sidecar is shutting down");
      const record = next();
      if (record !== this.current)
        await reserve.retryOnDiskFull(() =>
          writeJsonFile(upgradeRecordPath(stateDir), record, { user, checksum: true }),
        );
      this.current = record;
      return record;
    });
  }
}
