import type { Mutant } from "./mutant.js";

const KEEPER = "src/core/keeper/keeper.ts";
const CATCHING_UP = "src/core/coordinator/catching_up.ts";

/** Nodes that vote and count before they have replayed their WAL (docs/development/protocol.md#replay-lag). */
export const REPLAY_LAG_MUTANTS: readonly Mutant[] = [
  {
    name: "promotes-by-unreplayed-rules",
    file: CATCHING_UP,
    find: "if (hasRulesOfItsPosition(recruiting, proposal))",
    replace: "if (true)",
    why: "No Promote is sent until the rules were read as of the newest position (docs/development/protocol.md#h6)",
    script: "replay_lag_hides_a_ruleset.txt",
  },
  {
    name: "chooses-before-replay",
    file: CATCHING_UP,
    find: "if (!hasReplayed(recruiting, candidate)) {",
    replace: "if (false) {",
    why: "The candidate has replayed its log before it is asked to lead (docs/development/protocol.md#replay-lag)",
    script: "replay_lag_of_all_standbys.txt",
  },
  {
    name: "void-by-an-unreplayed-writer",
    file: "src/core/proposal/void.ts",
    find: "    if (writer?.replayLsn !== undefined) return false;\n",
    replace: "",
    why: "A writer that has not replayed its log may hold the mark (docs/development/protocol.md#voiding-a-change)",
    script: "replay_lag_hides_a_mark.txt",
  },
  {
    name: "walreceiver-with-a-partial-record",
    file: KEEPER,
    find: " || (partialRecord && position.timeline !== term)",
    replace: "",
    why: "A walreceiver would ask for the rest of a partial record (docs/development/protocol.md#partial-wal-records)",
    script: "partial_record_needs_no_restart.txt",
  },
];
