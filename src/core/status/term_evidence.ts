/** Why a term began and how long each election phase took, as recorded by its established leader. For display only. */

import { lookUp } from "../lookup.js";
import type { ElectionPhases } from "../messages/informational.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { isEmptyPosition, type Term } from "../wal/position.js";

export interface TermEvidence {
  readonly term: Term;
  readonly leader: NodeId;
  /** The node whose sidecar ran the election. */
  readonly coordinator: NodeId;
  /** Why the coordinator started the election. */
  readonly cause: string;
  /** Why the coordinator chose this leader; absent if not reported. */
  readonly chosen?: string;
  /** The nodes that had promised the term when the leader was chosen. */
  readonly recruited: readonly NodeId[];
  /** This term bootstrapped the cluster. */
  readonly bootstrapping: boolean;
  /** The cluster was bootstrapped from existing data. */
  readonly adopted?: true;
  /** The start of the election, as Unix time in ms on the coordinator's clock; null if not reported. */
  readonly startedUnixMs: number | null;
  /** The coordinator's phases; null if not reported. */
  readonly detectMs: number | null;
  readonly recruitMs: number | null;
  readonly promoteMs: number;
  readonly establishMs: number;
}

/**
 * Null unless this node is an established leader. May remain null for up to 2 × `detect` after that, because the
 * coordinator reports its phases only after this leader's status shows that the election is over.
 */
export function termEvidence(state: State): TermEvidence | null {
  const { config, volatile } = state;
  const { leading, phases } = volatile;
  if (leading?.stage !== "established" || leading.establishedMs === null || phases?.term !== leading.term) return null;
  const { term, request } = leading;
  const coordinator = request.attempt.node;
  const reported =
    coordinator === config.self
      ? localCoordinatorPhases(state)
      : (lookUp(volatile.peers, coordinator)?.status?.facts.phases ?? null);
  const coordinatorPhases = reported?.term === term ? reported : null;
  if (coordinatorPhases === null && volatile.nowMs - leading.establishedMs < 2 * config.timings.detectMs) return null;
  return {
    term,
    leader: config.self,
    coordinator,
    cause: request.cause,
    ...(request.chosen === undefined ? {} : { chosen: request.chosen }),
    recruited: request.recruited,
    bootstrapping: request.bootstrapping,
    ...(request.bootstrapping && !isEmptyPosition(request.position) ? { adopted: true } : {}),
    startedUnixMs: coordinatorPhases?.startedUnixMs ?? null,
    detectMs: coordinatorPhases?.detectMs ?? null,
    recruitMs: coordinatorPhases?.recruitMs ?? null,
    promoteMs: phases.promoteMs,
    establishMs: phases.establishMs,
  };
}

/**
 * The coordinator's phases, if the leader coordinated its own election. Until that election ends, `phases` contains
 * only the leader's phases.
 */
function localCoordinatorPhases({ volatile }: State): ElectionPhases | null {
  return volatile.election.stage === "idle" ? volatile.phases : null;
}
