/** Chooses a source for a clone that spares the leader a base backup: docs/development/postgres.md#clones-without-a-base-backup */
import { errorMessage } from "../../platform/errors.js";
import type { BuildContext, BuiltClone } from "../clone/built_clone.js";
import { inspectLeader } from "../clone/leader_wal.js";
import { cloneFromLocalCopy } from "../clone/local_copy.js";
import type { LocalPostgresOptions } from "../local_options.js";

export class CloneSources {
  constructor(private readonly options: LocalPostgresOptions) {}

  /** Returns null if a base backup is needed. */
  async build(context: BuildContext): Promise<BuiltClone | null> {
    const { localCopies } = this.options;
    if (localCopies === undefined) return null;
    const state = await inspectLeader(context.leader);
    for (const copy of await localCopies(state.history)) {
      const built = await this.attempt("local", copy.name, context, () => cloneFromLocalCopy(copy, state, context));
      if (built !== null) return built;
    }
    return null;
  }

  /** Returns null after a failure, so that the next source is tried. */
  private async attempt(
    source: "local",
    name: string,
    { leader, onProgress }: BuildContext,
    build: () => Promise<BuiltClone>,
  ): Promise<BuiltClone | null> {
    const { logEvent } = this.options;
    logEvent?.({ level: "info", mark: "clone_source", text: `building the clone from ${name}`, data: { source } });
    onProgress({ origin: name, phase: "waiting", bytes: 0, totalBytes: null });
    try {
      return await build();
    } catch (error) {
      leader.signal.throwIfAborted();
      const reason = errorMessage(error);
      const text = `could not build the clone from ${name}, trying the next source: ${reason}`;
      logEvent?.({ level: "warn", mark: "clone_source_failed", text, data: { source, reason } });
      return null;
    }
  }
}
