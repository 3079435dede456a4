import type { Mutant } from "./mutant.js";

const ACCEPTOR = "src/core/acceptor/acceptor.ts";
const MEMBERSHIP = "src/core/view/membership.ts";
const LEADERS = "src/core/view/leaders.ts";
const STRANGERS = "strangers_are_promised_nothing.txt";
const LEAP = "a_leap_of_a_member_is_refused.txt";

/** What keeps nodes that no ruleset names, and terms out of all proportion, away from elections. */
export const STRANGER_MUTANTS: readonly Mutant[] = [
  {
    name: "stranger-is-promised-a-term",
    file: ACCEPTOR,
    find: "  if (refusesStranger(ctx, from, request.term, isMember(ctx.state(), from), reply)) return;\n",
    replace: "",
    why: "strangers: one Recruit of a node that no ruleset names must not depose a leader",
    script: STRANGERS,
  },
  {
    name: "stranger-is-followed",
    file: ACCEPTOR,
    find: "const isKnown = mayLeadTerm(ctx.state(), from, request.term);",
    replace: "const isKnown = true;",
    why: "strangers: following is a promise",
    script: STRANGERS,
  },
  {
    name: "overheard-attempt-promotes",
    file: ACCEPTOR,
    find: "  if (from.node !== request.attempt.node)\n",
    replace: "  if (false)\n",
    why: "strangers, I3: only the coordinator that a node has promised may have it promoted",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "stranger-raises-the-term",
    file: MEMBERSHIP,
    find: "heard.filter((_, i) => isNamedThere[i])",
    replace: "heard",
    why: "strangers: the promise of a stranger does not count in the highest term",
    script: STRANGERS,
  },
  {
    name: "stranger-tells-the-rules",
    file: MEMBERSHIP,
    find: "      if (!isBelieved(id) && !names(rules, id, status.incarnation)) return true;\n",
    replace: "",
    why: "strangers: rules that a stranger tells name no member",
    script: "what_strangers_tell_changes_nothing.txt",
  },
  {
    name: "stranger-pauses-elections",
    file: "src/core/step.ts",
    find: "if (isProvenMember(ctx.state(), status)) {",
    replace: "if (status !== null) {",
    why: "strangers: an order to pause spreads by members alone",
    script: "what_strangers_tell_changes_nothing.txt",
  },
  {
    name: "successors-are-strangers",
    file: MEMBERSHIP,
    find: "isConclusive(state, proven, heard) ? proven :",
    replace: "heard !== null ? proven :",
    why: "I9: a node that was away while members were replaced elects with their successors",
    script: "asks_whom_only_a_status_names.txt",
  },
  {
    name: "leap-is-promised",
    file: LEADERS,
    find: "return term > highestTerm(ctx) + TERM_LEAP_MAX;",
    replace: "return false;",
    why: "strangers: one request must not use up the terms",
    script: LEAP,
  },
  {
    name: "one-member-uses-up-the-terms",
    file: LEADERS,
    find: "...shown.filter((term) => term <= settled + TERM_LEAP_MAX)",
    replace: "...shown",
    why: "strangers: a promise far above all others counts only if two members show it",
    script: LEAP,
  },
];
