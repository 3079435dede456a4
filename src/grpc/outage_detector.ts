/**
 * Detects the end of a network outage to one peer. TCP doubles the pause between retransmissions, so an existing
 * connection can stay silent for twice as long as the outage. A new one works at once.
 */
import type { TcpProbeResult } from "../platform/tcp_probe.js";

export interface OutageDetectorOptions {
  /** The time after which the peer's stream is abandoned. Attempts begin after half of it. */
  readonly silenceMs: number;
  /** Opens and closes a new connection to the peer. */
  readonly probe: (timeoutMs: number) => Promise<TcpProbeResult>;
  /** The peer's host responds again. Not called for a peer that is merely slow, whose connection is intact. */
  readonly onEnded: () => void;
}

/** Attempts overlap, because the kernel repeats an unanswered one only after a second. */
const TIMEOUT_MS = 900;
const INTERVAL_MIN_MS = 75;
const INTERVAL_MAX_MS = 5_000;
/** The end of a long outage is detected within this fraction of its length. */
const INTERVAL_FRACTION = 0.02;

export class OutageDetector {
  private timer: NodeJS.Timeout | undefined;
  /** Identifies the current series of attempts, so that later results of an earlier one are ignored. */
  private series: { readonly startedMs: number } | null = null;

  constructor(private readonly options: OutageDetectorOptions) {}

  /** Called with each sign of life of the peer. */
  restart(): void {
    this.stop();
    this.timer = setTimeout(() => this.attempt(), this.options.silenceMs / 2).unref();
  }

  stop(): void {
    clearTimeout(this.timer);
    this.series = null;
  }

  private attempt(): void {
    const isFirst = this.series === null;
    this.series ??= { startedMs: performance.now() };
    const { series } = this;
    const intervalMs = Math.max(INTERVAL_MIN_MS, (performance.now() - series.startedMs) * INTERVAL_FRACTION);
    this.timer = setTimeout(() => this.attempt(), Math.min(intervalMs, INTERVAL_MAX_MS)).unref();
    void this.options.probe(TIMEOUT_MS).then((result) => {
      if (result === "unanswered" || this.series !== series) return;
      // Without a listener there is no connection to repair, and the link retries by itself.
      if (result === "refused") return this.stop();
      this.restart();
      if (!isFirst) this.options.onEnded();
    });
  }
}
