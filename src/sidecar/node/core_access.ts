import type { Event } from "../../core/messages/events.js";
import type { RunningPostgres } from "../../core/messages/postgres.js";
import type { ClockPort } from "../../core/ports.js";
import type { State } from "../../core/state/state.js";
import type { Transport } from "../../grpc/transport.js";
import type { Loop } from "../event_loop/loop.js";

/**
 * The loop and its transport, for the components that are created before them: the core's initial state depends on what
 * the adapters find on disk, and the transport on the RPCs of the services.
 */
export class CoreAccess {
  private respondedMs = Number.NEGATIVE_INFINITY;
  /** From taking over a running primary until its first poll. The inspection in between has its own limit. */
  private isInspecting = false;
  private started: { readonly loop: Loop; readonly transport: Transport } | null = null;

  constructor(private readonly clock: Pick<ClockPort, "nowMs">) {}

  /**
   * Runs the first step, which decides whether to take over the running server. The core must not send or receive
   * anything earlier: peers keep following an unresponsive leader, but not one that reports that it is no longer leading.
   */
  start(loop: Loop, transport: Transport, running: RunningPostgres | null): void {
    this.started = { loop, transport };
    if (running !== null) this.respondedMs = this.clock.nowMs();
    this.isInspecting = running?.as.kind === "primary";
    loop.start(running);
  }

  /** When PostgreSQL last responded. A slow inspection must not fail the health checks, because a proxy would end sessions. */
  get observedMs(): number {
    return this.isInspecting ? this.clock.nowMs() : this.respondedMs;
  }

  /** Null before the first step. */
  get state(): State | null {
    return this.started?.loop.state ?? null;
  }

  /** Null before the first step. */
  read<T>(view: (state: State) => T): T | null {
    return this.started === null ? null : view(this.started.loop.state);
  }

  /** @throws before the first step. */
  get loop(): Loop {
    return this.requireStarted().loop;
  }

  /** @throws before the first step. */
  get transport(): Transport {
    return this.requireStarted().transport;
  }

  /** An event from before the first step is dropped: the core starts from an inspection, and peers retry. */
  deliver(event: Event): void {
    this.started?.loop.deliver(event);
  }

  readonly report = (report: Extract<Event, { kind: "postgres" }>["report"]): void => {
    const endsInspection = this.isInspecting && (report.kind === "unanswered" || report.kind === "exited");
    if (report.kind === "observed" || endsInspection)
      [this.respondedMs, this.isInspecting] = [this.clock.nowMs(), false];
    this.deliver({ kind: "postgres", report });
  };

  private requireStarted() {
    if (this.started === null) throw new Error("the sidecar is still starting");
    return this.started;
  }
}
