import type { RejoinOptions } from "../../../src/core/messages/postgres_facts.js";
import { historyOfTimeline } from "../../../src/core/wal/history.js";
import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import type { Tip } from "./wal.js";
import { commonAncestor, historyOf, holds, positionOf, recordsBetween } from "./wal.js";

/**
 * Base duration of a rewind: comparing source and target, and the minimum copy
 * (design/clones.md#pg_rewind).
 */
const BASE_US = [50_000, 1_500_000] as const;
const RECORD_US = 4_000;
const POLL_US = 50_000;

/**
 * A model of `pg_rewind`, which compares checkpoints (design/postgres.md#trap-8):
 * - If the source has no checkpoint on its own timeline, it reports that no rewind is required and changes nothing.
 * - The data directory is unusable during the rewind, and after a crash until a clone replaces it.
 */
export class RewindJob {
  /** Whether the on-disk marker of an incomplete rewind exists. */
  isIncomplete = false;
  /** The WAL that the last rewind overwrote. */
  overwritten: Tip | null = null;
  /** The timeline of the newest checkpoint in the WAL. */
  checkpointTimeline = 0n;
  private readonly rng: Rng;
  private readonly installed: boolean;

  constructor(private readonly postgres: Postgres) {
    const { world, index } = postgres.machine;
    this.rng = world.rng(`rewind ${index}`);
    this.installed = this.rng.below(8) !== 0;
  }

  private get world() {
    return this.postgres.machine.world;
  }

  rejoinOptions(): RejoinOptions {
    const { dataBytes } = this.world.config;
    const { flushed, machine } = this.postgres;
    const history = flushed === null ? undefined : historyOfTimeline(historyOf(flushed), positionOf(flushed).timeline);
    if (dataBytes === 0 || machine.witness) return { bytes: null, noRewind: null, history };
    return { bytes: dataBytes, noRewind: this.installed ? null : "there is no pg_rewind", history };
  }

  /** Reports the checkpoint. This costs an extra message, so only runs with rewinds do it. */
  checkpointed(done: () => void): void {
    const { postgres, world } = this;
    if (world.config.dataBytes === 0) return;
    postgres.later(this.rng.between(10_000, 600_000), () => {
      if (postgres.primary === null) return;
      this.checkpointTimeline = postgres.primary;
      done();
    });
  }

  /** Received WAL includes the source's checkpoint. */
  received(from: Postgres): void {
    const { checkpointTimeline } = from.rewind;
    if (checkpointTimeline > this.checkpointTimeline) this.checkpointTimeline = checkpointTimeline;
  }

  /**
   * Rewinds a stopped server. `step` continues only while the sidecar is alive. `end` receives the error, or null on
   * success.
   */
  run(source: Postgres, step: (us: number, run: () => void) => void, end: (fault: string | null) => void): void {
    const { postgres, world, rng } = this;
    const before = postgres.flushed;
    const { epoch, flushed: sourceTip } = source;
    const index = postgres.machine.index;
    const reachable = () =>
      source.running && source.epoch === epoch && world.network.bothWays(index, source.machine.index, "wal");
    if (before === null || sourceTip === null || !reachable()) return end("its source cannot be reached");
    if (source.rewind.checkpointTimeline < sourceTip.branch.timeline && !holds(sourceTip, before)) {
      world.mark("rewind_not_required");
      return step(BASE_US[0], () => end(null));
    }
    this.isIncomplete = true;
    const fork = commonAncestor(before, sourceTip);
    const records = fork === null ? 0 : recordsBetween(fork, before) + recordsBetween(fork, sourceTip);
    const hasDatabase = world.machines.filter((m) => !m.witness).length > 2;
    if (!hasDatabase && postgres.machine.disk?.rewindsFrom !== undefined)
      world.violate("core", `${postgres.machine.id} rewinds although its leader has the only other database`);
    world.restores.discarding(postgres.machine, sourceTip);
    // From here on, the old data is being overwritten.
    this.overwritten = before;
    postgres.flushed = null;
    const poll = (leftUs: number) => {
      step(Math.min(leftUs, POLL_US), () => {
        if (!reachable()) return end("its source is gone");
        if (!world.network.faultsDisabled && rng.chance(world.config.operationFails)) return end("no space left");
        if (leftUs > POLL_US) return poll(leftUs - POLL_US);
        this.become(source.flushed, source);
        world.mark("rewound");
        end(null);
      });
    };
    poll(rng.between(BASE_US[0], BASE_US[1]) + records * RECORD_US);
  }

  private become(tip: Tip | null, source: Postgres): void {
    const { postgres } = this;
    postgres.flushed = tip;
    postgres.pending = tip;
    postgres.replayed = tip;
    this.checkpointTimeline = source.rewind.checkpointTimeline;
    this.isIncomplete = false;
  }

  /** Called when a clone, initdb or snapshot replaces the data directory. Each includes its own checkpoint. */
  replaced(by: Tip | null): void {
    this.postgres.tail.clear();
    this.isIncomplete = false;
    this.checkpointTimeline = positionOf(by).timeline;
  }
}
