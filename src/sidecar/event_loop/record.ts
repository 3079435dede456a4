/**
 * The format of a sidecar recording: JSON lines that `npm run sim -- --replay` feeds to the core.
 *
 *     begin       the initial state for the following steps; a restarted sidecar appends another `begin`
 *     step        one event with its stamp, the state file to write, and a digest of each effect
 *     persisted   the state file of the last step is durable
 *     dropped     the step failed and its external message was treated as lost; the sidecar continued
 *     broke       the step failed; the sidecar fenced PostgreSQL and exited
 *     end         the sidecar was stopped; without this line the last steps may be missing
 *
 * Passwords never reach the core, so a recording contains none.
 */
import { createHash } from "node:crypto";
import { decodeBigintJson, encodeBigintJson } from "../../core/bigint_json.js";
import type { Effect } from "../../core/messages/effects.js";
import type { Event, Stamp } from "../../core/messages/events.js";
import type { Durable } from "../../core/state/durable.js";
import type { State } from "../../core/state/state.js";
import type { Output } from "../../core/step.js";

/** Increment when the structure of the state or of an event changes. Replay requires the same format. */
export const RECORD_FORMAT = 11;

/** Observes every step of a loop. Its methods must not throw or block. */
export interface Recorder {
  stepped(event: Event, stamp: Stamp, output: Output, state: State): void;
  dropped(event: Event, stamp: Stamp, reason: string): void;
  broke(event: Event, stamp: Stamp, reason: string): void;
  persisted(): void;
}

/** An event, or a reference to the previous event with this key if it is identical, as heartbeats often are. */
export type RecordedEvent = Event | { readonly again: string };

export type RecordLine =
  | {
      readonly line: "begin";
      readonly format: number;
      /** True if the preceding steps are in the rotated file. */
      readonly continued: boolean;
      readonly state: State;
    }
  | {
      readonly line: "step";
      /** Counts from 1 after each `begin`. */
      readonly n: number;
      readonly stamp: Stamp;
      readonly event: RecordedEvent;
      readonly persist: Durable | null;
      readonly effects: readonly string[];
    }
  | { readonly line: "persisted"; readonly n: number }
  | {
      readonly line: "dropped" | "broke";
      readonly n: number;
      readonly stamp: Stamp;
      readonly event: RecordedEvent;
      readonly reason: string;
    }
  | { readonly line: "end" };

const LINE_KINDS: readonly string[] = [
  "begin",
  "step",
  "persisted",
  "dropped",
  "broke",
  "end",
] satisfies RecordLine["line"][];
const DIGEST_DIGITS = 12;

/** An event is compared for repetition with the previous event that has the same key. */
export function repetitionKey(event: Event): string {
  const peer = "peer" in event ? `/${event.peer}` : "";
  const report = event.kind === "postgres" ? `/${event.report.kind}` : "";
  return `${event.kind}${peer}${report}`;
}

/** Summarizes an effect as a readable label followed by a hash of the whole effect. */
export function effectDigest(effect: Effect): string {
  const digest = createHash("sha256").update(encodeBigintJson(effect)).digest("hex").slice(0, DIGEST_DIGITS);
  const label = effect.kind === "note" ? effect.mark : effect.kind === "postgres" ? effect.action.kind : "";
  return `${effect.kind}${label === "" ? "" : `:${label}`}#${digest}`;
}

export function encodeLine(line: RecordLine): string {
  return `${encodeBigintJson(line)}\n`;
}

/** @throws SyntaxError for text that `encodeLine` cannot have produced. */
export function decodeLine(text: string): RecordLine {
  const value = decodeBigintJson(text);
  if (typeof value !== "object" || value === null || !("line" in value) || !LINE_KINDS.includes(String(value.line)))
    throw new SyntaxError("invalid line in recording");
  return value as RecordLine;
}
