import type { Mutant } from "./mutant.js";

const ORDER = "src/core/orders/give_up.ts";
const PROPOSAL = "src/core/proposal/give_up.ts";
const RULES = "src/core/ruleset/in_force.ts";

/** Guards of the order that gives up nodes. */
export const GIVE_UP_MUTANTS: readonly Mutant[] = [
  {
    name: "given-up-although-it-runs",
    file: ORDER,
    find: "if (there.length > 0)",
    replace: "if (false)",
    why: "A node that is heard is not given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_refused.txt",
  },
  {
    name: "given-up-although-it-is-followed",
    file: ORDER,
    find: "if (served !== null)",
    replace: "if (Boolean(0) && served !== null)",
    why: "A leader from which another node streams is not given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_refused.txt",
  },
  {
    name: "given-up-while-it-answers",
    file: PROPOSAL,
    find: "if (back.length > 0)",
    replace: "if (false)",
    why: "A node that answers the recruitment is not given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_comes_too_late.txt",
  },
  {
    name: "given-up-by-a-part",
    file: PROPOSAL,
    find: "if (missing.length > 0)",
    replace: "if (false)",
    why: "Every remaining member of every ruleset in force takes part (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_refused.txt",
  },
  {
    name: "given-up-past-an-observer",
    file: PROPOSAL,
    find: "(observing.length === 0 ? null : among([...voters, ...observing])) ?? ",
    replace: "",
    why: "An observer may have the newest log that is left (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_takes_the_log_of_an_observer.txt",
  },
  {
    name: "given-up-and-still-needed",
    file: RULES,
    find: "          decided = proposal;\n          pending = [];\n",
    replace: "          pending.push(proposal);\n",
    why: "The rules without the nodes that were given up end all earlier ones (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "give_up_leader_dies_at_once.txt",
  },
  {
    name: "given-up-and-forgotten",
    file: RULES,
    find: "if (givenUpBy === null || givenUpBy === base) return binding;",
    replace: "if (givenUpBy !== undefined) return binding;",
    why: "Later leaders still know who was given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
  {
    name: "given-up-and-does-not-know",
    file: "src/core/step.ts",
    find: "    heedGivenUp(ctx, status);\n",
    replace: "",
    why: "A node that was given up leaves office as soon as it hears so (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
  {
    name: "given-up-and-votes",
    file: "src/core/view/self.ts",
    find: "givenUp !== true && ",
    replace: "",
    why: "A node that was given up elects nobody, also if it hears only others like it (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
  {
    name: "given-up-and-follows",
    file: "src/core/acceptor/acceptor.ts",
    find: "  if (ctx.durable.givenUp === true)\n",
    replace: "  if (false)\n",
    why: "No clone replaces the data of a node that was given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
  {
    name: "given-up-and-serves-reads",
    file: "src/core/keeper/keeper.ts",
    find: 'if (ctx.durable.givenUp === true && postgres.door === "open") {',
    replace: "if (false) {",
    why: "A node that was given up lets no clients in (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
  {
    name: "given-up-and-a-member-again",
    file: "src/core/leader/change/readiness.ts",
    find: "if (givenUp.length > 0) {",
    replace: "if (false) {",
    why: "No later ruleset names an incarnation that was given up (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "given_up_nodes_come_back.txt",
  },
];
