/** The state of one backup, verification or expiration, which clients poll. It lasts only as long as the sidecar. */

import { CodedError, errorMessage } from "../../../platform/errors.js";
import type { BackupJson, CheckJson, JobJson } from "../schema.js";

export class Job {
  state: JobJson["state"] = "queued";
  backup: BackupJson | null = null;
  readonly checks: CheckJson[] = [];
  expired: string[] | undefined;
  error: JobJson["error"] = null;
  private phase = "waiting";
  private percent: number | null = null;
  private readonly createdMs = performance.now();
  private endedMs: number | null = null;

  constructor(
    readonly id: string,
    readonly kind: JobJson["kind"],
    readonly node: string,
  ) {}

  get hasEnded(): boolean {
    return this.endedMs !== null;
  }

  /** @param fraction from 0 to 1. */
  progress(phase: string, fraction: number | null = null): void {
    if (this.hasEnded) return;
    this.state = "running";
    this.phase = phase;
    this.percent = fraction === null ? null : Math.floor(100 * Math.min(1, Math.max(0, fraction)));
  }

  succeed(): void {
    this.end("succeeded");
  }

  fail(error: unknown, defaultCode: string): void {
    this.error = { code: codeOf(error, defaultCode), message: errorMessage(error) };
    this.end("failed");
  }

  json(): JobJson {
    const { id, kind, node, state, phase, percent, backup, checks, expired, error } = this;
    const took_ms = Math.round((this.endedMs ?? performance.now()) - this.createdMs);
    return { id, kind, node, state, phase, percent, took_ms, backup, checks: [...checks], expired, error };
  }

  private end(state: "succeeded" | "failed"): void {
    this.state = state;
    this.phase = state;
    this.percent = null;
    this.endedMs = performance.now();
  }
}

export function codeOf(error: unknown, defaultCode: string): string {
  return error instanceof CodedError ? error.code : defaultCode;
}
