import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Position } from "../../../src/core/wal/position.js";

/** An incarnation. To the model, a wiped node that returns is another node. */
export type ModelNode = string;

/** A value of the simulator, with its type in the model. */
export type Argument =
  | { readonly node: ModelNode }
  | { readonly nodes: readonly ModelNode[] }
  | { readonly term: bigint }
  | { readonly attempt: string }
  | { readonly position: Position }
  | { readonly index: Position }
  | { readonly ruleset: Ruleset }
  | { readonly rulesets: readonly Ruleset[] }
  | { readonly flag: boolean };

/** A call of a procedure in spec/quorate.m or spec/trace. */
export type Step = readonly [procedure: string, ...Argument[]];

/** The sizes of the model's arrays for recorded runs. */
export const TRACE_BOUNDS = { NODES: 10, RULESETS: 30, TERMS: 250, ATTEMPTS: 9_999, RECORDS: 9_999 } as const;

/** An event that the model has no action for. A run is judged up to the first one. */
export type Unmodeled = "forced_removal" | "restore" | "lost_wal_or_snapshot";
