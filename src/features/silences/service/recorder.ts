/** Derives each node's longest silence per day from the times of its heartbeats. */

import { DETECT_MAX_MS } from "../../../config/derive.js";
import { DAY_MS, type DayRecord, DETECT_FACTOR, KEPT_DAYS } from "../schema.js";

/** No permitted timeout tolerates a longer silence, so that is an outage. */
const SILENCE_MAX_MS = DETECT_MAX_MS / DETECT_FACTOR;
const PERIODS_MAX = 8;

/** Durations use the monotonic clock, and dates the wall clock. */
export interface Instant {
  readonly nowMs: number;
  readonly unixMs: number;
}

interface Contact {
  readonly atMs: number;
  readonly sidecarStart: string;
}

export class SilenceRecorder {
  /** Increases with each new daily maximum. */
  revision = 0;
  private readonly contacts = new Map<string, Contact>();
  private steppedMs: number | null = null;
  private receivedMs = Number.NEGATIVE_INFINITY;
  /** When this node's last stall or isolation ended. Earlier silences are no evidence against a peer. */
  private recoveredMs = Number.NEGATIVE_INFINITY;
  private readonly normalMs: number;

  constructor(
    private readonly self: string,
    heartbeatMs: number,
    public days: DayRecord[],
  ) {
    this.normalMs = 1.5 * heartbeatMs;
  }

  /** The core runs at least once per heartbeat interval. Call this before `onHeartbeat` for the same step. */
  onStep(at: Instant): void {
    const gapMs = at.nowMs - (this.steppedMs ?? at.nowMs);
    this.steppedMs = at.nowMs;
    if (gapMs > this.normalMs) this.recoveredMs = at.nowMs;
    if (gapMs > SILENCE_MAX_MS) return;
    const record = this.recordOf(this.self, at);
    record.observedMs += gapMs;
    this.keepLongest(record, "silence", gapMs, at);
  }

  onHeartbeat(peer: string, sidecarStart: string, at: Instant): void {
    if (this.endsIsolation(at)) this.recoveredMs = at.nowMs;
    const last = this.contacts.get(peer);
    this.contacts.set(peer, { atMs: at.nowMs, sidecarStart });
    this.receivedMs = at.nowMs;
    // A sidecar that has restarted was stopped or has crashed, as opposed to being paused.
    const counts = last?.sidecarStart === sidecarStart && at.nowMs - last.atMs <= SILENCE_MAX_MS;
    const gapMs = counts ? at.nowMs - Math.max(last.atMs, this.recoveredMs) : 0;
    const record = this.recordOf(peer, at);
    const period = record.covered.at(-1);
    if (period !== undefined && counts && last.atMs >= this.recoveredMs) period[1] = at.unixMs;
    else record.covered = [...record.covered.slice(1 - PERIODS_MAX), [at.unixMs, at.unixMs]];
    record.observedMs += gapMs;
    this.keepLongest(record, "silence", gapMs, at);
  }

  /** A write during which the whole sidecar stalled is no evidence against the disk. */
  onDiskWrite(startedMs: number, at: Instant): void {
    const ms = at.nowMs - startedMs;
    if (ms > SILENCE_MAX_MS || this.steppedMs === null || at.nowMs - this.steppedMs > this.normalMs) return;
    this.keepLongest(this.recordOf(this.self, at), "diskStall", Math.min(ms, at.nowMs - this.recoveredMs), at);
  }

  /** Whether all peers were silent, and several of them since the same time. */
  private endsIsolation({ nowMs }: Instant): boolean {
    if (nowMs - this.receivedMs <= this.normalMs) return false;
    return [...this.contacts.values()].filter(({ atMs }) => this.receivedMs - atMs <= this.normalMs).length > 1;
  }

  private keepLongest(record: DayRecord, kind: "silence" | "diskStall", ms: number, { unixMs }: Instant): void {
    if (ms <= Math.max(this.normalMs, record[kind]?.ms ?? 0)) return;
    record[kind] = { fromUnixMs: Math.max(0, Math.round(unixMs - ms)), ms: Math.ceil(ms) };
    this.revision += 1;
  }

  private recordOf(node: string, { unixMs }: Instant): DayRecord {
    const day = Math.floor(unixMs / DAY_MS);
    const known = this.days.findLast((record) => record.day === day && record.node === node);
    if (known !== undefined) return known;
    const added = { node, day, observedMs: 0, covered: [], silence: null, diskStall: null };
    // Days expire in the order of their recording, so that a wrong wall clock cannot erase all of them.
    const others = new Set(this.days.map((record) => record.day).filter((other) => other !== day));
    const expired = [...others].slice(0, 1 - KEPT_DAYS);
    this.days = [...this.days.filter((record) => !expired.includes(record.day)), added];
    return added;
  }
}
