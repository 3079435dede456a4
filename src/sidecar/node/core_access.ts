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
  /** When PostgreSQL last responded. */
  observedMs = Number.NEGATIVE_INFINITY;
  private started: { readonly loop: Loop; readonly transport: Transport } | null = null;

  constructor(private readonly clock: Pick<ClockPort, "nowMs">) {}

  /**
   * Runs the first step, which decides whether to take over the running server. The core must not send or receive
   * anything earlier: peers keep following an unresponsive leader, but not one that reports that it is no longer leading.
   */
  start(loop: Loop, transport: Transport, running: RunningPostgres | null): void {
    this.started = { loop, transport };
    loop.start(running);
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
    if (report.kind === "observed") this.observedMs = this.clock.nowMs();
    this.deliver({ kind: "postgres", report });
  };

  private requireStarted() {
    if (this.started === null) throw new Error("the sidecar is still starting");
    return this.started;
  }
}
