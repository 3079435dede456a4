/** What `quorate status` reports for a node with damaged WAL: the error, and what happens or has to be done next. */

import type { WalDamage } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";

export function whyWalDamaged({ config: { self }, volatile: { postgres } }: State, damage: WalDamage): string {
  const { clone, clonesFailed, fault } = postgres;
  const what = `damaged WAL: ${damage.detail}`;
  if (clone !== null) return `${what}; re-cloning from ${clone.source}, the old data directory is kept`;
  const failed = fault === null ? what : `${what}; ${fault}`;
  if (damage.obstacle !== null) return `${failed}; ${damage.obstacle}`;
  if (clonesFailed.length > 0)
    return `${failed}; next: fix the cause of the failed clone. If there is no disk space for a second copy, \`sudo quorate reinit ${self}\` on its host removes the damaged data first`;
  return `${failed}; next: keep the data, and bring the other nodes back: ${self} re-clones automatically once a leader has a quorum without it. If the policy has no such quorum, stop its sidecar and run \`quorate give-up ${self}\``;
}
