import type { State } from "../../core/state/state.js";
import { canElect } from "../../core/view/electability.js";
import { knownLeader } from "../../core/view/leaders.js";
import { unsupervisedLeader } from "../../core/view/unsupervised.js";

interface Unsupervised {
  readonly term: number;
  readonly leader: string;
  readonly established: boolean;
  readonly blocked: null;
  readonly unsupervised: { readonly node: string; readonly for_ms: number; readonly failover_in_ms: number | null };
}

/** Replaces the fields that would report a primary as lost whose WAL still arrives. */
export function unsupervisedJson(state: State): Partial<Unsupervised> {
  const found = unsupervisedLeader(state);
  const known = knownLeader(state);
  if (found === null || known?.leader !== found.leader) return {};
  const { nowMs } = state.volatile;
  return {
    term: Number(known.term),
    leader: found.leader,
    established: true,
    blocked: null,
    unsupervised: {
      node: found.leader,
      for_ms: Math.round(nowMs - found.sinceMs),
      failover_in_ms: canElect(state) ? Math.max(0, Math.round(found.replaceAtMs - nowMs)) : null,
    },
  };
}
