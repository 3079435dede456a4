/** The WAL of a former primary whose crash recovery is deferred: design/rejoining.md#wal-truncation */
import { join } from "node:path";
import type { TailChecked, TailObstacle } from "../../core/messages/wal_tail.js";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { comparePositions, formatPosition, type Position } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { exists, listDirectory } from "../../platform/exists.js";
import { listByDataDir } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import { isRewindIncomplete } from "../data_directory/data_dir.js";
import { realHistoriesAbove } from "../data_directory/history_file.js";
import { checkDisksMounted } from "../data_directory/missing_disks.js";
import { findRulesetMessageQuickly, mayHaveChanged, readRulesetsInWal } from "../rulesets/rulesets_in_wal.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { checkTail, controlObstacle } from "../truncation/check.js";
import { truncateTail } from "../truncation/truncate.js";
import { readWalOnDisk, type WalOnDisk } from "./starting_server.js";

const UNREADABLE = "wal_unreadable";

export class UnreplayedTail {
  private passed: { readonly branch: Position; readonly rulesets: readonly RulesetRecord[] } | null = null;

  private constructor(
    private readonly start: SafeStartOptions,
    public wal: WalOnDisk & { readonly rulesets: readonly RulesetRecord[] },
    /** The end of the last ruleset message, and the file of the ruleset table. */
    private readonly message: { readonly at: Lsn; readonly table: string },
    readonly redoLsn: Lsn,
  ) {}

  /** Returns null unless the stopped server last ran as a primary. The start reports an error with a better diagnosis. */
  static read(start: SafeStartOptions, flushed: Position | null): Promise<UnreplayedTail | TailObstacle | null> {
    return UnreplayedTail.inspect(start, flushed).catch((error: unknown) => ({
      code: UNREADABLE,
      detail: errorMessage(error),
    }));
  }

  private static async inspect(
    start: SafeStartOptions,
    flushed: Position | null,
  ): Promise<UnreplayedTail | TailObstacle | null> {
    const { dataDir, binaries } = start;
    const control = await readControlData(dataDir);
    const isCopy = (await exists(join(dataDir, "backup_label"))) || (await isRewindIncomplete(dataDir));
    if (control.state !== "in production" || isCopy) return null;
    const obstacle = controlObstacle(control);
    if (obstacle !== null) return obstacle;
    const { checkpointTimeline, minRecoveryTimeline, redoLsn } = control;
    const timeline = checkpointTimeline > minRecoveryTimeline ? checkpointTimeline : minRecoveryTimeline;
    // The interim receiver has already run.
    if ((await realHistoriesAbove(dataDir, timeline)).length > 0) return null;
    await checkDisksMounted(dataDir);
    const wal = await readWalOnDisk(dataDir, flushed?.timeline === timeline ? flushed.lsn : undefined);
    if (wal?.position.timeline !== timeline) return { code: UNREADABLE, detail: "could not find the end of the WAL" };
    const { files, position } = wal;
    // A killed primary can leave WAL that was written but never flushed.
    const [message] = await Promise.all([
      findRulesetMessageQuickly(files, position.lsn, binaries.major),
      files.sync(position.lsn),
    ]);
    if (message === null) return { code: "rulesets_unknown", detail: "the WAL does not show the cluster's members" };
    return new UnreplayedTail(start, { ...wal, rulesets: message.rulesets }, message, redoLsn);
  }

  async check(branch: Position, signal: AbortSignal): Promise<Omit<TailChecked, "kind" | "op">> {
    const { dataDir, binaries } = this.start;
    const { files, position } = this.wal;
    this.passed = null;
    await this.requireUnstarted();
    const obstacle = await checkTail({ dataDir, major: binaries.major, branch, end: position.lsn, signal });
    if (obstacle !== null) return { branch, obstacle, rulesets: [], writesRulesets: false };
    const isInTail = this.message.at > branch.lsn;
    const writesRulesets =
      isInTail && (await mayHaveChanged(files, this.message.table, branch.lsn, position.lsn, binaries.major));
    const rulesets = isInTail
      ? ((await readRulesetsInWal(files, branch.lsn, binaries.major)) ?? [])
      : this.wal.rulesets;
    this.passed = { branch, rulesets };
    return { branch, obstacle, rulesets, writesRulesets };
  }

  /** @returns the directory with the discarded WAL. */
  async truncate(branch: Position, warn: (text: string, cause: null) => void): Promise<string> {
    const { dataDir, user } = this.start;
    const { passed, wal } = this;
    if (passed === null || comparePositions(passed.branch, branch) !== 0)
      throw new Error(`the WAL after ${formatPosition(branch)} has not passed the check`);
    await this.requireUnstarted();
    const slots = () => listDirectory(join(dataDir, "pg_replslot"));
    const before = await slots();
    const kept = await truncateTail({ dataDir, user, branch, end: wal.position.lsn });
    const after = await slots();
    for (const slot of before.filter((name) => !after.includes(name) && !name.startsWith("quorate_")))
      warn(`removed replication slot ${slot} from this node, because its position was in the truncated WAL`, null);
    if ((await wal.files.walk(branch.lsn, wal.position.lsn / wal.files.segmentBytes)) !== null)
      throw new Error(`a WAL record still follows ${formatPosition(branch)}`);
    this.wal = { files: wal.files, position: branch, rulesets: passed.rulesets };
    return kept;
  }

  /** Whether PostgreSQL has run since the WAL was read, which an operator may have done by hand. */
  async hasRun(): Promise<boolean> {
    const { dataDir } = this.start;
    const { state, redoLsn } = await readControlData(dataDir);
    return state !== "in production" || redoLsn !== this.redoLsn || (await listByDataDir(dataDir)).length > 0;
  }

  async requireUnstarted(): Promise<void> {
    if (await this.hasRun()) throw new Error("PostgreSQL was started outside the sidecar");
  }
}
