import type { Mutant } from "./mutant.js";

const REQUEST = "src/core/operations/force_remove.ts";
const PROPOSAL = "src/core/proposal/force_remove.ts";
const RULESETS = "src/core/ruleset/effective_rulesets.ts";

/** Guards of the force-removal of lost nodes. */
export const FORCE_REMOVE_MUTANTS: readonly Mutant[] = [
  {
    name: "removes-reachable-node",
    file: REQUEST,
    find: "if (running.length > 0)",
    replace: "if (false)",
    why: "A reachable node is not force-removed (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_refused.txt",
  },
  {
    name: "removes-followed-leader",
    file: REQUEST,
    find: "if (served !== null)",
    replace: "if (Boolean(0) && served !== null)",
    why: "A leader from which another node streams is not force-removed (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_refused.txt",
  },
  {
    name: "removes-responding-node",
    file: PROPOSAL,
    find: "if (responding.length > 0)",
    replace: "if (false)",
    why: "A node that responds to the recruitment is not force-removed (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_node_returns_meanwhile.txt",
  },
  {
    name: "removal-without-all-remaining-members",
    file: PROPOSAL,
    find: "if (missing.length > 0)",
    replace: "if (false)",
    why: "Every remaining member of every effective ruleset takes part (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_refused.txt",
  },
  {
    name: "removal-ignores-observers",
    file: PROPOSAL,
    find: "(observing.length === 0 ? null : among([...voters, ...observing])) ?? ",
    replace: "",
    why: "An observer may have the highest remaining position (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_catches_up_from_observer.txt",
  },
  {
    name: "removed-nodes-still-required",
    file: RULESETS,
    find: "          decided = proposal;\n          pending = [];\n",
    replace: "          pending.push(proposal);\n",
    why: "The force-removal ruleset supersedes all earlier ones (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_remove_new_leader_dies.txt",
  },
  {
    name: "removal-lost-in-compaction",
    file: RULESETS,
    find: "if (forceRemovedBy === null || forceRemovedBy === base) return binding;",
    replace: "if (forceRemovedBy !== undefined) return binding;",
    why: "Later leaders retain the list of force-removed nodes (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
  {
    name: "removed-node-ignores-removal",
    file: "src/core/step.ts",
    find: "    handleForceRemoval(ctx, status);\n",
    replace: "",
    why: "A force-removed node steps down as soon as it learns of its removal (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
  {
    name: "removed-node-votes",
    file: "src/core/view/self.ts",
    find: '.vote === "full"',
    replace: '.vote === "full" || standingOf(state) === "removed"',
    why: "A force-removed node is a non-voter, even if it reaches only other removed nodes (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
  {
    name: "removed-node-is-promoted",
    file: "src/core/acceptor/acceptor.ts",
    find: "!rightsOf(standing).mayLead",
    replace: '!rightsOf(standing).mayLead && standing !== "removed"',
    why: "A node that has recorded its forced removal refuses a promotion that was already on its way (docs/development/protocol.md#i18)",
    script: "force_removed_before_its_promotion.txt",
  },
  {
    name: "removed-node-follows",
    file: "src/core/acceptor/acceptor.ts",
    find: "!rightsOf(standing).mayFollow",
    replace: '!rightsOf(standing).mayFollow && standing !== "removed"',
    why: "No clone replaces the data of a force-removed node (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
  {
    name: "removed-node-serves-reads",
    file: "src/core/standby/standby_manager.ts",
    find: 'if (isRemoved(ctx) && postgres.clientAccess === "open") {',
    replace: "if (false) {",
    why: "A force-removed node rejects client connections (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
  {
    name: "removed-node-rejoins",
    file: "src/core/leader/change/readiness.ts",
    find: "if (forceRemoved.length > 0) {",
    replace: "if (false) {",
    why: "No later ruleset contains a force-removed incarnation (docs/development/protocol.md#force-removing-lost-nodes)",
    script: "force_removed_nodes_return.txt",
  },
];
