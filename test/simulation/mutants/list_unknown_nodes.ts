import type { Mutant } from "./mutant.js";

const ACCEPTOR = "src/core/acceptor/acceptor.ts";
const MEMBERSHIP = "src/core/view/membership.ts";
const LEADERS = "src/core/view/leaders.ts";
const UNKNOWN_NODES = "unknown_nodes_get_no_promise.txt";
const LEAP = "term_jump_by_member_refused.txt";

/** Guards that keep unknown nodes and implausibly high terms out of elections. */
export const UNKNOWN_NODE_MUTANTS: readonly Mutant[] = [
  {
    name: "unknown-node-gets-promise",
    file: ACCEPTOR,
    find: "refuseIfUntrusted(ctx, from, isAnyTermValid ? TERM_NONE : request.term, isMember(ctx.state(), from), reply)",
    replace: "Boolean(0)",
    why: "Recruit from a node that is in no ruleset must not depose a leader",
    script: UNKNOWN_NODES,
  },
  {
    name: "unknown-node-followed",
    file: ACCEPTOR,
    find: "const isKnown = mayLeadTerm(ctx.state(), from, request.term);",
    replace: "const isKnown = true;",
    why: "Following is a promise, so a node does not follow an unknown node",
    script: UNKNOWN_NODES,
  },
  {
    name: "promote-from-non-coordinator",
    file: ACCEPTOR,
    find: "  if (from.node !== request.attempt.node)\n",
    replace: "  if (false)\n",
    why: "Only the coordinator that a node has promised may promote it (I3)",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "unknown-node-raises-term",
    file: MEMBERSHIP,
    find: "reporting.filter((_, i) => memberFlags[i])",
    replace: "reporting",
    why: "The promise of an unknown node does not count toward the highest term",
    script: UNKNOWN_NODES,
  },
  {
    name: "unknown-node-ruleset-trusted",
    file: MEMBERSHIP,
    find: "      if (!isSurvivor && !isTrusted(id) && !listsMember(rules, id, status.incarnation)) return true;\n",
    replace: "",
    why: "A ruleset reported by an unknown node does not establish membership",
    script: "unknown_node_status_ignored.txt",
  },
  {
    name: "unknown-node-pauses-elections",
    file: "src/core/step.ts",
    find: "if (isProvenMember(ctx.state(), status)) {",
    replace: "if (status !== null) {",
    why: "Only members propagate a pause",
    script: "unknown_node_status_ignored.txt",
  },
  {
    name: "new-members-treated-as-unknown",
    file: MEMBERSHIP,
    find: "isConclusive(state, proven, reporting) ? proven :",
    replace: "reporting !== null ? proven :",
    why: "A node that was down while members were replaced elects together with the new members (I9)",
    script: "recruits_node_known_only_from_status.txt",
  },
  {
    name: "term-jump-promised",
    file: LEADERS,
    find: "return term > highestTerm(ctx) + TERM_LEAP_MAX;",
    replace: "return false;",
    why: "A single request must not exhaust the term numbers",
    script: LEAP,
  },
  {
    name: "one-member-exhausts-terms",
    file: LEADERS,
    find: "...shown.filter((term) => term <= settled + TERM_LEAP_MAX)",
    replace: "...shown",
    why: "A promise far above all others counts only if two members report it",
    script: LEAP,
  },
];
