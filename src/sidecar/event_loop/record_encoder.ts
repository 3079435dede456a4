import { encodeBigintJson } from "../../core/bigint_json.js";
import type { Event, Stamp } from "../../core/messages/events.js";
import type { State } from "../../core/state/state.js";
import type { Output } from "../../core/step.js";
import { effectDigest, encodeLine, RECORD_FORMAT, type RecordedEvent, repetitionKey } from "./record.js";

/** An entry to record, as reported by the loop. */
export type RecordEntry =
  | {
      readonly kind: "step";
      readonly event: Event;
      readonly stamp: Stamp;
      readonly output: Output;
      readonly state: State;
    }
  | { readonly kind: "dropped" | "broke"; readonly event: Event; readonly stamp: Stamp; readonly reason: string }
  | { readonly kind: "persisted" }
  | { readonly kind: "end" };

/** Encodes entries as lines, in order, and replaces repeated events with references. */
export class RecordEncoder {
  private steps = 0;
  /** The state after the last encoded step. A new file starts with it. */
  private state: State;
  private readonly last = new Map<string, string>();

  constructor(initial: State) {
    this.state = initial;
  }

  begin(continued: boolean): string {
    this.steps = 0;
    this.last.clear();
    return encodeLine({ line: "begin", format: RECORD_FORMAT, continued, state: this.state });
  }

  encode(entry: RecordEntry): string {
    if (entry.kind === "end") return encodeLine({ line: "end" });
    if (entry.kind === "persisted") return encodeLine({ line: "persisted", n: this.steps });
    this.steps += 1;
    const { event, stamp } = entry;
    if (entry.kind !== "step")
      return encodeLine({
        line: entry.kind,
        n: this.steps,
        stamp,
        event: this.deduplicate(event),
        reason: entry.reason,
      });
    this.state = entry.state;
    const { persist, after } = entry.output;
    const effects = after.map(effectDigest);
    return encodeLine({ line: "step", n: this.steps, stamp, event: this.deduplicate(event), persist, effects });
  }

  private deduplicate(event: Event): RecordedEvent {
    const key = repetitionKey(event);
    const text = encodeBigintJson(event);
    if (this.last.get(key) === text) return { again: key };
    this.last.set(key, text);
    return event;
  }
}
