import type { Effect } from "../core/messages/effects.js";
import type { Durable } from "../core/state/durable.js";

export type PostgresEffect = Extract<Effect, { kind: "postgres" }>;

/**
 * The operation of a step that begins while its state file is written: a standstill, or the preparation of a promotion. It
 * takes power from this node alone, and no node hears of it before the file is on disk.
 *
 * None begins early if the file says for the first time that the data may be touched: when a Postgres is adopted, and when a
 * founder replaces its data directory. A fence of the same step comes first.
 */
export function earlyOperation(persist: Durable, effects: readonly Effect[]): PostgresEffect | undefined {
  const operations = effects.filter((effect) => effect.kind === "postgres");
  const fences = operations.some(({ action }) => action.kind === "emergency_fence");
  if (fences || persist.adopting != null) return undefined;
  return operations.find(({ action }) => action.kind === "revoke" || (action.kind === "promote" && !action.founding));
}
