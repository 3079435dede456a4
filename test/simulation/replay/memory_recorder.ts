import type { Event, Stamp } from "../../../src/core/messages/events.js";
import type { State } from "../../../src/core/state/state.js";
import type { Output } from "../../../src/core/step.js";
import type { Recorder } from "../../../src/sidecar/event_loop/record.js";
import { RecordEncoder } from "../../../src/sidecar/event_loop/record_encoder.js";
import { Script } from "../../traces/script.js";
import { ScriptedCluster } from "../../traces/scripted_cluster.js";

/** A recorder that keeps its lines in memory. */
class MemoryRecorder implements Recorder {
  private readonly encoder: RecordEncoder;
  text: string;

  constructor(initial: State, before: string) {
    this.encoder = new RecordEncoder(initial);
    this.text = `${before}${this.encoder.begin(false)}`;
  }

  stepped(event: Event, stamp: Stamp, output: Output, state: State): void {
    this.text += this.encoder.encode({ kind: "step", event, stamp, output, state });
  }

  dropped(event: Event, stamp: Stamp, reason: string): void {
    this.text += this.encoder.encode({ kind: "dropped", event, stamp, reason });
  }

  broke(event: Event, stamp: Stamp, reason: string): void {
    this.text += this.encoder.encode({ kind: "broke", event, stamp, reason });
  }

  persisted(): void {
    this.text += this.encoder.encode({ kind: "persisted" });
  }

  /** Appends the end line even if the node was killed, because no line is lost in memory. */
  ended(): string {
    return `${this.text}${this.encoder.encode({ kind: "end" })}`;
  }
}

/** Runs a script and returns each node's recording. */
export function recordScript(script: string): ReadonlyMap<string, string> {
  const records = new Map<string, MemoryRecorder>();
  const world = new ScriptedCluster();
  world.recorderOf = (initial) => {
    const id = initial.config.self;
    const record = new MemoryRecorder(initial, records.get(id)?.ended() ?? "");
    records.set(id, record);
    return record;
  };
  new Script(world).run(script);
  return new Map([...records].map(([id, record]) => [id, record.ended()]));
}
