/**
 * The doors of the two sides of a move, of which never two are open. Each side has one row that says how its own door stands. A
 * step is one conditional update of that row, so of two programs that take the same step at once only one succeeds.
 * docs/upgrade-postgres.md#what-decides
 */

export type AccessState = "open" | "shut" | "follows" | "ended";

export interface Access {
  readonly state: AccessState;
  /** How often the two sides have changed their parts, as far as this side knows. */
  readonly turn: number;
  /** Who shut it, while it is shut. */
  readonly attempt: string | null;
}

interface Step {
  readonly before: AccessState;
  readonly after: AccessState;
  /** Whether the side has changed its part by it. */
  readonly turns: 0 | 1;
}

/**
 * - *Shut:* no client writes any more, and the other side gets the last rows.
 * - *Take back:* the other side did not get them in time.
 * - *Leave:* the decision. The other side has everything, and may open.
 * - *Enter:* the other side has left. This one opens.
 * - *End:* this side serves, and forgets the move. No command that changes the sides can go on.
 */
export const STEPS = {
  shut: { before: "open", after: "shut", turns: 0 },
  takeBack: { before: "shut", after: "open", turns: 0 },
  leave: { before: "shut", after: "follows", turns: 1 },
  enter: { before: "follows", after: "open", turns: 1 },
  end: { before: "open", after: "ended", turns: 0 },
} as const satisfies Readonly<Record<string, Step>>;

export type StepName = keyof typeof STEPS;

/** What the one who takes a step knows: a door that has moved on since is not touched. */
export interface Attempt {
  readonly turn: number;
  /** Taking back and leaving need the attempt that shut the door: rows may have been written since an earlier one. */
  readonly attempt: string;
}

/** Null: the step does not fit any more. `stepSql` does the same in Postgres. */
export function take(door: Access, name: StepName, { turn, attempt }: Attempt): Access | null {
  const { before, after, turns } = STEPS[name];
  if (door.state !== before || door.turn !== turn || (before === "shut" && door.attempt !== attempt)) return null;
  return { state: after, turn: turn + turns, attempt: after === "shut" ? attempt : null };
}

/** It updates one row, or none. The turn and the attempt are SQL. */
export function stepSql(name: StepName, turn: string, attempt: string): string {
  const { before, after, turns } = STEPS[name];
  return `
    update quorate_move.door
       set state = '${after}', turn = turn + ${turns}, since = pg_catalog.clock_timestamp(),
           attempt = ${after === "shut" ? attempt : "null"}
     where state = '${before}' and turn = ${turn}${before === "shut" ? ` and attempt = ${attempt}` : ""}`;
}

/**
 * The turn at which the other side may enter, once this door follows. What that side itself says is no proof: the sides may have
 * changed twice between a look at the one and a look at the other.
 */
export function turnToEnter(left: Access): number {
  return left.turn - 1;
}
