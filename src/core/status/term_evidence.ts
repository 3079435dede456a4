/** Why a term began and how long each step took, as its established leader knows it. No decision uses it. */

import { isEmptyPosition, type Term } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { ElectionPhases } from "../messages/informational.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";

export interface TermEvidence {
  readonly term: Term;
  readonly leader: NodeId;
  /** The node whose sidecar ran the election. */
  readonly coordinator: NodeId;
  /** Why the coordinator began the election. */
  readonly cause: string;
  /** Why the coordinator chose this leader; absent if it did not say. */
  readonly chosen?: string;
  /** The nodes that had promised the term when the leader was chosen. */
  readonly recruited: readonly NodeId[];
  /** The cluster was founded with this term. */
  readonly founding: boolean;
  /** It was founded with the data of a Postgres that ran before; absent: with none. */
  readonly adopted?: true;
  /** When the election began, in ms since 1970 by the coordinator's clock; null if the coordinator did not say. */
  readonly startedUnixMs: number | null;
  /** The coordinator's part, null like `startedUnixMs`. */
  readonly detectMs: number | null;
  readonly recruitMs: number | null;
  readonly promoteMs: number;
  readonly establishMs: number;
}

/**
 * Null unless this node is an established leader, and for up to two `detect` after that: the coordinator reports its
 * part only after it has learnt from this leader's status that the election is over.
 */
export function termEvidence(state: State): TermEvidence | null {
  const { config, volatile } = state;
  const { leading, phases } = volatile;
  if (leading?.stage !== "established" || leading.establishedMs === null || phases?.term !== leading.term) return null;
  const { term, request } = leading;
  const coordinator = request.attempt.node;
  const told =
    coordinator === config.self ? ownPart(state) : (lookUp(volatile.peers, coordinator)?.status?.facts.phases ?? null);
  const part = told?.term === term ? told : null;
  if (part === null && volatile.nowMs - leading.establishedMs < 2 * config.timings.detectMs) return null;
  return {
    term,
    leader: config.self,
    coordinator,
    cause: request.cause,
    ...(request.chosen === undefined ? {} : { chosen: request.chosen }),
    recruited: request.recruited,
    founding: request.founding,
    ...(request.founding && !isEmptyPosition(request.position) ? { adopted: true } : {}),
    startedUnixMs: part?.startedUnixMs ?? null,
    detectMs: part?.detectMs ?? null,
    recruitMs: part?.recruitMs ?? null,
    promoteMs: phases.promoteMs,
    establishMs: phases.establishMs,
  };
}

/** Of a leader that coordinated its own election. Until that election ends, `phases` holds the leader's part alone. */
function ownPart({ volatile }: State): ElectionPhases | null {
  return volatile.election.stage === "idle" ? volatile.phases : null;
}
