import type { Reply } from "../../../../src/core/messages/effects.js";
import type { Ports } from "../../../../src/core/ports.js";
import type { Durable } from "../../../../src/core/state/durable.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import type { State } from "../../../../src/core/state/state.js";
import { initialState } from "../../../../src/core/state/state.js";
import { timingsFrom } from "../../../../src/core/timings.js";
import { Loop } from "../../../../src/sidecar/event_loop/loop.js";
import { CALL_OF } from "./call_kinds.js";

export const DETECT_MS = 2000;

/** The initial state of a node in a three-node cluster. */
export function freshState(self = "n1", boot = "boot1"): State {
  const nodes = ["n1", "n2", "n3"].map((id) => ({ id, labels: {} }));
  return initialState(
    {
      self,
      sidecarStart: boot,
      initial: { policy: "majority", nodes },
      timings: timingsFrom(DETECT_MS),
      host: self,
      postgresPort: 5432,
      postgresVersion: null,
      dataDir: "data",
      sidecarPid: 1,
      unixOffsetMs: 0,
      admitObservers: false,
      observers: [],
    },
    initialDurable("shop", self, `${self}-a`),
    { present: false, previousDataKept: false },
    0,
  );
}

function formatResult(result: Reply["result"]): string {
  if ("orders" in result) return `${result.orders.length} orders`;
  if ("pause" in result) return `${result.pause.number}`;
  return "kind" in result ? result.kind : result.ok ? "yes" : result.refusal.code;
}

/** Ports that record the loop's calls, with a disk and a clock that the test controls. */
export class ScriptedPorts {
  readonly done: string[] = [];
  readonly writes: { readonly durable: Durable; readonly finish: (error: Error | null) => void }[] = [];
  readonly timers = new Map<number, { readonly atMs: number; readonly fire: () => void }>();
  nowMs = 0;
  autoPersist = false;
  /** The fencing watchdog update of each step, and how many effects had run by then. */
  readonly watchdogUpdates: { readonly promise: bigint; readonly done: number }[] = [];
  /** Called during an effect, to simulate an adapter that reports synchronously. */
  reenter: (effect: string) => void = () => {};
  private next = 1;
  readonly loop: Loop;

  constructor(state: State = freshState()) {
    this.loop = new Loop(state, this.ports());
  }

  private recordEffect(effect: string): void {
    this.done.push(effect);
    this.reenter(effect);
  }

  private ports(): Ports {
    return {
      transport: {
        send: ({ kind, to, request }) =>
          this.recordEffect(`${CALL_OF[kind].replace("_", " ")} ${request.term} to ${to}`),
        answer: ({ call, result }) => this.recordEffect(`answer ${call} ${formatResult(result)}`),
        publish: (status) => this.recordEffect(`publish promise ${status.promise}`),
      },
      postgres: {
        perform: (op, action) => this.recordEffect(`postgres ${action.kind} ${op}`),
        permitPromotion: (op) => this.recordEffect(`permit ${op}`),
        emergencyFence: () => this.recordEffect("emergency_fence"),
      },
      fencingWatchdog: {
        update: ({ durable }) => this.watchdogUpdates.push({ promise: durable.promise.term, done: this.done.length }),
      },
      store: {
        persist: (durable, finish) => {
          this.done.push(`persist promise ${durable.promise.term}`);
          if (this.autoPersist) finish(null);
          else this.writes.push({ durable, finish });
        },
      },
      clock: {
        nowMs: () => this.nowMs,
        jitter: () => 0.5,
        after: (ms, fire) => {
          const id = this.next++;
          this.timers.set(id, { atMs: this.nowMs + ms, fire });
          return () => void this.timers.delete(id);
        },
      },
      eventLog: { logEvent: (note) => this.recordEffect(`note ${note.mark}`) },
      credentials: () => null,
      fatal: (reason, code) => this.done.push(`fatal: ${code}: ${reason}`),
    };
  }

  /** Advances the clock and runs the timers that are due. */
  advance(ms: number): void {
    const end = this.nowMs + ms;
    for (;;) {
      const due = [...this.timers].filter(([, t]) => t.atMs <= end).sort(([, a], [, b]) => a.atMs - b.atMs)[0];
      if (due === undefined) break;
      const [id, timer] = due;
      this.timers.delete(id);
      this.nowMs = Math.max(this.nowMs, timer.atMs);
      timer.fire();
    }
    this.nowMs = end;
  }

  finishWrite(error: Error | null = null): void {
    const write = this.writes.shift();
    if (write === undefined) throw new Error("no write is pending");
    write.finish(error);
  }

  take(): string[] {
    return this.done.splice(0);
  }
}

export function recruit(term: bigint, nonce = "x-1", call = `call ${term}`) {
  return {
    kind: "recruit" as const,
    call,
    from: { node: "n2", incarnation: "n2-a", systemIdentifier: null },
    request: { term, attempt: { node: "n2", nonce }, seen: null, acceptsUnreplayed: false },
  };
}
