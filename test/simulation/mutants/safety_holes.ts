import type { Edit, Mutant } from "./mutant.js";

/** Removes the rule of a safety hole (design/invariants.md#safety-holes), so that clients are harmed. */
export interface HoleMutant extends Mutant {
  readonly hole: number;
  /** An acknowledged write is lost (I1), a term has two leaders (I3), or a replaced leader serves reads (I8). */
  readonly violates: "I1" | "I3" | "I8";
}

/** The core's assertion would stop the node before the harm occurs. */
function withoutAssertion(condition: string): Edit {
  return { file: "src/core/invariants/invariants.ts", find: condition, replace: "true" };
}

/** The rule of 0.8.0: a copy has a full vote if there is no leader, and the other voters cannot elect one. */
export const COPY_VOTES_IF_NEEDED: HoleMutant = {
  hole: 16,
  name: "h16-copy-votes-if-needed",
  file: "src/core/acceptor/relocation.ts",
  find: "conditionalVote: durable.hadData",
  replace: `conditionalVote: durable.hadData && (peersHaveLeader(ctx.state()) || sufficesForAny(
    newestTrustedRulesets(ctx.state())?.effectiveRulesets ?? [],
    new Set(reachableMembers(ctx.state()).flatMap((s) => (s.voter && s.postgres !== "failed" ? [s.node] : [])))))`,
  also: [
    {
      file: "src/core/acceptor/relocation.ts",
      find: "import { newestTrustedRulesets }",
      replace: `import { sufficesForAny } from "../quorum/sufficiency.js";
        import { peersHaveLeader } from "../view/electability.js";
        import { newestTrustedRulesets, reachableMembers }`,
    },
  ],
  why: "A copy stands for no quorum until it has caught up (design/invariants.md#h16)",
  script: "relocated_standby_and_failed_primary.txt",
  violates: "I1",
};

export const HOLE_MUTANTS: readonly HoleMutant[] = [
  {
    hole: 1,
    name: "h1-elects-under-newest-ruleset",
    file: "src/core/proposal/decide.ts",
    find: "rules.all.every((ruleset) => {",
    replace: "rules.all.slice(-1).every((ruleset) => {",
    why: "A recruitment satisfies every ruleset in effect (design/invariants.md#h1)",
    script: "h1_both_sides_elect.txt",
    violates: "I3",
  },
  {
    hole: 2,
    name: "h2-last-two-records-apply",
    file: "src/core/ruleset/effective_rulesets.ts",
    find: "distinct([decided, ...pending].map(",
    replace: "distinct([decided, ...pending].slice(-2).map(",
    why: "All rulesets since the last decided marker apply (design/invariants.md#h2)",
    script: "h2_repeated_proposal.txt",
    violates: "I3",
  },
  {
    hole: 3,
    name: "h3-follows-without-promise",
    file: "src/core/acceptor/acceptor.ts",
    find: "request.term > promise.term || promise.attempt === null",
    replace: "Boolean(0)",
    also: [withoutAssertion("following.term === durable.promise.term")],
    why: "Following implies promising (design/invariants.md#h3)",
    script: "h3_return_to_old_leader.txt",
    violates: "I1",
  },
  {
    hole: 4,
    name: "h4-restarted-coordinator-reuses-term",
    file: "src/core/coordinator/recruiting.ts",
    find: "`${ctx.config.sidecarStart}-${ctx.volatile.nextOp}`",
    replace: "ctx.self",
    // Every attempt also starts a new term.
    also: [
      {
        file: "src/core/coordinator/recruiting.ts",
        find: "[nextTerm(ctx),",
        replace:
          "[failedAttempts === 0 && ctx.durable.promise.attempt?.node === ctx.self ? ctx.durable.promise.term : nextTerm(ctx),",
      },
    ],
    why: "A promise identifies the attempt (design/invariants.md#h4)",
    script: "h4_second_candidate.txt",
    violates: "I3",
  },
  {
    hole: 5,
    name: "h5-removed-leader-counts-itself",
    file: "src/core/quorum/policy.ts",
    find: "const member = memberOf(ruleset, leader);",
    replace:
      'const member = memberOf(ruleset, leader) ?? { id: leader, incarnation: "", labels: {}, eligible: true }; ruleset = { ...ruleset, members: [...new Set([...ruleset.members, member])] };',
    why: "The copy of an ineligible leader does not count (design/invariants.md#h5)",
    script: "h5_commit_with_one_member.txt",
    violates: "I1",
  },
  {
    hole: 6,
    name: "h6-elects-with-unreplayed-rulesets",
    file: "src/core/coordinator/catching_up.ts",
    find: "hasRulesetsAtPosition(recruiting, proposal)",
    replace: "Boolean(1)",
    why: "Rulesets are read at the newest position (design/invariants.md#h6)",
    script: "h6_unreplayed_change.txt",
    violates: "I1",
  },
  {
    hole: 7,
    name: "h7-votes-before-catching-up",
    file: "src/core/acceptor/reverted_snapshot.ts",
    find: " || postgres.flushLsn < end.lsn) return;",
    replace: " || Boolean(0)) return;",
    why: "A restored node votes only after catching up (design/invariants.md#h7)",
    script: "h7_restored_node_votes.txt",
    violates: "I1",
  },
  {
    hole: 8,
    name: "h8-members-identified-by-name",
    file: "src/core/proposal/decide.ts",
    find: "memberOf(ruleset, a.id)?.incarnation === a.incarnation)",
    replace: "memberOf(ruleset, a.id) !== undefined)",
    // A wiped node is also rejected as an unknown node.
    also: [
      {
        file: "src/core/view/membership.ts",
        find: "memberOf(ruleset, id)?.incarnation === incarnation",
        replace: "memberOf(ruleset, id) !== undefined",
      },
    ],
    why: "Rulesets identify members by incarnation (design/invariants.md#h8)",
    script: "h8_wiped_node_votes.txt",
    violates: "I1",
  },
  {
    hole: 9,
    name: "h9-majority-bootstraps",
    file: "src/core/proposal/decide.ts",
    find: "if (missing.length > 0) {",
    replace: "if (missing.length >= voters.length) {",
    why: "Bootstrap requires all initial members (design/invariants.md#h9)",
    script: "h9_second_cluster.txt",
    violates: "I1",
  },
  {
    hole: 10,
    name: "h10-votes-while-receiving",
    file: "src/core/view/postgres.ts",
    find: "if (postgres.op !== null) return null;",
    replace:
      "if (postgres.op !== null) return postgres.flushLsn === null ? null : { ...NO_WAL, position: currentPosition(ctx.state()), rulesets: postgres.rulesets };",
    why: "The position is read after the receiver has stopped (design/invariants.md#h10)",
    script: "h10_receiver_stops_late.txt",
    violates: "I1",
  },
  {
    hole: 11,
    name: "h11-streams-without-slot",
    file: "src/postgres/replication/relay_slots.ts",
    find: ": slotName(self);",
    replace: ': "";',
    why: "Each follower streams through its own slot (design/invariants.md#h11)",
    script: "h11_half_open_connection.txt",
    violates: "I1",
  },
  {
    hole: 12,
    name: "h12-disconnected-follower-counts",
    file: "src/core/leader/leader.ts",
    find: "const senders: Record<NodeId, SenderState> = {};",
    replace: "const senders = { ...leading.senders };",
    why: "A position stops counting when its follower disconnects (design/invariants.md#h12)",
    script: "h12_follower_returns_with_less.txt",
    violates: "I3",
  },
  {
    hole: 13,
    name: "h13-established-during-old-lease",
    file: "src/core/term/lease_held.ts",
    find: "awaited.length === 0 && holdsLease(",
    replace: "holdsLease(",
    also: [withoutAssertion("awaitedLeases(after).length === 0")],
    why: "A leader is established only after earlier leases expire (design/invariants.md#h13)",
    script: "h13_old_leader_still_serves.txt",
    violates: "I8",
  },
  {
    hole: 14,
    name: "h14-promoted-at-own-position",
    file: "src/core/proposal/decide.ts",
    find: "position,\n      catchUpFrom: source?.id ?? null,",
    replace: "position: answer.position, catchUpFrom: null,",
    why: "The candidate is promoted at exactly the newest position (design/invariants.md#h14)",
    script: "h14_candidate_lags.txt",
    violates: "I1",
  },
  {
    hole: 15,
    name: "h15-voided-after-clone",
    file: "src/core/proposal/void.ts",
    find: "number.term <= (writer?.discardedTerm ?? TERM_NONE)",
    replace: "number.term <= TERM_NONE",
    why: "A writer that may have discarded its marker proves nothing void (design/invariants.md#h15)",
    script: "h15_marker_discarded_by_a_clone.txt",
    violates: "I1",
  },
  COPY_VOTES_IF_NEEDED,
];
