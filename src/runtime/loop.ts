/**
 * The loop: mailbox → step → persist → effects.
 *
 * The loop handles one event at a time. After a step that changes the state file, it runs no effect and takes no event
 * until the file is on disk. It uses callbacks and no JavaScript promises: so the same loop runs in the sidecar, on
 * real ports, and in the simulator, on simulated ones.
 */
import { InvariantBroken } from "../core/assert.js";
import { TERM_NONE } from "../core/log/position.js";
import { lookUp } from "../core/look_up.js";
import type { Effect, Reply, Request } from "../core/messages/effects.js";
import type { Event, Stamp } from "../core/messages/events.js";
import type { FoundPostgres } from "../core/messages/postgres.js";
import { PASSWORD_NOT_KNOWN } from "../core/messages/unadopted.js";
import { nextTickMs } from "../core/next_tick.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { Durable } from "../core/state/durable.js";
import type { State } from "../core/state/state.js";
import { step } from "../core/step.js";
import { mustFenceWithinMs } from "../core/term/lease_limits.js";
import type { Credentials, FatalCode, Ports } from "./ports.js";
import type { Recorder } from "./record.js";
import { ReplayMeter } from "./replay_meter.js";

/** A timer that is later than this means that the process was held up, and not only busy. */
const HELD_UP_MS = 100;
/** Events that wait while one is being made durable; far above what a few peers and one Postgres can send meanwhile. */
const MAILBOX_MAX = 10_000;

/**
 * Who made an event. What other nodes and operators say may be odd, and is dropped if its step fails. This node's own reports
 * are true: if it cannot go on from them, it must not lead.
 */
const COMES_FROM: Readonly<Record<Event["kind"], "outside" | "here">> = {
  tick: "here",
  found: "here",
  postgres: "here",
  peer_lost: "here",
  shutdown: "here",
  leave: "here",
  poolers: "here",
  peer_status: "outside",
  recruit: "outside",
  promote: "outside",
  follow: "outside",
  catch_up: "outside",
  recruit_result: "outside",
  promote_result: "outside",
  follow_result: "outside",
  catch_up_result: "outside",
  switchover: "outside",
  failover: "outside",
  adopt: "outside",
  restart: "outside",
  set_pause: "outside",
  change_rules: "outside",
  cancel_order: "outside",
};

export class Loop {
  readonly replay = new ReplayMeter();
  private current: State;
  private readonly ports: Ports;
  private readonly mailbox: Event[] = [];
  private persisting = false;
  private pumping = false;
  private ended = false;
  private cancelTick: () => void = () => {};
  private readonly persistDeadlineMs: number;
  private readonly recorder: Recorder | null;

  constructor(initial: State, ports: Ports, recorder: Recorder | null = null) {
    this.current = initial;
    this.ports = ports;
    this.recorder = recorder;
    this.persistDeadlineMs = initial.config.timings.persistDeadlineMs;
  }

  get state(): State {
    return this.current;
  }

  /** Whether no step and no write is under way, and the loop has not ended. */
  get settled(): boolean {
    return !this.ended && !this.persisting && !this.pumping;
  }

  /** Takes the first step, with the Postgres that was found running, if any. */
  start(found: FoundPostgres | null = null): void {
    this.deliver(found === null ? { kind: "tick" } : { kind: "found", postgres: found });
  }

  /** Takes an event; it is handled before this returns unless another one is being handled or made durable. */
  deliver(event: Event): void {
    if (this.ended) return;
    if (this.mailbox.length >= MAILBOX_MAX) {
      this.fail("mailbox_full", `more than ${MAILBOX_MAX} events wait: the disk or the machine does not keep up`);
      return;
    }
    this.mailbox.push(event);
    this.pump();
  }

  /** Takes no more events and carries out no more effects. */
  end(): void {
    this.ended = true;
    this.cancelTick();
  }

  private pump(): void {
    if (this.pumping) return;
    this.pumping = true;
    try {
      while (!this.ended && !this.persisting) {
        const event = this.mailbox.shift();
        if (event === undefined) break;
        this.handle(event);
      }
    } finally {
      this.pumping = false;
    }
    if (!this.ended && !this.persisting) this.scheduleTick();
  }

  private handle(event: Event): void {
    const { clock, store } = this.ports;
    const stamp = { nowMs: clock.nowMs(), jitter: clock.jitter() };
    const fenceInMs = mustFenceWithinMs(this.current, stamp.nowMs);
    let result: ReturnType<typeof step>;
    try {
      result = step(this.current, event, stamp);
    } catch (error) {
      // A pure step throws only if the program is wrong: an assertion failed, or one is missing.
      const code = error instanceof InvariantBroken ? "invariant_broken" : "step_failed";
      const what = code === "invariant_broken" ? "an invariant is broken" : "a step failed unexpectedly";
      const reason = `${what}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`;
      if (COMES_FROM[event.kind] === "outside") return this.drop(event, stamp, code, reason);
      this.recorder?.broke(event, stamp, reason);
      this.fail(code, reason);
      return;
    }
    const before = this.current;
    this.current = result.state;
    // Before any effect of the step: so what is missing in the record was not done either.
    this.recorder?.stepped(event, stamp, result.output, result.state);
    this.ports.fuse.update(result.state);
    this.replay.stepped(before, result.state);
    const { persist, after } = result.output;
    if (persist === null) {
      this.carryOut(after);
      return;
    }
    this.persisting = true;
    const early = earlyOperation(persist, after);
    if (early !== undefined) this.ports.postgres.perform(early.op, early.action);
    if (this.ended) return;
    // A disk that hangs must not keep a leader in office, so a timer fences without a step. It also stands for the end
    // of the lease, which no step notices while the loop waits for the disk. Any other Postgres goes on: on a slow machine
    // each election would end the one that just starts.
    const deadlineMs = Math.min(this.persistDeadlineMs, fenceInMs);
    const cancelDeadline = mayServe(before, result.state)
      ? clock.after(deadlineMs, () => this.ports.postgres.emergencyFence())
      : () => undefined;
    store.persist(persist, (error) => {
      cancelDeadline();
      this.persisting = false;
      if (error === null) this.recorder?.persisted();
      if (this.ended) return;
      if (error !== null) {
        this.fail("persist_failed", `the state file could not be written: ${error.message}`);
        return;
      }
      this.pumping = true;
      try {
        if (early !== undefined) this.permit(early);
        this.carryOut(after.filter((effect) => effect !== early));
      } finally {
        this.pumping = false;
      }
      this.pump();
    });
  }

  /**
   * Nothing of the step has happened, so its message counts as lost, which the protocol bears. A sidecar that ended for it
   * would end at the next one again, and with it every healthy node that hears the same.
   */
  private drop(event: Event, stamp: Stamp, code: FatalCode, reason: string): void {
    this.recorder?.dropped(event, stamp, reason);
    const [first = ""] = reason.split("\n");
    const from = "peer" in event ? event.peer : "from" in event ? event.from.node : null;
    const text = `drops a message (${event.kind}${from === null ? "" : ` of ${from}`}), as if it had been lost: ${first}; next: report this line, it is a defect of Quorate`;
    const data = { from, code, reason };
    this.ports.notes.note({ kind: "note", level: "error", mark: "message_dropped", text, data });
  }

  private carryOut(effects: readonly Effect[]): void {
    for (const effect of effects) if (!this.ended) this.perform(effect);
  }

  private permit({ op, action }: PostgresEffect): void {
    if (action.kind === "promote") this.ports.postgres.permitPromotion(op);
  }

  private perform(effect: Effect): void {
    const { transport, postgres, notes } = this.ports;
    if ("to" in effect) {
      if (effect.to === this.current.config.self) this.toSelf(this.asArrival(effect));
      else transport.send(effect, passwordsFor(this.state, effect.to, this.ports.credentials()));
    } else if ("call" in effect) {
      if (effect.call.startsWith(SELF)) this.answerSelf(effect);
      else transport.answer(effect);
    } else if (effect.kind === "publish") transport.publish(effect.status);
    else if (effect.kind === "note") notes.note(effect);
    else {
      postgres.perform(effect.op, effect.action);
      this.permit(effect);
    }
  }

  /** A request of this node to itself, as it would arrive from another one. */
  private asArrival({ kind, request }: Request): Event {
    const asked = kind.slice("send_".length);
    const { node, incarnation, systemIdentifier } = this.current.durable;
    const from = { node, incarnation, systemIdentifier };
    return { kind: asked, call: `${SELF}${asked}/${request.attempt.nonce}`, from, request } as Event;
  }

  /** A node handles its own requests like those of others: in the mailbox they wait until the state file is on disk. */
  private toSelf(event: Event): void {
    this.mailbox.push(event);
  }

  private answerSelf(effect: Reply): void {
    const { election } = this.current.volatile;
    const peer = this.current.config.self;
    // Drop an answer to an attempt that was given up.
    if (election.stage === "idle" || !effect.call.endsWith(election.attempt.nonce)) return;
    if (effect.kind === "answer_recruit" && election.stage === "recruiting") {
      this.toSelf({
        kind: "recruit_result",
        peer,
        request: { term: election.term, attempt: election.attempt, seen: null },
        result: effect.result,
      });
    }
    if (effect.kind === "answer_catch_up" && election.stage === "catching_up")
      this.toSelf({ kind: "catch_up_result", peer, request: election.request, result: effect.result });
    if (effect.kind === "answer_promote" && election.stage === "promoting") {
      this.toSelf({ kind: "promote_result", peer, request: election.request, result: effect.result });
    }
  }

  private scheduleTick(): void {
    this.cancelTick();
    const { clock } = this.ports;
    const nowMs = clock.nowMs();
    const inMs = Math.max(1, nextTickMs(this.current) - nowMs);
    this.cancelTick = clock.after(inMs, () => {
      const lateMs = clock.nowMs() - nowMs - inMs;
      this.deliver(lateMs < HELD_UP_MS ? { kind: "tick" } : { kind: "tick", lateMs });
    });
  }

  private fail(code: FatalCode, reason: string): void {
    this.end();
    this.ports.postgres.emergencyFence();
    this.ports.fatal(reason, code);
  }
}

/**
 * Whether clients may have a primary here: this node is established, or its last primary is not proven to be gone. The
 * children of a dead postmaster may still serve them.
 */
function mayServe(...states: readonly State[]): boolean {
  return states.some(({ durable, volatile: { leading, postgres } }) =>
    leading === null ? !postgres.primaryGone && durable.promotionStarted > TERM_NONE : leading.stage === "established",
  );
}

/** How the calls of this node to itself begin; the nonce of the attempt follows. */
const SELF = "self/";

export type PostgresEffect = Extract<Effect, { kind: "postgres" }>;

/**
 * The operation of a step that begins while its state file is written: a standstill, or the preparation of a promotion. It
 * takes power from this node alone, and no node hears of it before the file is on disk.
 *
 * None begins early if the file says for the first time that the data may be touched: when a Postgres is adopted, and when a
 * founder replaces its data directory. A fence of the same step comes first.
 */
export function earlyOperation(persist: Durable, effects: readonly Effect[]): PostgresEffect | undefined {
  const operations = effects.filter((effect) => effect.kind === "postgres");
  const fences = operations.some(({ action }) => action.kind === "emergency_fence");
  if (fences || persist.adopting != null) return undefined;
  return operations.find(({ action }) => action.kind === "revoke" || (action.kind === "promote" && !action.founding));
}

/** What travels to this node with `Follow`. A witness replicates, and never logs in as the superuser. */
function passwordsFor({ volatile }: State, to: NodeId, known: Credentials | null): Credentials | null {
  const isWitness = lookUp(volatile.peers, to)?.status?.witness !== undefined;
  return known === null || !isWitness ? known : { ...known, superuserPassword: PASSWORD_NOT_KNOWN };
}
