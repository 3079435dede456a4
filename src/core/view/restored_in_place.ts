/** What a node reports if someone has restored a backup into its data directory, or has promoted it. */

import type { Problem } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { hasActiveLeader } from "./leaders.js";
import { repairHint } from "./repair_hint.js";
import { isBootstrapDisabled } from "./self.js";

export function restoredInPlaceProblems(state: State): readonly Problem[] {
  const { data, walDamage, unmanaged, clone, clonesFailed, fault } = state.volatile.postgres;
  if (unmanaged?.objections.some(({ code }) => code === "backup") === true && isBootstrapDisabled(state))
    return [
      {
        code: "restored_without_state",
        text: "the data directory contains a restored backup, but the state file has no record of this data",
        next: repairHint(state),
      },
    ];
  const isPromoted = walDamage?.promoted !== undefined;
  if (data !== "wal_damaged" || walDamage === null || !(isPromoted || walDamage.restored === true)) return [];
  const text = `${walDamage.detail}, so ${isPromoted ? "it was stopped and needs a clone" : "this node may lack WAL that it acknowledged"}`;
  const code = isPromoted ? "promoted_outside" : "restored_in_place";
  if (clone !== null) return [{ code, text, next: "wait: the node votes again after catching up with the leader" }];
  if (!hasActiveLeader(state)) return [{ code, text, next: repairHint(state) }];
  if (walDamage.blocker !== null) return [{ code, text, next: walDamage.blocker }];
  if (clonesFailed.length > 0) return [{ code, text: `${text}; ${fault}`, next: "fix the cause of the failed clone" }];
  const next = isPromoted
    ? "wait: this node is cloned from the leader. To change the leader, use `quorate switchover`"
    : "wait: this node catches up once the leader has a quorum without it. To return the whole " +
      "cluster to a backup, use `quorate restore`";
  return [{ code, text, next }];
}
