/**
 * The format of a record of a sidecar's run: JSON lines from which `npm run sim -- --replay` steps the core again.
 *
 *     begin       the state that the following steps start from; a sidecar that was restarted begins again in the same file
 *     step        one event with its stamp, the state file that it asked for, and one word for each effect
 *     persisted   the state file of the last step is on disk
 *     dropped     the step failed, and its message from outside counts as lost; the sidecar went on
 *     broke       the step failed; the sidecar fenced itself and ended
 *     end         the sidecar was stopped; without it the record was cut short, and may lack its last steps
 *
 * Passwords never reach the core, so a record holds none.
 */
import { createHash } from "node:crypto";
import { decodeBigintJson, encodeBigintJson } from "../core/bigint_json.js";
import type { Effect } from "../core/messages/effects.js";
import type { Event, Stamp } from "../core/messages/events.js";
import type { Durable } from "../core/state/durable.js";
import type { State } from "../core/state/state.js";
import type { Output } from "../core/step.js";

/** Raise it with each change of shape of the state or an event: only a program of the same format replays a record. */
export const RECORD_FORMAT = 8;

/** Sees every step of a loop. None of these may throw or wait. */
export interface Recorder {
  stepped(event: Event, stamp: Stamp, output: Output, state: State): void;
  dropped(event: Event, stamp: Stamp, reason: string): void;
  broke(event: Event, stamp: Stamp, reason: string): void;
  persisted(): void;
}

/** An event, or a reference to the last one with this key if it came again unchanged, as heartbeats do. */
export type RecordedEvent = Event | { readonly again: string };

export type RecordLine =
  | {
      readonly line: "begin";
      readonly format: number;
      /** Set when the steps before these are in the file that was filled before this one. */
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

const LINES: readonly string[] = [
  "begin",
  "step",
  "persisted",
  "dropped",
  "broke",
  "end",
] satisfies RecordLine["line"][];
const DIGEST_DIGITS = 12;

/** Events with the same key may repeat one another. */
export function repetitionKey(event: Event): string {
  const peer = "peer" in event ? `/${event.peer}` : "";
  const report = event.kind === "postgres" ? `/${event.report.kind}` : "";
  return `${event.kind}${peer}${report}`;
}

/** One word for an effect: what it is, for people, and a digest of all of it. */
export function effectWord(effect: Effect): string {
  const digest = createHash("sha256").update(encodeBigintJson(effect)).digest("hex").slice(0, DIGEST_DIGITS);
  const what = effect.kind === "note" ? effect.mark : effect.kind === "postgres" ? effect.action.kind : "";
  return `${effect.kind}${what === "" ? "" : `:${what}`}#${digest}`;
}

export function encodeLine(line: RecordLine): string {
  return `${encodeBigintJson(line)}\n`;
}

/** @throws SyntaxError for text that `encodeLine` cannot have written. */
export function decodeLine(text: string): RecordLine {
  const value = decodeBigintJson(text);
  if (typeof value !== "object" || value === null || !("line" in value) || !LINES.includes(String(value.line)))
    throw new SyntaxError("no line of a record");
  return value as RecordLine;
}
