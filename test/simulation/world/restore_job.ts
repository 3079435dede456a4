import type { OpId } from "../../../src/core/messages/postgres.js";
import type { KeepPrevious, PromoteCopy, RestoreSource } from "../../../src/core/messages/restore.js";
import type { Postgres } from "./postgres.js";
import type { Tip } from "./wal.js";
import { Branch, historyOf, positionOf } from "./wal.js";

/** Some promotions take many failure detection timeouts, which the other nodes must wait out. */
const PROMOTION_DETECTS = [0.1, 0.1, 1, 12];

/** A data directory that is not in use: a restored copy, or previous data. */
export interface Directory {
  readonly source: RestoreSource;
  tip: Tip;
}

/** The directories beside a node's data, and their private promotion (design/bootstrap.md#restores). */
export class RestoreJob {
  directories: Directory[] = [];
  private current: { readonly directory: Directory; isPromoted: boolean } | null = null;

  constructor(private readonly postgres: Postgres) {}

  keep({ term }: KeepPrevious): void {
    const { flushed } = this.postgres;
    if (flushed !== null) this.directories.push({ source: { kind: "previous", term }, tip: flushed });
  }

  /** Promotes the directory in place, so a promotion that is never used still changes it. */
  promote(op: OpId, action: PromoteCopy, boot: number): void {
    const { postgres } = this;
    const { machine } = postgres;
    const { world, rng } = machine;
    const failed = (reason: string) => postgres.report({ kind: "copy_promotion_failed", op, reason }, boot);
    const directory = this.directories.find(({ source }) => source === action.source);
    if (directory === undefined) return void world.after(1_000, () => failed("the directory is gone"));
    const job = { directory, isPromoted: false };
    this.current = job;
    const detectUs = world.config.detectMs * 1000;
    const poll = (leftUs: number) =>
      world.after(machine.slow(Math.min(leftUs, detectUs / 2)), () => {
        if (this.current !== job || machine.boot !== boot) return;
        if (leftUs > detectUs / 2) {
          poll(leftUs - detectUs / 2);
          return postgres.report({ kind: "copy_progress", op }, boot);
        }
        const { system } = directory.tip.branch;
        const branch = new Branch(action.term, directory.tip, machine.index, system);
        // The end-of-recovery record precedes the transaction that replaces the rulesets.
        let tip = branch.append(16, 0, null);
        for (const record of action.records) tip = branch.append(16, 0, record);
        branch.replacesRulesetsAt = tip.count;
        directory.tip = tip;
        world.restores.promoted(machine, branch, action);
        if (!world.network.faultsDisabled && rng.chance(world.config.operationFails)) return failed("no space left");
        job.isPromoted = true;
        const facts = { position: positionOf(tip), history: historyOf(tip), systemIdentifier: system };
        postgres.report({ kind: "copy_promoted", op, ...facts }, boot);
      });
    poll(rng.between(1_000, Math.ceil(detectUs * rng.pick(PROMOTION_DETECTS))));
  }

  cancel(): void {
    this.current = null;
  }

  /** Removes the promoted directory, for a swap. Null if there is none. */
  take(): Tip | null {
    const { current } = this;
    this.current = null;
    if (current?.isPromoted !== true) return null;
    this.directories = this.directories.filter((directory) => directory !== current.directory);
    return current.directory.tip;
  }
}
