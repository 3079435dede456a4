import type { Mutant } from "./mutant.js";

const STANDBY_MANAGER = "src/core/standby/standby_manager.ts";
const CATCHING_UP = "src/core/coordinator/catching_up.ts";

/** Guards for nodes that vote before they have replayed their WAL (design/elections.md#replay-lag). */
export const REPLAY_LAG_MUTANTS: readonly Mutant[] = [
  {
    name: "promotes-with-unreplayed-rulesets",
    file: CATCHING_UP,
    find: "if (hasRulesetsAtPosition(recruiting, proposal))",
    replace: "if (true)",
    why: "Promote is not sent until the rulesets were read as of the highest position (design/invariants.md#h6)",
    script: "replay_lag_hides_a_ruleset.txt",
  },
  {
    name: "promotes-before-replay",
    file: CATCHING_UP,
    find: "if (!hasReplayed(recruiting, candidate)) {",
    replace: "if (false) {",
    why: "The candidate has replayed its WAL before it receives Promote (design/elections.md#replay-lag)",
    script: "replay_lag_of_all_standbys.txt",
  },
  {
    name: "voided-by-unreplayed-writer",
    file: "src/core/proposal/void.ts",
    find: "    if (writer?.replayLsn !== undefined) return false;\n",
    replace: "",
    why: "A writer that has not replayed its WAL may have the marker (design/membership.md#voiding-a-change)",
    script: "replay_lag_hides_a_marker.txt",
  },
  {
    name: "walreceiver-with-partial-record",
    file: STANDBY_MANAGER,
    find: " || (partialRecord && position.timeline !== term)",
    replace: "",
    why: "A walreceiver would request the rest of a partial record (design/elections.md#partial-wal-records)",
    script: "partial_record_needs_no_restart.txt",
  },
];
