/** Reports kept data in `quorate status` until it is removed. */
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import { COMMITS_DISCARDED } from "../../core/view/forks.js";
import { privileged } from "../../platform/deployment.js";
import { exists } from "../../platform/exists.js";
import { Periodic } from "../../platform/periodic.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { listKept, listKeptWithParts } from "./kept_data.js";
import { listPreviousData } from "./previous_data.js";
import { swapMarkerPath } from "./swap.js";

const CHECK_INTERVAL_MS = 1_000;
const RETRY_INTERVAL_MS = 60_000;

interface Options {
  readonly self: string;
  readonly reportProblems: ReportProblems;
  readonly warn: (text: string, cause: unknown) => void;
}

export class KeptDataMonitor {
  private readonly checks: Periodic;
  private pauseMs: number | null = null;
  private problems: readonly Problem[] = [];

  constructor(
    private readonly options: Options,
    private readonly liveDir: string,
    closing: AbortSignal,
  ) {
    this.checks = new Periodic(() => this.checkOnce(), { pauseMs: () => this.pauseMs, signal: closing }).start();
  }

  /** Called at startup and after each swap. Repeats itself while there is kept data. Never rejects. */
  check(): Promise<void> {
    return this.checks.wake();
  }

  private async checkOnce(): Promise<void> {
    const { liveDir, options } = this;
    let keepsPreviousData: boolean | undefined;
    let delayMs = CHECK_INTERVAL_MS;
    try {
      // An unfinished swap has yet to create its directory.
      const isSwapping = await exists(swapMarkerPath(liveDir));
      this.problems = await listProblems(options.self, liveDir);
      if (!isSwapping) keepsPreviousData = (await listPreviousData(liveDir)).length > 0;
    } catch (error) {
      options.warn(`could not list the data that is kept beside ${liveDir}`, error);
      delayMs = RETRY_INTERVAL_MS;
    }
    options.reportProblems("kept_data", this.problems, { keepsPreviousData });
    this.pauseMs = this.problems.length > 0 || keepsPreviousData !== false ? delayMs : null;
  }
}

async function listProblems(self: string, liveDir: string): Promise<Problem[]> {
  const problems: Problem[] = [];
  const add = (paths: readonly string[], code: ProblemCode, subject: string, next: string) => {
    if (paths.length > 0) problems.push({ code, text: `${subject} is kept in ${paths.join(" and ")}`, next });
  };
  const discarded = await listKeptWithParts(liveDir, "discarded");
  add(
    discarded,
    COMMITS_DISCARDED,
    "the cluster continued without commits that this node had; what may be their only copy",
    `recover the commits (docs/operations/troubleshooting.md#discarded-commits), then run \`${removeCommand(discarded)}\``,
  );
  const damaged = await listKeptWithParts(liveDir, "damaged");
  add(
    damaged,
    "damaged_data_kept",
    "this node was recloned because of damaged WAL or a promotion outside Quorate; its old data",
    `the cluster does not need this data. Find the cause in the sidecar log, and save any rows written after such a promotion. Then run \`${removeCommand(damaged)}\``,
  );
  const stale = await listKeptWithParts(liveDir, "stale");
  add(
    stale,
    "stale_data_kept",
    "this node was rebuilt from a backup and the WAL of a witness; its old data",
    `once you have checked the database and a second data node is streaming, run \`${removeCommand(stale)}\``,
  );
  const ofWitness = await listKept(liveDir, "damaged_witness");
  add(
    ofWitness,
    "damaged_data_kept",
    "this witness found damaged files at startup; their content",
    `check this node's storage. Once all data nodes are streaming and no commits are missing, run \`${removeCommand(ofWitness)}\``,
  );
  add(
    await listKept(liveDir, "force_removed"),
    "old_data_kept",
    "the data of this node from before quorate readmit",
    `once the lost commits are no longer needed, run \`quorate readmit ${self} --discard-old-data\``,
  );
  return problems;
}

/** Why data with damaged WAL cannot be set aside, or null if it can. */
export async function damagedDataBlocker(dataDir: string): Promise<string | null> {
  const kept = await listKeptWithParts(dataDir, "damaged");
  if (kept.length === 0) return null;
  return (
    "the damaged data from an earlier reclone still exists. Hint: check this node's storage, then move that data " +
    `elsewhere or run \`${removeCommand(kept)}\`. The node is then recloned automatically`
  );
}

function removeCommand(paths: readonly string[]): string {
  return privileged(`rm -r ${paths.map(shellQuote).join(" ")}`);
}
