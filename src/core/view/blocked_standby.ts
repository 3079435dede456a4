/** What a node reports while hot standby cannot begin (docs/development/protocol.md#blocked-hot-standby). */

import type { Problem } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { hasActiveLeader } from "./leaders.js";
import { mayStream } from "./restore.js";

export function blockedStandbyProblems(state: State): readonly Problem[] {
  const { postgres, following } = state.volatile;
  const { walDamage, clone, clonesFailed, fault } = postgres;
  if (walDamage?.blockedAt === undefined) return [];
  const problem = (next: string) => [{ code: "hot_standby_blocked", text: walDamage.detail, next }];
  if (following?.ready == null || !hasActiveLeader(state))
    return problem(
      "keep the data, and bring all nodes online. If no leader is elected, follow the steps in " +
        "docs/operations/troubleshooting.md#blocked-hot-standby",
    );
  if (mayStream(state, walDamage.blockedAt, following.ready.history))
    return problem("wait for that transaction to end on the leader, or terminate its session");
  if (clone === null && clonesFailed.length > 0) return problem(`fix the cause of the failed clone: ${fault}`);
  return problem(
    walDamage.blocker ?? "wait: this node has diverged, and clones once the leader has a quorum without it",
  );
}
