/** The progress of a restore, and the estimate of its remaining time. */

import { type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import {
  type ExactTarget,
  type PreparationJson,
  parseMicros,
  type RestorePlan,
} from "../../../../json_output/restored_copy.js";
import type { BaseBackup } from "../../../../postgres/backup_repository/repository.js";

/** An estimate from a shorter time would mostly measure the start of the tool. */
const MEASURED_MS_MIN = 2_000;

export class Progress {
  private phase: PreparationJson["phase"] = "searching";
  private fraction: number | null = null;
  private startedMs: number;

  constructor(private readonly nowMs: () => number = () => performance.now()) {
    this.startedMs = nowMs();
  }

  begin(phase: PreparationJson["phase"]): void {
    [this.phase, this.fraction, this.startedMs] = [phase, null, this.nowMs()];
  }

  /** A phase is never shown as complete, since its end may be an estimate. */
  advance(fraction: number): void {
    this.fraction = Math.min(Math.max(fraction, this.fraction ?? 0), 0.99);
  }

  json(): Pick<PreparationJson, "phase" | "percent" | "remaining_seconds"> {
    const { phase, fraction } = this;
    const ms = this.nowMs() - this.startedMs;
    const canEstimate = fraction !== null && fraction > 0 && ms >= MEASURED_MS_MIN;
    return {
      phase,
      percent: fraction === null ? null : Math.floor(fraction * 100),
      remaining_seconds: canEstimate ? Math.ceil((ms * (1 - fraction)) / fraction / 1000) : null,
    };
  }
}

/** For a time, assumes an even write rate between the backups around it. Null if no later position is known. */
export function estimateLsn(target: ExactTarget, plan: RestorePlan, backups: readonly BaseBackup[]): Lsn | null {
  if (target.kind === "lsn") return parseLsn(target.lsn);
  const points = backups.map(({ stop, stoppedAtMs }) => ({
    lsn: stop.lsn,
    at: BigInt(Math.ceil(stoppedAtMs)) * 1000n,
  }));
  if (plan.leader !== null) points.push({ lsn: parseLsn(plan.leader.lsn), at: parseMicros(plan.leader.time) });
  points.sort((a, b) => Number(a.at - b.at));
  const at = parseMicros(target.time);
  const [before, after] = [points.findLast((point) => point.at <= at), points.find((point) => point.at > at)];
  if (before === undefined || after === undefined) return null;
  return before.lsn + ((after.lsn - before.lsn) * (at - before.at)) / (after.at - before.at);
}
