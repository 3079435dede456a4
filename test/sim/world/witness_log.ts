import { recordsInForce } from "../../../src/core/ruleset/in_force.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { lowestCopy } from "../../../src/core/view/lowest_copy.js";
import type { Postgres } from "./postgres.js";
import { Rng } from "./prng.js";
import { lsnOf } from "./wal.js";

/** In so many of a million looks the disk of a witness has no room for what a node lacks that is away. */
const NO_ROOM_PPM = 20_000;

/**
 * A witness keeps the end of the log alone: what the data node lacks that is furthest behind. It has no table of rulesets, and knows
 * those that a leader has told by the log (docs/development/postgres.md#rulesets-on-witnesses).
 */
export class WitnessLog {
  private from = 0;
  /** How many records the log had when this node began it: it was told what was in force then. */
  private begunWith = 0;
  private readonly rng: Rng;

  constructor(private readonly postgres: Postgres) {
    const { machine } = postgres;
    this.rng = new Rng(machine.world.config.seed, `log of ${machine.id}`);
  }

  /** Where it begins now; null: this is no witness. */
  shortened(): number | null {
    const { machine, flushed } = this.postgres;
    if (!machine.witness || flushed === null) return null;
    const end = lsnOf(flushed);
    const lowest = machine.loop === null ? null : lowestCopy(machine.loop.state);
    const isShort = !machine.world.network.calm && this.rng.chance(NO_ROOM_PPM);
    if (isShort) machine.world.mark("witness_log_shortened");
    if (isShort || lowest !== null) this.from = Math.max(this.from, Math.min(end, isShort ? end : Number(lowest)));
    return this.from;
  }

  /** This log was begun anew. */
  begun(rulesets: readonly RulesetRecord[]): void {
    this.begunWith = rulesets.length;
  }

  /** What the node knows of the rules whose log has these records. */
  known(rulesets: readonly RulesetRecord[]): readonly RulesetRecord[] {
    return this.postgres.machine.witness ? told(rulesets, this.begunWith) : rulesets;
  }

  /** Whether a node with this log finds here what it lacks. */
  covers(lsn: number): boolean {
    return !this.postgres.machine.witness || lsn >= this.from;
  }
}

/** The same list gives the very same result, as a node that reads its table gets it. */
const toldBefore = new WeakMap<readonly RulesetRecord[], Map<number, readonly RulesetRecord[]>>();

function told(records: readonly RulesetRecord[], begunWith: number): readonly RulesetRecord[] {
  const before = toldBefore.get(records) ?? new Map<number, readonly RulesetRecord[]>();
  toldBefore.set(records, before);
  const known = before.get(begunWith) ?? lastTold(records, begunWith);
  before.set(begunWith, known);
  return known;
}

/** A leader tells the records in force with each one that it writes, if they name a witness. */
function lastTold(records: readonly RulesetRecord[], begunWith: number): readonly RulesetRecord[] {
  for (let written = records.length; written > begunWith; written--) {
    const message = [...recordsInForce(records.slice(0, written - 1)), ...records.slice(written - 1, written)];
    if (message.some(({ ruleset }) => ruleset?.cohort.some(({ witness }) => witness === true) === true)) return message;
  }
  return recordsInForce(records.slice(0, begunWith));
}

/** As a report says it. */
export function walFromOf(postgres: Postgres): { readonly walFrom?: bigint } {
  const from = postgres.witnessLog.shortened();
  return from === null ? {} : { walFrom: BigInt(from) };
}
