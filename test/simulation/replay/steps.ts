import { isDeepStrictEqual } from "node:util";
import { decodeBigintJson, encodeBigintJson } from "../../../src/core/bigint_json.js";
import type { Effect } from "../../../src/core/messages/effects.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { Durable } from "../../../src/core/state/durable.js";
import type { State } from "../../../src/core/state/state.js";
import { step } from "../../../src/core/step.js";
import { effectDigest } from "../../../src/sidecar/event_loop/record.js";
import type { Facts } from "./facts.js";
import type { RecordedStep, Session } from "./record.js";

export interface SessionResult {
  /** Number of steps that matched the recording. */
  readonly steps: number;
  /** The first difference. Later ones would be its consequences. */
  readonly problem: string | null;
  /** The last state known to be on disk. `inFlight` may have been persisted too. */
  readonly onDisk: Durable;
  readonly inFlight: Durable | null;
}

/** Replays one recorded run. The core must behave identically, and asserts its invariants again. */
export function replaySession(session: Session, facts: Facts): SessionResult {
  let state = session.initial;
  let onDisk = state.durable;
  let inFlight: Durable | null = null;
  const stop = (n: number, problem: string): SessionResult => ({
    steps: n - 1,
    problem: `step ${n}: ${problem}`,
    onDisk,
    inFlight,
  });
  for (const recorded of session.steps) {
    const { n, event, stamp } = recorded;
    if (inFlight !== null) return stop(n, "an event was handled before the previous step's state was persisted");
    if (recorded.dropped !== null)
      return stop(n, describeFailure(state, recorded, `the sidecar dropped ${describeEvent(event)}`, recorded.dropped));
    let result: ReturnType<typeof step>;
    try {
      result = step(state, event, stamp);
    } catch (error) {
      return stop(n, `${describeEvent(event)}: ${error instanceof Error ? error.message : String(error)}`);
    }
    const { persist, after } = result.output;
    const difference = describeDifference(recorded, persist, after);
    if (difference !== null) return stop(n, `${describeEvent(event)}: ${difference}`);
    facts.observe(state, result.state, event, after);
    state = result.state;
    if (persist === null) continue;
    if (recorded.persisted) onDisk = persist;
    else inFlight = persist;
  }
  const { broke } = session;
  const problem =
    broke === null
      ? null
      : describeFailure(state, broke, `the sidecar exited at ${describeEvent(broke.event)}`, broke.reason);
  return { steps: session.steps.length, problem, onDisk, inFlight };
}

function describeDifference(recorded: RecordedStep, persist: Durable | null, after: readonly Effect[]): string | null {
  const [was, is] = [encodeBigintJson(recorded.persist), encodeBigintJson(persist)];
  if (was !== is) return `it persisted ${was}, and now would persist ${is}`;
  const words = after.map(effectDigest);
  const at = words.findIndex((word, i) => word !== recorded.effects[i]);
  if (at >= 0) return `effect ${at + 1} was ${recorded.effects[at] ?? "none"}, and now is ${words[at]}`;
  const more = recorded.effects[words.length];
  return more === undefined ? null : `effect ${words.length + 1} was ${more}, and now is none`;
}

/** Describes a failed step, and whether the replay reproduces the failure. */
function describeFailure(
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

function describeEvent(event: Event): string {
  return event.kind === "postgres" ? `postgres ${event.report.kind}` : event.kind;
}

/** Drops undefined fields. Compare the result by value, because reading a state file reorders its keys. */
function normalize(durable: Durable): unknown {
  return decodeBigintJson(encodeBigintJson(durable));
}

/** Returns why this state file cannot follow from the previous run, or null if it can. */
export function checkContinuity(before: SessionResult, wasCut: boolean, next: Durable): string | null {
  const same = (durable: Durable | null) => durable !== null && isDeepStrictEqual(normalize(durable), normalize(next));
  if (same(before.onDisk) || same(before.inFlight)) return null;
  const { onDisk } = before;
  if (onDisk.incarnation !== next.incarnation) return null;
  // An operator has accepted the loss with a marker file.
  if (onDisk.lostWal !== undefined && same({ ...onDisk, nonVoter: false })) return null;
  // A truncated recording may be missing the last state file write, which never lowers the promise.
  const regressed =
    next.promise.term < onDisk.promise.term ||
    next.promotionStarted < onDisk.promotionStarted ||
    (onDisk.hadData && !next.hadData) ||
    (next.promise.term === onDisk.promise.term && next.promise.attempt?.nonce !== onDisk.promise.attempt?.nonce);
  if (wasCut && !regressed) return null;
  return `it began with ${encodeBigintJson(next)}, having left ${encodeBigintJson(onDisk)}`;
}
