import type { OpId, PostgresAction } from "../../../src/core/messages/postgres.js";
import type { Report } from "./operation_queue.js";
import type { Postgres } from "./postgres.js";
import type { Tip } from "./wal.js";
import { positionOf } from "./wal.js";

const CLONE_US = [50_000, 1_500_000] as const;

export interface Clone {
  readonly op: OpId;
  readonly boot: number;
  readonly term: bigint;
  ready: { readonly tip: Tip; readonly system: string } | null;
}

/**
 * A clone into a directory next to the data directory (design/clones.md#clones). A fault at either end
 * interrupts it.
 */
export class CloneJob {
  current: Clone | null = null;

  constructor(private readonly postgres: Postgres) {}

  /** Takes a base backup, which contains everything that the source has flushed when it ends. */
  start(op: OpId, action: Extract<PostgresAction, { kind: "clone" }>, boot: number): void {
    const { postgres } = this;
    const { machine } = postgres;
    const { world } = machine;
    const clone: Clone = { op, boot, term: action.term, ready: null };
    this.current = clone;
    const leader = world.machineById(action.source ?? action.leader);
    const mayBeStandby = action.source !== undefined || world.config.cascades > 0;
    const done = (report: Report) => {
      if (this.current === clone) postgres.report(report, boot);
    };
    const failed = (reason: string, sourceIsCorrupt = false) => {
      world.mark("clone_interrupted");
      done({ kind: "failed", op, reason, data: postgres.hasData ? "present" : "absent", sourceIsCorrupt });
    };
    if (leader === undefined) return failed("no address is known");
    if (leader.witness && action.fromWitness !== true) return failed("a witness has no data to clone");
    const reachable = () =>
      machine.resolves && leader.postgres.running && world.network.bothWays(machine.index, leader.index, "wal");
    const { epoch } = leader.postgres;
    const us = machine.slow(machine.rng.between(CLONE_US[0], CLONE_US[1]) / (world.isAccelerated ? 10 : 1));
    const poll = (leftUs: number) => {
      world.after(Math.min(leftUs, 200_000), () => {
        if (this.current !== clone || machine.boot !== boot) return;
        const from = leader.postgres;
        // A standby also serves base backups, up to its replay position.
        const served =
          action.fromWitness === true
            ? restoredUpTo(from, action.term)
            : from.primary !== null
              ? from.flushed
              : mayBeStandby && from.hotStandby.acceptsSql
                ? from.replayed
                : null;
        if (!reachable() || from.epoch !== epoch || served === null) return failed("the leader is gone");
        if (leftUs > 200_000) return poll(leftUs - 200_000);
        if (!world.network.faultsDisabled && machine.rng.chance(world.config.operationFails))
          return failed("no space left, or corrupt pages", op % 2 === 0);
        clone.ready = { tip: served, system: from.system ?? "" };
        if (action.fromWitness === true) world.mark("restored_up_to_a_witness");
        const position = positionOf(served);
        done({ kind: "cloned", op, position, systemIdentifier: clone.ready.system });
      });
    };
    poll(us);
  }
}

/** A backup, the archive and the witness together have all of the witness's WAL. */
function restoredUpTo({ flushed }: Postgres, timeline: bigint): Tip | null {
  return positionOf(flushed).timeline === timeline ? flushed : null;
}
