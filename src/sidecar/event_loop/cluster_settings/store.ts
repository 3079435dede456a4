/**
 * The replicated store of cluster-wide settings: design/requests.md#cluster-wide-settings
 *
 * It only reads the core's state and has its own I/O, so it cannot delay an election or a commit. Like the loop, it uses
 * callbacks, so that the simulator runs the same code.
 */

import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import type { SettingsPorts } from "./ports.js";
import { notLeader } from "./refusals.js";
import { Replica } from "./replica.js";
import { Writer } from "./writer.js";

export class SettingsStore {
  private readonly replica: Replica;
  private writer: Writer | null = null;
  private reported = "";
  private ended = false;

  constructor(
    private readonly ports: SettingsPorts,
    cached: SettingsVersion | null,
  ) {
    this.replica = new Replica(ports, cached, this.advance);
  }

  /** The newest decided version that this node has. */
  get decided(): SettingsVersion | null {
    return this.replica.decided;
  }

  /** Accepts the version that a restore has recovered for a cluster without data. The next leader stores it. */
  seed(entry: SettingsVersion): void {
    this.replica.receive(entry);
    this.advance();
  }

  change(request: ChangeSettingsRequest, done: (result: ChangeSettingsResult) => void): void {
    this.advance();
    if (this.writer === null) return done(notLeader(this.ports.state()));
    this.writer.request(request, done);
    this.advance();
  }

  /** Must be called after the core's steps, which also serve as this store's timer. */
  readonly advance = (): void => {
    if (this.ended) return;
    const { ports, replica } = this;
    const state = ports.state();
    const leading = state.volatile.leading?.stage === "established" ? state.volatile.leading : null;
    const term = Number(leading?.term ?? 0);
    if ((this.writer?.term ?? 0) !== term) {
      this.writer?.end(state);
      this.writer = leading === null ? null : new Writer(term, ports, replica, this.advance);
    }
    if (leading !== null) this.writer?.advance(state, leading);
    replica.advance(state);
    const problems = [...replica.problems(state), ...(this.writer?.problems() ?? [])];
    const { status } = replica;
    const text = JSON.stringify([status, problems]);
    if (text === this.reported) return;
    this.reported = text;
    ports.report(status, problems);
  };

  /** Starts no further operation. */
  end(): void {
    this.ended = true;
    this.writer?.end(this.ports.state());
    this.writer = null;
  }
}
