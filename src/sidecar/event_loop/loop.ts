/**
 * The main loop: mailbox → step → persist → effects.
 *
 * Events are handled one at a time. After a step that changes the state file, the loop runs no effect and handles no
 * event until the file is durable. It uses callbacks instead of JavaScript promises, so that the same code runs on real
 * ports in the sidecar and on simulated ports in the simulator.
 */

import { InvariantBroken } from "../../core/assert.js";
import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import type { Effect, Reply, Request } from "../../core/messages/effects.js";
import type { Event, Stamp } from "../../core/messages/events.js";
import type { FailsafeProof } from "../../core/messages/failsafe.js";
import type { NodeStatus } from "../../core/messages/nodes.js";
import type { RunningPostgres } from "../../core/messages/postgres.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import { nextTickMs } from "../../core/next_tick.js";
import type { Credentials, FatalCode, Ports } from "../../core/ports.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { provenForMs } from "../../core/sidecar_restart/restart_record.js";
import type { Durable } from "../../core/state/durable.js";
import type { State } from "../../core/state/state.js";
import { step } from "../../core/step.js";
import { mustFenceWithinMs, suspendLimitOf } from "../../core/term/lease_deadlines.js";
import { maySuspend } from "../../core/view/leadership.js";
import { TERM_NONE } from "../../core/wal/position.js";
import type { Recorder } from "./record.js";
import { ReplayMeter } from "./replay_meter.js";
import { reportSlowWrite } from "./slow_write.js";

/** A timer that fires at least this late indicates that the process was stalled, not merely busy. */
const STALL_THRESHOLD_MS = 100;
/** Limit on queued events. Far above what the peers and PostgreSQL can produce during one write of the state file. */
const MAILBOX_MAX = 10_000;

/**
 * The origin of each event. Input from peers and operators can be invalid, and is dropped if its step fails. Local
 * reports are facts: a node that cannot process them must not remain leader.
 */
const EVENT_ORIGIN: Readonly<Record<Event["kind"], "outside" | "here">> = {
  tick: "here",
  running_server: "here",
  failsafe_proof: "here",
  postgres: "here",
  peer_lost: "here",
  stop_requested: "here",
  shutdown: "here",
  detach: "here",
  poolers: "here",
  leader_host_probed: "here",
  successor_reported: "outside",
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
  commit_restore: "outside",
  restart: "outside",
  set_pause: "outside",
  change_ruleset: "outside",
  cancel_request: "outside",
};

export class Loop {
  readonly replay = new ReplayMeter();
  private current: State;
  private readonly ports: Ports;
  private readonly mailbox: Event[] = [];
  private published: NodeStatus | null = null;
  private persisting = false;
  private lastProof: FailsafeProof | null = null;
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

  /** Whether the loop is running and no step or write is in progress. */
  get settled(): boolean {
    return !this.ended && !this.persisting && !this.pumping;
  }

  /** Runs the first step. @param runningPostgres the PostgreSQL server that was already running, if any. */
  start(runningPostgres: RunningPostgres | null = null): void {
    if (runningPostgres === null) return this.deliver({ kind: "tick" });
    const proof = this.takeProof();
    this.deliver({ kind: "running_server", postgres: runningPostgres, ...(proof === null ? {} : { proof }) });
  }

  /** Enqueues an event. It is handled synchronously unless another step or a write is in progress. */
  deliver(event: Event): void {
    if (this.ended) return;
    if (this.mailbox.length >= MAILBOX_MAX) {
      this.fail(
        "mailbox_full",
        `event queue overflow: more than ${MAILBOX_MAX} events are pending because the disk or the host is too slow`,
      );
      return;
    }
    this.mailbox.push(event);
    this.pump();
  }

  /** Stops handling events and running effects. */
  end(): void {
    this.ended = true;
    this.cancelTick();
  }

  private pump(): void {
    if (this.pumping) return;
    this.pumping = true;
    try {
      while (!this.ended && !this.persisting) {
        const event = this.nextEvent();
        if (event === undefined) break;
        this.handle(event);
      }
    } finally {
      this.pumping = false;
    }
    if (!this.ended && !this.persisting) this.scheduleTick();
  }

  /** After a stall of this process, any other event would find the lease expired that the failsafe process has renewed. */
  private nextEvent(): Event | undefined {
    const mayHaveProof = this.mailbox.length > 0 && this.current.volatile.leading !== null;
    const proof = mayHaveProof ? this.takeProof() : null;
    return proof === null ? this.mailbox.shift() : { kind: "failsafe_proof", proof };
  }

  private takeProof(): FailsafeProof | null {
    const proof = this.ports.fencingWatchdog.newestProof?.() ?? null;
    if (proof === this.lastProof) return null;
    this.lastProof = proof;
    return proof;
  }

  private handle(event: Event): void {
    const { clock, store } = this.ports;
    const stamp = { nowMs: clock.nowMs(), jitter: clock.jitter() };
    const fenceInMs = mustFenceWithinMs(this.current, stamp.nowMs);
    let result: ReturnType<typeof step>;
    try {
      result = step(this.current, event, stamp);
    } catch (error) {
      // A step is pure, so it throws only because of a bug: an assertion failed or is missing.
      const code = error instanceof InvariantBroken ? "invariant_broken" : "step_failed";
      const summary = code === "invariant_broken" ? "invariant violated" : "unexpected error in the state machine";
      const reason = `${summary}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`;
      if (EVENT_ORIGIN[event.kind] === "outside") return this.drop(event, stamp, code, reason);
      this.recorder?.broke(event, stamp, reason);
      this.fail(code, reason);
      return;
    }
    const before = this.current;
    this.current = result.state;
    // Record the step before running its effects, so that no effect runs for an unrecorded step.
    this.recorder?.stepped(event, stamp, result.output, result.state);
    this.ports.fencingWatchdog.update(result.state);
    this.replay.stepped(before, result.state);
    const { persist, after } = result.output;
    if (persist === null) {
      this.runEffects(after);
      return;
    }
    this.persisting = true;
    const early = earlyOperation(persist, after);
    if (early !== undefined) this.ports.postgres.perform(early.op, early.action);
    if (this.ended) return;
    const cancelDeadline = this.guardWrite(before, fenceInMs);
    const endReport = this.published && reportSlowWrite(this.ports, before.config.timings, this.published);
    store.persist(persist, (error) => {
      cancelDeadline();
      endReport?.();
      this.persisting = false;
      if (error === null) this.recorder?.persisted();
      if (this.ended) return;
      if (error !== null) {
        this.fail("persist_failed", `could not write the state file: ${error.message}`);
        return;
      }
      this.pumping = true;
      try {
        if (early !== undefined) this.permit(early);
        this.runEffects(after.filter((effect) => effect !== early));
      } finally {
        this.pumping = false;
      }
      this.pump();
    });
  }

  /**
   * No step can detect the expiry of the lease while the loop waits for the disk, so timers suspend or fence the primary.
   * A server that cannot be serving clients is left alone: on a slow host, every election would otherwise kill the
   * server that is starting.
   * @param fenceInMs the rest of the lease before the step. @returns a function that cancels the timers.
   */
  private guardWrite(before: State, fenceInMs: number): () => void {
    const { clock, postgres, fencingWatchdog } = this.ports;
    const state = this.current;
    const after = (ms: number, run: () => void) => (Number.isFinite(ms) ? clock.after(ms, run) : () => undefined);
    const fence = () => postgres.emergencyFence();
    if (!mayBeServingClients(before, state)) return () => undefined;
    if (!maySuspend(state)) return after(Math.min(this.persistDeadlineMs, fenceInMs), fence);
    const expire = () => {
      const provenMs = provenForMs(state, fencingWatchdog.newestProof?.() ?? null, clock.nowMs());
      fencingWatchdog.update(state);
      cancel = provenMs > 0 ? after(provenMs, expire) : after(suspendLimitOf(state), fence);
    };
    let cancel = after(mustFenceWithinMs(state, clock.nowMs()), expire);
    return () => cancel();
  }

  /**
   * The failed step had no effects, so its message is treated as lost, which the protocol tolerates. Exiting instead
   * would repeat on the next such message, and on every healthy node that receives it.
   */
  private drop(event: Event, stamp: Stamp, code: FatalCode, reason: string): void {
    this.recorder?.dropped(event, stamp, reason);
    const [first = ""] = reason.split("\n");
    const from = "peer" in event ? event.peer : "from" in event ? event.from.node : null;
    const text = withHint(
      `could not process a ${event.kind} message${from === null ? "" : ` from ${from}`}; ignoring it: ${first}`,
      "this is a bug in Quorate; please report this log line",
    );
    const data = { from, code, reason };
    this.ports.eventLog.logEvent({ kind: "note", level: "error", mark: "message_dropped", text, data });
  }

  private runEffects(effects: readonly Effect[]): void {
    for (const effect of effects) if (!this.ended) this.perform(effect);
  }

  private permit({ op, action }: PostgresEffect): void {
    if (action.kind === "promote") this.ports.postgres.permitPromotion(op);
  }

  private perform(effect: Effect): void {
    const { transport, postgres, eventLog } = this.ports;
    if ("to" in effect) {
      if (effect.to === this.current.config.self) this.enqueueLocal(this.toLocalEvent(effect));
      else transport.send(effect, credentialsFor(this.state, effect.to, this.ports.credentials()));
    } else if ("call" in effect) {
      if (effect.call.startsWith(LOCAL_CALL_PREFIX)) this.handleLocalReply(effect);
      else transport.answer(effect);
    } else if (effect.kind === "publish") {
      this.published = effect.status;
      transport.publish(effect.status);
    } else if (effect.kind === "note") eventLog.logEvent(effect);
    else {
      postgres.perform(effect.op, effect.action);
      this.permit(effect);
    }
  }

  /** Converts a request addressed to this node into the event that a remote request would produce. */
  private toLocalEvent({ kind, request }: Request): Event {
    const eventKind = kind.slice("send_".length);
    const { node, incarnation, systemIdentifier } = this.current.durable;
    const from = { node, incarnation, systemIdentifier };
    return {
      kind: eventKind,
      call: `${LOCAL_CALL_PREFIX}${eventKind}/${request.attempt.nonce}`,
      from,
      request,
    } as Event;
  }

  /** Local requests go through the mailbox like remote ones, so they too wait until the state file is durable. */
  private enqueueLocal(event: Event): void {
    this.mailbox.push(event);
  }

  private handleLocalReply(effect: Reply): void {
    const { election } = this.current.volatile;
    const peer = this.current.config.self;
    // Drop a response to an abandoned attempt.
    if (election.stage === "idle" || !effect.call.endsWith(election.attempt.nonce)) return;
    if (effect.kind === "answer_recruit" && election.stage === "recruiting") {
      this.enqueueLocal({
        kind: "recruit_result",
        peer,
        request: { term: election.term, attempt: election.attempt, seen: null, acceptsUnreplayed: false },
        result: effect.result,
      });
    }
    if (effect.kind === "answer_catch_up" && election.stage === "catching_up")
      this.enqueueLocal({ kind: "catch_up_result", peer, request: election.request, result: effect.result });
    if (effect.kind === "answer_promote" && election.stage === "promoting") {
      this.enqueueLocal({ kind: "promote_result", peer, request: election.request, result: effect.result });
    }
  }

  private scheduleTick(): void {
    this.cancelTick();
    const { clock } = this.ports;
    const nowMs = clock.nowMs();
    const inMs = Math.max(1, nextTickMs(this.current) - nowMs);
    this.cancelTick = clock.after(inMs, () => {
      const lateMs = clock.nowMs() - nowMs - inMs;
      this.deliver(lateMs < STALL_THRESHOLD_MS ? { kind: "tick" } : { kind: "tick", lateMs });
    });
  }

  private fail(code: FatalCode, reason: string): void {
    this.end();
    // A step that has thrown changed nothing. A violated invariant or a failed disk casts doubt on this node.
    const keepsPostgres = code === "step_failed" && this.ports.fencingWatchdog.isFailsafeReady?.() === true;
    if (!keepsPostgres) this.ports.postgres.emergencyFence();
    this.ports.fatal(reason, code);
  }
}

/**
 * Whether a primary on this node may be serving clients: the node is an established leader, or its last primary is not
 * confirmed to have exited. Backends can outlive their postmaster.
 */
function mayBeServingClients(...states: readonly State[]): boolean {
  return states.some(({ durable, volatile: { leading, postgres } }) =>
    leading === null ? !postgres.primaryGone && durable.promotionStarted > TERM_NONE : leading.stage === "established",
  );
}

/** Prefix of the IDs of this node's calls to itself. They end with the nonce of the attempt. */
const LOCAL_CALL_PREFIX = "self/";

export type PostgresEffect = Extract<Effect, { kind: "postgres" }>;

/**
 * Returns the operation that may start while the state file is still being written: stopping replication, or preparing
 * a promotion. It restricts only this node, and no peer is notified before the file is durable.
 *
 * Nothing starts early if this write is what first permits modifying the data, as when a server is adopted or a
 * bootstrap node replaces its data directory. Fencing in the same step also takes precedence.
 */
export function earlyOperation(persist: Durable, effects: readonly Effect[]): PostgresEffect | undefined {
  const operations = effects.filter((effect) => effect.kind === "postgres");
  const fences = operations.some(({ action }) => action.kind === "emergency_fence");
  if (fences || persist.adopting != null) return undefined;
  return operations.find(
    ({ action }) => action.kind === "revoke" || (action.kind === "promote" && !action.bootstrapping),
  );
}

/**
 * Returns the credentials to send with `Follow`. A witness only replicates, so it never receives the superuser
 * password.
 */
function credentialsFor({ volatile }: State, to: NodeId, credentials: Credentials | null): Credentials | null {
  const isWitness = lookUp(volatile.peers, to)?.status?.witness !== undefined;
  return credentials === null || !isWitness ? credentials : { ...credentials, superuserPassword: PASSWORD_NOT_KNOWN };
}
