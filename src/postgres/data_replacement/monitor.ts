/** Reports kept data in `quorate status` until it is removed. */
import { withHint } from "../../core/failure.js";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { exists } from "../../platform/exists.js";
import { Periodic } from "../../platform/periodic.js";
import { KEPT, type KeptKindName, keptProblem, listKept, listKeptWithParts, removeCommand } from "./kept_data.js";
import { listPreviousData } from "./previous_data.js";
import { swapMarkerPath } from "./swap.js";

const CHECK_INTERVAL_MS = 1_000;
/** After a failure, and while nothing is kept. A bootstrap sets data aside without a swap. */
const IDLE_INTERVAL_MS = 60_000;

interface Options {
  readonly self: string;
  /** The node's `data_dir`, if the live directory may be elsewhere. */
  readonly nodeDir?: string;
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

  /** Called at startup and after each swap, and then repeats itself. Never rejects. */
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
      this.problems = await listProblems(options, liveDir);
      if (!isSwapping) keepsPreviousData = (await listPreviousData(liveDir)).length > 0;
    } catch (error) {
      options.warn(`could not list the data that is kept beside ${liveDir}`, error);
      delayMs = IDLE_INTERVAL_MS;
    }
    options.reportProblems("kept_data", this.problems, { keepsPreviousData });
    this.pauseMs = this.problems.length > 0 || keepsPreviousData !== false ? delayMs : IDLE_INTERVAL_MS;
  }
}

async function listProblems({ self, nodeDir }: Options, liveDir: string): Promise<Problem[]> {
  const problems: Problem[] = [];
  for (const kind of Object.keys(KEPT) as KeptKindName[]) {
    // The restore feature reports this kind, with its size.
    if (kind === "previous") continue;
    // `readmit` finds the parts on other disks itself.
    const paths = await (kind === "force_removed"
      ? listKept(liveDir, kind)
      : listKeptWithParts(liveDir, kind, nodeDir));
    if (paths.length > 0) problems.push(keptProblem(kind, paths, self));
  }
  return problems;
}

/** Why data with damaged WAL cannot be set aside, or null if it can. */
export async function damagedDataBlocker(dataDir: string): Promise<string | null> {
  const kept = await listKeptWithParts(dataDir, "damaged");
  if (kept.length === 0) return null;
  return withHint(
    "the damaged data from an earlier reclone still exists",
    `check this node's storage, then move that data elsewhere or run \`${removeCommand(kept)}\`. The node is then ` +
      "recloned automatically",
    "open",
  );
}
