import { lastCopyHint, reinitHint } from "../hints.js";
import type { State } from "../state/state.js";
import { hasActiveLeader } from "./leaders.js";

/** For a node that cannot join with its data. A clone is advised only while there is a leader to clone from. */
export function repairHint(state: State, ...reinitOptions: readonly string[]): string {
  const { self, initial, witness } = state.config;
  if (hasActiveLeader(state)) return reinitHint(self, initial.kubernetes, ...reinitOptions);
  return witness === true ? "keep this WAL, and bring the data nodes back online" : lastCopyHint(self);
}
