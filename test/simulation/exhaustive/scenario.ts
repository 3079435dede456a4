import type { Policy } from "../../../src/core/ruleset/policy.js";
import type { InitialRuleset, Ruleset, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { initialDurable } from "../../../src/core/state/durable.js";
import { initialState } from "../../../src/core/state/state.js";
import { timingsFrom } from "../../../src/core/timings.js";
import { STOPPED, SYSTEM } from "./node_state.js";
import { NodeStep } from "./node_step.js";
import type { Nodes } from "./nodes.js";
import type { SearchState } from "./search_state.js";
import type { Wal } from "./wal_tree.js";

/** One bounded search: the nodes, their initial WAL, and the limits on events. */
export interface Scenario {
  readonly name: string;
  readonly description: string;
  readonly ids: readonly string[];
  readonly initial: InitialRuleset;
  readonly termMax: bigint;
  readonly writes: number;
  readonly crashes: number;
  readonly attempts: number;
  /** Each node's WAL records. */
  readonly logs: readonly (readonly RulesetRecord[])[];
}

export function record(
  number: readonly [number, number],
  state: RulesetRecord["state"],
  ruleset: Ruleset | null,
): RulesetRecord {
  return { number: { term: BigInt(number[0]), subterm: number[1] }, state, ruleset, writtenBy: "n1" };
}

/** In `members`, `n2!` denotes a member that is not eligible to lead. */
export function ruleset(members: string, policy: Policy): Ruleset {
  const cohort = members.split(" ").map((word) => {
    const id = word.slice(0, 2);
    return { id, incarnation: `${id}-a`, labels: {}, eligible: !word.endsWith("!") };
  });
  return { policy, members: cohort };
}

/** The initial world: all nodes have just started, and there is no leader. */
export function start(nodes: Nodes, scenario: Scenario): SearchState {
  const locals = scenario.ids.map((id, i) => {
    const records = scenario.logs[i] ?? [];
    const durable = initialDurable("shop", id, `${id}-a`);
    const promised = { term: 2n, attempt: { node: "n9", nonce: "before" } };
    const config = {
      self: id,
      sidecarStart: `${id}.1`,
      initial: scenario.initial,
      timings: timingsFrom(3000),
      host: id,
      postgresPort: 5432,
      postgresVersion: null,
      dataDir: "data",
      sidecarPid: 1,
      unixOffsetMs: 0,
      admitObservers: false,
      observers: [],
    };
    let log: Wal | null = null;
    for (const entry of records) log = nodes.tree.append(log, entry.number.term, { kind: "ruleset", record: entry });
    const persisted = { ...durable, promise: promised, hadData: true, systemIdentifier: SYSTEM };
    const state = initialState(config, persisted, { present: true, previousDataKept: false }, 0);
    const table = { ...STOPPED, log };
    const ctx = new NodeStep({ state, postgres: table, op: null, clone: null }, nodes.tree);
    ctx.deliver({ kind: "tick" });
    return nodes.intern(ctx).id;
  });
  return {
    locals,
    messages: [],
    facts: [],
    writes: scenario.writes,
    crashes: scenario.crashes,
    attempts: scenario.attempts,
  };
}
