import { listChildren, title } from "../../platform/proc_table.js";

const CHECK_MS = 1_000;
/** The title of the startup process names the segment that it reads, in every language. */
const RECOVERING = /\bstartup\s+recovering [0-9A-F]{8}([0-9A-F]{16})\b/;

/** Bounds a start that makes no progress. Crash recovery takes as long as its WAL needs, and would start over if it were ended. */
export class StartDeadline {
  private segment = "";
  private checkedMs: number;
  private progressMs: number;

  /** @param titles those of the postmaster's children. */
  constructor(
    private readonly ms: number,
    private readonly titles: () => readonly string[],
    private readonly nowMs: () => number = () => performance.now(),
  ) {
    this.checkedMs = nowMs();
    this.progressMs = this.checkedMs;
  }

  static of(postmasterPid: number, ms: number): StartDeadline {
    return new StartDeadline(ms, () => listChildren(postmasterPid).flatMap(({ pid }) => title(pid) ?? []));
  }

  hasPassed(): boolean {
    const nowMs = this.nowMs();
    if (nowMs - this.checkedMs >= CHECK_MS) {
      this.checkedMs = nowMs;
      const later = this.titles()
        .map((text) => RECOVERING.exec(text)?.[1] ?? "")
        .find((segment) => segment > this.segment);
      if (later !== undefined) [this.segment, this.progressMs] = [later, nowMs];
    }
    return nowMs - this.progressMs > this.ms;
  }
}
