/**
 * The state machine that keeps source and target from both accepting writes. Each cluster stores its own state in one
 * row. A step is one conditional update of that row, so only one of two concurrent commands succeeds. The names of the
 * states are stored. docs/operations/online-migration.md#how-the-cutover-works
 */

export type AccessState = "open" | "shut" | "follows" | "ended";

export interface Access {
  readonly state: AccessState;
  /** The number of cutovers and rollbacks that this cluster has recorded. */
  readonly turn: number;
  /** The command that blocks writes, in state `shut`. */
  readonly attempt: string | null;
}

interface Step {
  readonly before: AccessState;
  readonly after: AccessState;
  /** Whether the step changes the cluster's role. */
  readonly turns: 0 | 1;
}

/**
 * - `block`: writes are blocked while the other cluster receives the last rows.
 * - `unblock`: they did not arrive in time, and the block is lifted.
 * - `leave`: the decision. The other cluster has all rows and may accept writes.
 * - `enter`: the other cluster has left, and this one accepts writes.
 * - `end`: this cluster serves and ends the migration. No cutover can proceed.
 */
export const STEPS = {
  block: { before: "open", after: "shut", turns: 0 },
  unblock: { before: "shut", after: "open", turns: 0 },
  leave: { before: "shut", after: "follows", turns: 1 },
  enter: { before: "follows", after: "open", turns: 1 },
  end: { before: "open", after: "ended", turns: 0 },
} as const satisfies Readonly<Record<string, Step>>;

export type StepName = keyof typeof STEPS;

/** The state that a command expects. A step does nothing if the state has changed since. */
export interface Attempt {
  readonly turn: number;
  /** `unblock` and `leave` need the attempt that blocked writes: rows may have been written since an earlier one. */
  readonly attempt: string;
}

/** Updates one row or none. `turn` and `attempt` are SQL expressions. */
export function stepSql(name: StepName, turn: string, attempt: string): string {
  const { before, after, turns } = STEPS[name];
  return `
    update quorate_move.door
       set state = '${after}', turn = turn + ${turns}, since = pg_catalog.clock_timestamp(),
           attempt = ${after === "shut" ? attempt : "null"}
     where state = '${before}' and turn = ${turn}${before === "shut" ? ` and attempt = ${attempt}` : ""}`;
}

/**
 * The turn at which the other cluster may enter once this one has left. That cluster's own turn proves nothing: two
 * cutovers may have happened between reading one state and reading the other.
 */
export function turnToEnter(left: Access): number {
  return left.turn - 1;
}
