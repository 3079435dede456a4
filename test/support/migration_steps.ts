import { type Access, type Attempt, STEPS, type StepName } from "../../src/features/migration/decide.js";

/** A model of `stepSql`. Null if the precondition fails. */
export function applyStep(access: Access, name: StepName, { turn, attempt }: Attempt): Access | null {
  const { before, after, turns } = STEPS[name];
  if (access.state !== before || access.turn !== turn || (before === "shut" && access.attempt !== attempt)) return null;
  return { state: after, turn: turn + turns, attempt: after === "shut" ? attempt : null };
}
