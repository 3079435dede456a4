import type { Mutant } from "./mutant.js";

const KEEPER = "src/core/keeper/keeper.ts";
const DECIDE = "src/core/proposal/decide.ts";
const CATCHING_UP = "src/core/coordinator/catching_up.ts";

/** Nodes that vote and count before they have replayed their WAL (docs/protocol.md#replay-lag). */
export const REPLAY_LAG_MUTANTS: readonly Mutant[] = [
  {
    name: "promotes-by-unreplayed-rules",
    file: CATCHING_UP,
    find: "if (hasRulesOfItsPosition(recruiting, proposal))",
    replace: "if (true)",
    why: "No Promote is sent until the rules were read as of the newest position (docs/protocol.md#h6)",
    script: "replay_lag_hides_a_ruleset.txt",
  },
  {
    name: "chooses-before-replay",
    file: CATCHING_UP,
    find: "if (!hasReplayed(recruiting, candidate)) {",
    replace: "if (false) {",
    why: "The candidate has replayed its log before it is asked to lead (docs/protocol.md#replay-lag)",
    script: "replay_lag_of_all_standbys.txt",
  },
  {
    name: "void-by-an-unreplayed-writer",
    file: "src/core/proposal/void.ts",
    find: "    if (writer?.replayLsn !== undefined) return false;\n",
    replace: "",
    why: "A writer that has not replayed its log may hold the mark (docs/protocol.md#void)",
    script: "replay_lag_hides_a_mark.txt",
  },
  {
    name: "ignores-replay-lag",
    file: DECIDE,
    find: "mostReplayedFirst(a, b) || prefer",
    replace: "comparePositions(b.position, a.position) || prefer",
    why: "The node that has replayed most leads (docs/protocol.md#choose)",
    script: "replay_lag_votes_and_counts.txt",
  },
  {
    name: "awaits-replay-for-ever",
    file: "src/core/coordinator/awaiting_replay.ts",
    find: "hasPassed(ctx, sinceMs, ctx.config.timings.detectMs)",
    replace: "false",
    why: "A candidate that dies during its replay blocks no election (docs/protocol.md#replay-lag)",
    script: "replay_lag_candidate_dies.txt",
  },
  {
    name: "votes-after-replay",
    file: "src/core/acceptor/acceptor.ts",
    find: "pending.acceptsUnreplayed === true ? flushedPositionOf(ctx) : finalPositionOf(ctx)",
    replace: "finalPositionOf(ctx)",
    why: "No failover waits for the replay of a node that does not lead (docs/protocol.md#i12)",
    script: "replay_lag_votes_and_counts.txt",
  },
  {
    name: "no-interim-receiver",
    file: KEEPER,
    find: "return replayLsn !== null || (partialRecord",
    replace: "return (partialRecord",
    why: "A follower counts toward the quorum while it replays (docs/protocol.md#replay-lag)",
    script: "replay_lag_votes_and_counts.txt",
  },
  {
    name: "reconnects-after-replay",
    file: KEEPER,
    find: "const replays = waitsForOwnReplay(ctx);",
    replace: "const replays = false;",
    why: "A follower that loses its connection does not wait for its replay (docs/protocol.md#replay-lag)",
    script: "replay_lag_after_a_lost_connection.txt",
  },
  {
    name: "walreceiver-with-a-partial-record",
    file: KEEPER,
    find: " || (partialRecord && position.timeline !== term)",
    replace: "",
    why: "A walreceiver would ask for the rest of a partial record (docs/protocol.md#the-end-of-a-log)",
    script: "partial_record_needs_no_restart.txt",
  },
];
