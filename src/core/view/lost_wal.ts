/** What a node reports if it or its leader lacks WAL that was flushed (design/rejoining.md#lost-wal). */

import type { Problem } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { formatPosition, type Position } from "../wal/position.js";

/** A file in the state directory, with which an operator lets a node vote with the WAL that it can still read. */
export const ACCEPT_LOST_WAL = "accept-lost-wal";

export function lostWalProblem(flushed: Position): Problem {
  return {
    code: "wal_lost",
    text:
      `WAL that this node had flushed up to ${formatPosition(flushed)} is damaged or missing; the node does not vote ` +
      "until it has received that WAL again",
    next:
      "check this node's storage. If there is no leader, bring the other nodes back online; if they are lost, see " +
      "docs/operations/disaster-recovery.md",
  };
}

export function discardedCommitsProblem(committed: Position): Problem {
  return {
    code: "commits_discarded",
    text: `the leader lacks acknowledged commits up to ${formatPosition(committed)}; this node keeps its copy of them`,
    next: "see docs/operations/troubleshooting.md#discarded-commits",
  };
}

export function lostWalProblems({ durable: { lostWal, nonVoter, discardedCommits } }: State): readonly Problem[] {
  const problems: Problem[] = [];
  if (lostWal !== undefined && nonVoter) problems.push(lostWalProblem(lostWal));
  if (discardedCommits !== undefined) problems.push(discardedCommitsProblem(discardedCommits));
  return problems;
}
