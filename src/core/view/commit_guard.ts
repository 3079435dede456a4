/** No cluster begins without the commit guard: design/replication.md#commit-guard */

import { lookUp } from "../lookup.js";
import { isGuardProblem } from "../messages/commit_guard.js";
import type { Blocked } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";

export function awaitsCommitGuard({ config, volatile }: State): boolean {
  return config.commitGuard === true && volatile.postgres.guardModule !== "usable";
}

/** The nodes of a new cluster that have no tested module. Those without a problem are still testing theirs. */
function awaitingNodes(state: State): { readonly id: NodeId; readonly problem: Problem | undefined }[] {
  const { config, volatile } = state;
  return config.initial.nodes.flatMap(({ id }) => {
    const status = lookUp(volatile.peers, id)?.status;
    const [isAwaiting, problems] =
      id === config.self
        ? [awaitsCommitGuard(state), volatile.postgres.problems]
        : [status?.facts.awaitsCommitGuard, status?.problems];
    return isAwaiting === true ? [{ id, problem: problems?.find(isGuardProblem) }] : [];
  });
}

/** Set if a node of a new cluster is known to have no usable module. */
export function blockedByMissingGuard(state: State): Blocked | null {
  const lacking = awaitingNodes(state).flatMap(({ id, problem }) => (problem === undefined ? [] : [{ id, problem }]));
  const [first] = lacking;
  if (first === undefined) return null;
  const ids = lacking.map(({ id }) => id).join(", ");
  return {
    code: "commit_guard_required",
    reason: `a new cluster needs the commit guard, which is unusable on ${ids}. ${first.id}: ${first.problem.text}`,
    missing: [],
    nextStep:
      `${first.id}: ${first.problem.next}${lacking.length > 1 ? ", and do likewise on the others" : ""}. To accept that a failover can lose a cancelled commit, set ` +
      "postgres.commit_guard: false instead, and run quorate reload --all",
  };
}

/** A bootstrap starts as soon as all nodes run, so it also waits for the tests that are in progress. */
export function blockedByGuardTests(state: State): Blocked | null {
  const ids = awaitingNodes(state).map(({ id }) => id);
  if (ids.length === 0) return null;
  return (
    blockedByMissingGuard(state) ?? {
      code: "commit_guard_required",
      reason: `bootstrap is waiting for ${ids.join(", ")} to test the commit guard`,
      missing: [],
      nextStep: "wait a few seconds",
    }
  );
}
