/** A step whose duration depends on the data or the host: design/detection.md#slow-work */
export interface WorkStatus {
  /** For display, such as `promotion`. */
  readonly step: string;
  /** Grows with each heartbeat, unless the sidecar hangs and its transport only repeats the last status. */
  readonly ageMs: number;
  /** The sidecar observes no progress, or the operation keeps failing. */
  readonly stalled: boolean;
}
