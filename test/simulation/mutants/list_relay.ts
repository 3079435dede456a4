import type { Mutant } from "./mutant.js";

const STANDBY_MANAGER = "src/core/standby/standby_manager.ts";
const ASSIGNMENT = "src/core/leader/relays.ts";

/** Guards for nodes that stream from a relay (design/regions.md#relays). */
export const RELAY_MUTANTS: readonly Mutant[] = [
  {
    name: "relay-forwards-the-next-term",
    file: STANDBY_MANAGER,
    find: "!ctx.postgres.relay.mayHaveSlots",
    replace: "true",
    why: "A relay drops its relay slots before it follows or leads another term (design/invariants.md#h3)",
    script: "relay_ends_with_its_term.txt",
  },
  {
    name: "relay-failure-causes-a-clone",
    file: STANDBY_MANAGER,
    find: "ctx.postgres.receiver?.relay === undefined && ",
    replace: "",
    why: "Only the leader can show that the required WAL is gone (design/regions.md#relays)",
    script: "relay_failure_causes_no_clone.txt",
  },
  {
    name: "relay-is-never-left",
    file: "src/core/standby/relay.ts",
    find: "if (code === null) return false;",
    replace: "if (code === null || Boolean(1)) return false;",
    why: "A node returns to the leader when its relay fails (design/regions.md#relays)",
    script: "relay_falls_back.txt",
  },
  {
    name: "relayed-node-is-needed-by-a-ruleset",
    file: ASSIGNMENT,
    find: "mayCount(ruleset, ctx.self, node)",
    replace: "mayCount(ruleset, ctx.self, node) && Boolean(0)",
    why: "A node whose copy may count streams from the leader (design/regions.md#relays)",
    script: "relay_recalled_for_a_change.txt",
  },
  {
    name: "relayed-switchover-target",
    file: ASSIGNMENT,
    find: " || leaderTransfer !== null ?",
    replace: " || (leaderTransfer !== null && Boolean(0)) ?",
    why: "The target of a switchover streams from the leader (design/regions.md#relays)",
    script: "relay_recalled_for_a_switchover.txt",
  },
  {
    name: "relay-without-slots-is-chosen-again",
    file: "src/core/view/relays.ts",
    find: "postgres.relay.serveAtMs === null && ",
    replace: "",
    why: "A node that could not create its relay slots is no relay for a while (design/regions.md#relays)",
    script: "relay_cannot_create_slots.txt",
  },
];
