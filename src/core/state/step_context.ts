import { assert } from "../assert.js";
import type { Effect, LogEvent } from "../messages/effects.js";
import type { PostgresAction } from "../messages/postgres.js";
import { sameFields } from "../shallow_equal.js";
import type { Term } from "../wal/position.js";
import type { Durable } from "./durable.js";
import { withPromise } from "./durable.js";
import type { Leading } from "./leading.js";
import type { LocalPostgres } from "./postgres.js";
import type { State, Volatile } from "./state.js";

/**
 * The working state of one step. The state machines read and replace parts of the state and add effects, and `step`
 * turns the result into `{ state, output }`. Nothing outlives the step, so `step` remains a pure function.
 */
export class StepContext {
  readonly config: State["config"];
  readonly after: Effect[] = [];
  private readonly initial: State;
  private current: State;

  constructor(before: State) {
    this.initial = before;
    this.config = before.config;
    this.current = before;
  }

  get durable(): Durable {
    return this.current.durable;
  }

  get volatile(): Volatile {
    return this.current.volatile;
  }

  /** The volatile state at the start of this step, for detecting changes. */
  get before(): Volatile {
    return this.initial.volatile;
  }

  get self(): string {
    return this.config.self;
  }

  get nowMs(): number {
    return this.volatile.nowMs;
  }

  /** The time of the previous step. */
  get lastStepMs(): number {
    return this.initial.volatile.nowMs;
  }

  get postgres(): LocalPostgres {
    return this.volatile.postgres;
  }

  state(): State {
    return this.current;
  }

  /** Updates the durable state. The effects of this step wait until it is on disk. */
  persist(change: Partial<Durable>): void {
    const { promise, promises } = this.durable;
    const term = change.promise?.term ?? promise.term;
    const history =
      term === promise.term
        ? {}
        : { promises: withPromise(promises, { term, sidecarStart: this.config.sidecarStart }) };
    this.replace({ ...this.durable, ...history, ...change }, this.volatile);
  }

  set(change: Partial<Volatile>): void {
    if (!sameFields(this.volatile, change)) this.replace(this.durable, { ...this.volatile, ...change });
  }

  private replace(durable: Durable, volatile: Volatile): void {
    this.current = { config: this.config, durable, volatile };
  }

  setPostgres(change: Partial<LocalPostgres>): void {
    const { postgres } = this.volatile;
    // Most polls change nothing. Keep the same object in that case, so that `===` detects changes.
    if (sameFields(postgres, change)) return;
    this.set({ postgres: { ...postgres, ...change } });
  }

  emit(effect: Effect): void {
    this.after.push(effect);
  }

  logEvent(level: LogEvent["level"], mark: string, text: string, data: LogEvent["data"] = {}): void {
    this.after.push({ kind: "note", level, mark, text, data });
  }

  /** Starts an exclusive operation on the local PostgreSQL server. The next one waits for its report. */
  operate(action: PostgresAction, term: Term): number {
    const id = this.background(action);
    this.setPostgres({ op: { id, what: action.kind, term } });
    return id;
  }

  /** Starts an operation that runs concurrently with the exclusive ones. */
  background(action: PostgresAction): number {
    const id = this.volatile.nextOp;
    this.set({ nextOp: id + 1 });
    this.emit({ kind: "postgres", op: id, action });
    return id;
  }
}

/** Updates the leader state. Like `setPostgres`, keeps the same object if nothing changes. */
export function updateLeading(ctx: StepContext, change: Partial<Leading>): void {
  const { leading } = ctx.volatile;
  assert(leading !== null, "cannot update the leader state on a node that is not the leader");
  if (!sameFields(leading, change)) ctx.set({ leading: { ...leading, ...change } });
}
