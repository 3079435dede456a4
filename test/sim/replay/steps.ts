import { isDeepStrictEqual } from "node:util";
import { decodeBigintJson, encodeBigintJson } from "../../../src/core/bigint_json.js";
import type { Effect } from "../../../src/core/messages/effects.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { Durable } from "../../../src/core/state/durable.js";
import type { State } from "../../../src/core/state/state.js";
import { step } from "../../../src/core/step.js";
import { effectWord } from "../../../src/runtime/record.js";
import type { Facts } from "./facts.js";
import type { RecordedStep, Session } from "./record.js";

export interface Stepped {
  /** Number of steps with the same result as in the record. */
  readonly steps: number;
  /** The first difference. Later ones would only follow from it. */
  readonly problem: string | null;
  /** The last state that was certainly on disk; `inFlight` may have got there as well. */
  readonly onDisk: Durable;
  readonly inFlight: Durable | null;
}

/** Runs the core through one recorded run. It must do exactly the same, and it asserts its invariants again. */
export function stepThrough(session: Session, facts: Facts): Stepped {
  let state = session.initial;
  let onDisk = state.durable;
  let inFlight: Durable | null = null;
  const stop = (n: number, problem: string): Stepped => ({
    steps: n - 1,
    problem: `step ${n}: ${problem}`,
    onDisk,
    inFlight,
  });
  for (const recorded of session.steps) {
    const { n, event, stamp } = recorded;
    if (inFlight !== null) return stop(n, "an event was handled before the word of the step before was on disk");
    if (recorded.dropped !== null)
      return stop(n, failsAgain(state, recorded, `the sidecar dropped ${what(event)}`, recorded.dropped));
    let result: ReturnType<typeof step>;
    try {
      result = step(state, event, stamp);
    } catch (error) {
      return stop(n, `${what(event)}: ${error instanceof Error ? error.message : String(error)}`);
    }
    const { persist, after } = result.output;
    const difference = differs(recorded, persist, after);
    if (difference !== null) return stop(n, `${what(event)}: ${difference}`);
    facts.see(state, result.state, event, after);
    state = result.state;
    if (persist === null) continue;
    if (recorded.persisted) onDisk = persist;
    else inFlight = persist;
  }
  const { broke } = session;
  const problem =
    broke === null ? null : failsAgain(state, broke, `the sidecar ended itself at ${what(broke.event)}`, broke.reason);
  return { steps: session.steps.length, problem, onDisk, inFlight };
}

function differs(recorded: RecordedStep, persist: Durable | null, after: readonly Effect[]): string | null {
  const [was, is] = [encodeBigintJson(recorded.persist), encodeBigintJson(persist)];
  if (was !== is) return `it persisted ${was}, and now would persist ${is}`;
  const words = after.map(effectWord);
  const at = words.findIndex((word, i) => word !== recorded.effects[i]);
  if (at >= 0) return `effect ${at + 1} was ${recorded.effects[at] ?? "none"}, and now is ${words[at]}`;
  const more = recorded.effects[words.length];
  return more === undefined ? null : `effect ${words.length + 1} was ${more}, and now is none`;
}

/** Reports a step that failed, and whether it fails again. */
function failsAgain(
  state: State,
  { event, stamp }: Pick<RecordedStep, "event" | "stamp">,
  happened: string,
  reason: string,
): string {
  try {
    step(state, event, stamp);
  } catch {
    return `${happened}, and would again: ${reason}`;
  }
  return `${happened}, and would not again: ${reason}`;
}

function what(event: Event): string {
  return event.kind === "postgres" ? `postgres ${event.report.kind}` : event.kind;
}

/** The state without absent values. Compare it by value: reading a state file back changes the order of its keys. */
function written(durable: Durable): unknown {
  return decodeBigintJson(encodeBigintJson(durable));
}

/** Why a node cannot have started with this state file after the run before; null if it can. */
export function goesOn(before: Stepped, wasCut: boolean, next: Durable): string | null {
  const same = (durable: Durable | null) => durable !== null && isDeepStrictEqual(written(durable), written(next));
  if (same(before.onDisk) || same(before.inFlight)) return null;
  const { onDisk } = before;
  if (onDisk.incarnation !== next.incarnation) return null;
  // A record that was cut short may lack the last write of the state file. That one never has a lower promise.
  const back =
    next.promise.term < onDisk.promise.term ||
    next.promotionStarted < onDisk.promotionStarted ||
    (onDisk.hadData && !next.hadData) ||
    (next.promise.term === onDisk.promise.term && next.promise.attempt?.nonce !== onDisk.promise.attempt?.nonce);
  if (wasCut && !back) return null;
  return `it began with ${encodeBigintJson(next)}, having left ${encodeBigintJson(onDisk)}`;
}
