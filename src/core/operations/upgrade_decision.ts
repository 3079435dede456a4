/**
 * The one decision of a major upgrade (design/upgrade.md#the-decision). It is a single instance of Paxos among
 * the members, so that the loss of the coordinator blocks no node.
 */

export type UpgradeOutcome = "commit" | "abort";

/** What one node has persisted. It is on disk before the node replies. */
export interface UpgradeVote {
  /** This node has a complete directory of the new version. From then on, it may not abort on its own. */
  readonly staged: boolean;
  readonly promised: number;
  readonly accepted: { readonly ballot: number; readonly outcome: UpgradeOutcome } | null;
  readonly outcome: UpgradeOutcome | null;
}

export const NO_UPGRADE_VOTE: UpgradeVote = { staged: false, promised: 0, accepted: null, outcome: null };

/** The coordinator's ballot. It proposes a commit with it, once, after every node has staged. */
export const FIRST_BALLOT = 0;

export type UpgradeMessage =
  | { readonly kind: "prepare"; readonly ballot: number }
  | { readonly kind: "accept"; readonly ballot: number; readonly outcome: UpgradeOutcome }
  | { readonly kind: "decided"; readonly outcome: UpgradeOutcome };

/** `withdraw`: this node has restarted or failed, or has lost the coordinator. */
export type UpgradeEvent = UpgradeMessage | { readonly kind: "staged" | "withdraw" };

/** Returns the same object if the event changes nothing. */
export function nextUpgradeVote(vote: UpgradeVote, event: UpgradeEvent): UpgradeVote {
  if (vote.outcome !== null) return vote;
  if (event.kind === "decided") return { ...vote, outcome: event.outcome };
  if (event.kind === "staged") return { ...vote, staged: true };
  // No commit has been proposed, and none will be without this node.
  if (!vote.staged) return { ...vote, outcome: "abort" };
  if (!("ballot" in event) || event.ballot < vote.promised) return vote;
  const { ballot } = event;
  const accepted = event.kind === "accept" ? { ballot, outcome: event.outcome } : vote.accepted;
  return { ...vote, promised: ballot, accepted };
}

/** A ballot above all of these promises, which no other member uses. */
export function nextBallot(votes: readonly UpgradeVote[], memberIndex: number, members: number): number {
  const highest = Math.max(FIRST_BALLOT, ...votes.map(({ promised }) => promised));
  return (Math.floor(highest / members) + 1) * members + memberIndex;
}

/** What may be proposed with this ballot, given the members' replies to `prepare`. Null without a majority. */
export function outcomeToPropose(
  votes: readonly UpgradeVote[],
  ballot: number,
  members: number,
): UpgradeOutcome | null {
  const promises = votes.filter(({ promised }) => promised === ballot);
  if (promises.length <= members / 2) return null;
  const [newest] = promises.flatMap(({ accepted }) => accepted ?? []).sort((a, b) => b.ballot - a.ballot);
  return newest?.outcome ?? "abort";
}

/** Whether a majority of the members has accepted this ballot. */
export function isBallotChosen(votes: readonly UpgradeVote[], ballot: number, members: number): boolean {
  return votes.filter(({ accepted }) => accepted?.ballot === ballot).length > members / 2;
}
