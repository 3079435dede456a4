import { describe, expect, it } from "vitest";
import { decodeBigintJson, encodeBigintJson } from "../../../../src/core/bigint_json.js";
import type { Event } from "../../../../src/core/messages/events.js";
import { nextTickMs } from "../../../../src/core/next_tick.js";
import { step } from "../../../../src/core/step.js";
import { DETECT_MS, freshState, recruit, ScriptedPorts } from "./scripted_ports.js";

const effects = (ports: ScriptedPorts) => ports.take().filter((line) => !/^note|^postgres observe/.test(line));

describe("persisting the state", () => {
  it("finishes before any effect of the step", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    expect(ports.take()).toEqual(["persist promise 3"]);
    ports.finishWrite();
    expect(effects(ports)).toEqual(["answer call 3 yes", "publish promise 3"]);
  });

  it("delays all later events and preserves their order", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.loop.deliver(recruit(2n));
    ports.loop.deliver(recruit(5n));
    ports.loop.deliver(recruit(4n));
    expect(ports.take()).toEqual(["persist promise 3"]);
    ports.finishWrite();
    expect(effects(ports)).toEqual([
      "answer call 3 yes",
      "publish promise 3",
      "answer call 2 stale_term",
      "persist promise 5",
    ]);
    ports.finishWrite();
    expect(effects(ports)).toEqual(["answer call 5 yes", "answer call 4 stale_term"]);
  });

  it("writes the state that the current step produced", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n, "x-7"));
    expect(ports.writes[0]?.durable.promise).toEqual({ term: 3n, attempt: { node: "n2", nonce: "x-7" } });
  });

  it("is skipped if nothing changed, so a repeated request is answered immediately", () => {
    const ports = new ScriptedPorts();
    ports.autoPersist = true;
    ports.loop.deliver(recruit(3n));
    ports.take();
    ports.loop.deliver(recruit(3n, "x-1", "again"));
    ports.loop.deliver(recruit(3n, "x-2", "other"));
    expect(effects(ports)).toEqual(["answer again yes", "answer other promised_to_another"]);
  });

  it("works with a store that calls back synchronously, even for many events", () => {
    const ports = new ScriptedPorts();
    ports.autoPersist = true;
    for (let term = 2n; term < 500n; term++) ports.loop.deliver(recruit(term));
    expect(effects(ports).slice(-2)).toEqual(["persist promise 499", "answer call 499 yes"]);
  });
});

describe("the fencing watchdog", () => {
  it("is updated after each step, before the state file is written and before any effect", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    expect(ports.watchdogUpdates).toEqual([{ promise: 3n, done: 0 }]);
    expect(ports.take()).toEqual(["persist promise 3"]);
  });
});

describe("a slow or failing disk", () => {
  /** A node whose last primary is not known to have stopped. */
  const hasLed = () => {
    const state = freshState();
    const promise = { term: 2n, attempt: { node: "n1", nonce: "x-0" } };
    return { ...state, durable: { ...state.durable, promise, promotionStarted: 2n } };
  };

  it("does not fence a server that cannot be serving clients as a primary", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.advance(DETECT_MS);
    expect(ports.take()).toEqual(["persist promise 3"]);
  });

  it("fences when the write misses its deadline, and continues once it completes", () => {
    const ports = new ScriptedPorts(hasLed());
    ports.loop.deliver(recruit(3n));
    ports.advance(DETECT_MS / 4 - 1);
    expect(ports.take()).toEqual(["persist promise 3"]);
    ports.advance(1);
    expect(ports.take()).toEqual(["emergency_fence"]);
    ports.finishWrite();
    expect(effects(ports)).toContain("answer call 3 yes");
  });

  it("does not fence when the write completes in time", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.finishWrite();
    ports.take();
    ports.advance(DETECT_MS / 4 + 1);
    expect(ports.take()).not.toContain("emergency_fence");
  });

  it("fences and stops the loop without further effects when the write fails", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.loop.deliver(recruit(4n));
    ports.take();
    ports.finishWrite(new Error("no space left"));
    expect(ports.take()).toEqual(["emergency_fence", expect.stringMatching(/^fatal: persist_failed: .*no space left/)]);
    ports.loop.deliver(recruit(5n));
    ports.advance(60_000);
    expect(ports.take()).toEqual([]);
  });

  it("stops the loop when too many events are queued", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.take();
    for (let n = 0; n < 10_001; n++) ports.loop.deliver({ kind: "tick" });
    expect(ports.take()[0]).toBe("emergency_fence");
  });

  it("ignores a write that completes after the loop has stopped", () => {
    const ports = new ScriptedPorts();
    ports.loop.deliver(recruit(3n));
    ports.loop.end();
    ports.take();
    ports.finishWrite();
    expect(ports.take()).toEqual([]);
  });
});

describe("event serialization", () => {
  it("queues an event caused by an effect until all effects of the step have run", () => {
    const ports = new ScriptedPorts();
    ports.autoPersist = true;
    let once = true;
    ports.reenter = (effect) => {
      if (!effect.startsWith("answer call 3") || !once) return;
      once = false;
      ports.loop.deliver(recruit(4n));
    };
    ports.loop.deliver(recruit(3n));
    expect(effects(ports)).toEqual([
      "persist promise 3",
      "answer call 3 yes",
      "publish promise 3",
      "persist promise 4",
      "answer call 4 yes",
    ]);
  });

  it("also queues such an event after an asynchronous write", () => {
    const ports = new ScriptedPorts();
    ports.reenter = (effect) => {
      if (effect === "answer call 3 yes") ports.loop.deliver(recruit(4n));
    };
    ports.loop.deliver(recruit(3n));
    ports.finishWrite();
    expect(effects(ports)).toEqual([
      "persist promise 3",
      "answer call 3 yes",
      "publish promise 3",
      "persist promise 4",
    ]);
  });
});

/** Makes all nodes reachable, empty and identically configured, so that n1, the first by name, starts the bootstrap. */
function connectAllPeers(ports: ScriptedPorts): void {
  for (const peer of ["n2", "n3"]) {
    let status: Extract<Event, { kind: "peer_status" }>["status"] | null = null;
    const other = step(freshState(peer), { kind: "tick" }, { nowMs: 0, jitter: 0 });
    for (const effect of other.output.after) if (effect.kind === "publish") status = effect.status;
    if (status === null) throw new Error("expected the first step to publish a status");
    ports.loop.deliver({ kind: "peer_status", peer, status });
  }
}

describe("a node that recruits itself", () => {
  it("uses the mailbox, and so responds only after its promise is persisted", () => {
    const ports = new ScriptedPorts();
    connectAllPeers(ports);
    ports.advance(DETECT_MS);
    const lines = ports.take();
    expect(lines).toContain("persist promise 2");
    expect(lines.filter((line) => line.startsWith("promote"))).toEqual([]);
    expect(ports.loop.state.volatile.election).toMatchObject({ stage: "recruiting", replies: {} });
    ports.finishWrite();
    expect(ports.loop.state.volatile.election).toMatchObject({ replies: { n1: { voter: true } } });
    expect(lines.some((line) => line === "recruit 2 to n1")).toBe(false);
  });

  it("counts its own response only for the attempt that requested it", () => {
    const ports = new ScriptedPorts();
    connectAllPeers(ports);
    ports.advance(DETECT_MS);
    // A higher term supersedes this attempt while the node's own promise is being written, so its response is too late.
    ports.loop.deliver(recruit(9n));
    ports.finishWrite();
    ports.finishWrite();
    expect(ports.loop.state.volatile.election.stage).toBe("idle");
    expect(ports.loop.state.durable.promise.term).toBe(9n);
  });
});

describe("an invariant violation", () => {
  it("fences PostgreSQL, then stops the sidecar", () => {
    const state = freshState();
    // A promotion in a term above the promise. No sequence of events leads to this state.
    const ports = new ScriptedPorts({ ...state, durable: { ...state.durable, promotionStarted: 7n } });
    ports.loop.start();
    const [first, second, ...rest] = ports.take();
    expect([first, rest]).toEqual(["emergency_fence", []]);
    expect(second).toMatch(/^fatal: invariant_broken: .*I3/);
    ports.loop.deliver(recruit(8n));
    expect(ports.take()).toEqual([]);
  });
});

describe("an external message whose step fails", () => {
  it("is dropped without any effect, and the sidecar continues", () => {
    const ports = new ScriptedPorts();
    ports.autoPersist = true;
    ports.loop.start();
    const { state } = ports.loop;
    ports.take();
    ports.loop.deliver({ kind: "peer_status", peer: "n2", status: null as never });
    expect(ports.take()).toEqual(["note message_dropped"]);
    expect(ports.loop.state).toBe(state);
    ports.loop.deliver(recruit(3n));
    expect(effects(ports)).toContain("answer call 3 yes");
  });

  it("does not hide an invalid local state: the next internal step fences", () => {
    const state = freshState();
    const ports = new ScriptedPorts({ ...state, durable: { ...state.durable, promotionStarted: 7n } });
    ports.loop.deliver(recruit(3n));
    expect(ports.take()).toEqual(["note message_dropped"]);
    ports.advance(DETECT_MS);
    expect(ports.take()[0]).toBe("emergency_fence");
  });
});

describe("timers", () => {
  it("wake the loop repeatedly without busy-waiting", () => {
    const ports = new ScriptedPorts();
    ports.autoPersist = true;
    ports.loop.start();
    connectAllPeers(ports);
    let wakes = 0;
    for (let n = 0; n < 200; n++) {
      const before = ports.timers.size;
      ports.advance(50);
      wakes += before;
      expect(ports.timers.size).toBeLessThan(5);
    }
    expect(wakes).toBeGreaterThan(100);
    expect(nextTickMs(ports.loop.state)).toBeGreaterThan(ports.loop.state.volatile.nowMs);
  });

  it("do not poll a slow accepted candidate every millisecond", () => {
    let state = freshState();
    state = {
      ...state,
      volatile: {
        ...state.volatile,
        nowMs: 5000,
        election: {
          stage: "promoting",
          term: 2n,
          attempt: { node: "n1", nonce: "b-1" },
          candidate: "n2",
          request: {
            term: 2n,
            attempt: { node: "n1", nonce: "b-1" },
            position: { timeline: 0n, lsn: 0n },
            rulesInForce: [],
            ruleset: { policy: "majority", members: [] },
            voids: null,
            bootstrapping: true,
            recruited: [],
            cause: "a test",
            leases: [],
          },
          follow: { leaderIncarnation: "n2-a" },
          startedMs: 0,
          decidedMs: 0,
          suspectedMs: 0,
          resendAtMs: 1000,
          accepted: true,
          failedAttempts: 0,
        },
      },
    };
    expect(nextTickMs(state) - 5000).toBeGreaterThan(20);
  });
});

describe("recording and replay", () => {
  it("state, events and effects survive a JSON round trip and give the same decisions", () => {
    const roundTrip = <T>(value: T): T => decodeBigintJson(encodeBigintJson(value)) as T;
    const run = (through: <T>(value: T) => T) => {
      let state = freshState();
      const outputs: unknown[] = [];
      const events: Event[] = [recruit(3n), recruit(3n, "x-2"), { kind: "tick" }, recruit(1n << 30n)];
      events.forEach((event, i) => {
        const result = step(through(state), through(event), { nowMs: i * 1500, jitter: 0.25 });
        outputs.push(through(result.output));
        state = result.state;
      });
      return { state, outputs };
    };
    expect(run(roundTrip)).toStrictEqual(run((value) => value));
    const { state } = run((value) => value);
    expect(roundTrip(state)).toStrictEqual(state);
  });
});
