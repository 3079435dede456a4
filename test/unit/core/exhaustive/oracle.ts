import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { satisfiesPolicy } from "../policy_oracle.js";
import { bitsOf } from "./memberships.js";

/**
 * A literal implementation of the definitions in design/elections.md#sufficient-recruitments, with cached
 * results. Sets of nodes are bitmasks. The oracle shares only the ruleset type with the core.
 */
export class Oracle {
  /** Bitmask of the members. */
  readonly members: number;
  readonly eligible: readonly number[];
  private readonly ruleset: Ruleset;

  constructor(ruleset: Ruleset) {
    this.ruleset = ruleset;
    this.members = bitsOf(ruleset.members.map((m) => m.id));
    this.eligible = ruleset.members.filter((m) => m.eligible).map((m) => Number(m.id.slice(1)));
  }

  /** A quorum: a set of members that contains this eligible leader and satisfies the policy for it. */
  readonly isQuorum = cached((leader, set) => {
    if (!this.eligible.includes(leader) || !has(set, leader)) return false;
    const { policy, members } = this.ruleset;
    const held = members.filter((m) => has(set, Number(m.id.slice(1))));
    const own = held.find((m) => m.id === `n${leader}`);
    return own !== undefined && satisfiesPolicy(policy, own, held, members);
  });

  /**
   * Whether the acks of this set make a commit durable for this leader. If the leader is not an eligible member, the
   * set must contain a quorum of some eligible member, and the leader's own ack does not count.
   */
  readonly holds = cached((leader, set) => {
    if (this.eligible.includes(leader)) return subsets(set).some((part) => this.isQuorum(leader, part));
    return subsets(set & ~(1 << leader)).some((part) => this.eligible.some((m) => this.isQuorum(m, part)));
  });

  /** Revocation: no eligible leader outside R could form a quorum from nodes outside R. */
  revokes(recruited: number): boolean {
    const outside = this.members & ~recruited;
    return !this.eligible.some((m) => has(outside, m) && subsets(outside).some((part) => this.isQuorum(m, part)));
  }

  /** Candidacy: R contains the candidate, and a quorum for it. */
  carries(recruited: number, candidate: number): boolean {
    return has(recruited, candidate) && this.holds(candidate, recruited);
  }

  suffices(recruited: number, candidate: number): boolean {
    return this.revokes(recruited) && this.carries(recruited, candidate);
  }
}

function cached(compute: (leader: number, set: number) => boolean): typeof compute {
  const results: boolean[][] = [];
  return (leader, set) => {
    results[leader] ??= [];
    results[leader][set] ??= compute(leader, set);
    return results[leader][set];
  };
}

/** Whether PostgreSQL releases a commit under `ANY need (followers)`. */
export function released(need: number, followers: number, acknowledged: number): boolean {
  return count(followers & acknowledged) >= need;
}

const SUBSETS = new Map<number, number[]>();

export function subsets(set: number): number[] {
  const known = SUBSETS.get(set);
  if (known !== undefined) return known;
  const all: number[] = [];
  for (let part = 0; part <= set; part++) if ((part & ~set) === 0) all.push(part);
  SUBSETS.set(set, all);
  return all;
}

export function has(set: number, node: number): boolean {
  return (set & (1 << node)) !== 0;
}

export function count(set: number): number {
  let n = 0;
  for (let rest = set; rest > 0; rest >>= 1) n += rest & 1;
  return n;
}
