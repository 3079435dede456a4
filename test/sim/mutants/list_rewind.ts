import type { Mutant } from "./mutant.js";

const REWIND = "src/core/standby/rewind.ts";
const DAMAGED_WAL = "src/core/standby/damaged_wal.ts";

/** Guards of a rewind: the loss of the vote, the preconditions, and the data that an interrupted rewind leaves. */
export const REWIND_MUTANTS: readonly Mutant[] = [
  {
    name: "votes-during-rewind",
    file: REWIND,
    find: "  ctx.promise({ nonVoter: true });\n  ctx.operate(",
    replace: "  ctx.operate(",
    why: "A node persists that it is a non-voter before a rewind starts (docs/development/protocol.md#rejoining)",
    script: "rewind_crashes.txt",
  },
  {
    name: "votes-immediately-after-rewind",
    file: REWIND,
    find: '  ctx.setPostgres({ data: "present", process: "stopped", finalPosition: null });\n',
    replace:
      '  ctx.setPostgres({ data: "present", process: "stopped", finalPosition: null });\n  ctx.promise({ nonVoter: false });\n',
    why: "A rewound node votes again only after flushing all WAL that its leader had reported (docs/development/protocol.md#rejoining)",
    script: "rewound_and_votes_again_late.txt",
  },
  {
    name: "rewinds-before-checkpoint",
    file: REWIND,
    find: 'if (facts.others === "suffice" && facts.checkpointed) return { method: "rewind" };',
    replace: 'if (facts.others === "suffice") return { method: "rewind" };',
    why: "A rewind waits for the new leader's first checkpoint, before which pg_rewind does nothing (docs/development/postgres.md#trap-8)",
    script: "rewind_before_the_checkpoint.txt",
  },
  {
    name: "checkpoint-reported-early",
    file: "src/core/status/status.ts",
    find: 'checkpointed: leading?.checkpoint === "done",',
    replace: 'checkpointed: leading != null && leading.checkpoint !== "due",',
    why: "The leader reports its checkpoint when it has completed, not when it was requested (docs/development/postgres.md#trap-8)",
    script: "rewind_before_the_checkpoint.txt",
  },
  {
    name: "rewinds-while-vote-needed",
    file: REWIND,
    find: '  return suffice(streaming) ? "suffice" : suffice(reachable) ? "not_yet" : "too_few";',
    replace: '  return suffice(streaming) || true ? "suffice" : "too_few";',
    why: "A node whose vote is needed clones instead of rewinding (docs/development/protocol.md#rejoining)",
    script: "clone_since_the_vote_is_needed.txt",
  },
  {
    name: "concurrent-rewinds-count-each-other",
    file: REWIND,
    find: "    if (id === leader || peer.status.streaming) streaming.push(id);",
    replace: "    streaming.push(id);",
    why: "A node that is about to rewind does not count as a voter for another rewind (docs/development/protocol.md#rejoining)",
    script: "clone_since_the_vote_is_needed.txt",
  },
  {
    name: "starts-half-rewound-data",
    file: "src/core/state/postgres.ts",
    find: 'return data.rewindIncomplete === true ? "rewind_incomplete" : data.present',
    replace: "return data.present",
    why: "PostgreSQL is never started on data from an interrupted rewind (docs/development/protocol.md#rejoining)",
    script: "rewind_crashes.txt",
  },
  {
    name: "failed-rewind-counts-as-data",
    file: REWIND,
    find: '  return remaining === "present" && (before === "rewind_incomplete" || failed === "rewind")\n    ? "rewind_incomplete"\n    : remaining;',
    replace: "  return remaining;",
    why: "Data left by a failed rewind has no valid position (docs/development/protocol.md#rejoining)",
    script: "rewind_crashes.txt",
  },
  {
    name: "votes-immediately-after-reclone",
    file: DAMAGED_WAL,
    find: "  ctx.promise({ nonVoter: true });\n",
    replace: "",
    why: "A node with damaged WAL persists that it is a non-voter before a clone replaces its data (docs/development/protocol.md#damaged-wal)",
    script: "damaged_wal_reclones.txt",
  },
  {
    name: "votes-after-restore-in-place",
    file: DAMAGED_WAL,
    find: "isRestored && !ctx.durable.nonVoter",
    replace: "false",
    why: "A node whose data was restored from a backup persists that it is a non-voter (docs/development/protocol.md#restored-in-place)",
    script: "restored_in_place.txt",
  },
  {
    name: "tries-the-archive-forever",
    file: "src/core/standby/archived_wal.ts",
    find: " || archiveTerm === term",
    replace: "",
    why: "A follower that the WAL archive does not help is cloned (docs/development/protocol.md#rejoining)",
    script: "wal_from_the_archive.txt",
  },
  {
    name: "reclones-without-quorum",
    file: DAMAGED_WAL,
    find: "clone?.term === following.term || hasQuorumWithoutSelf(ctx.state(), following)",
    replace: "true",
    why: "Damaged data is replaced only if the leader has a quorum without this node (docs/development/protocol.md#damaged-wal)",
    script: "damaged_wal_waits.txt",
  },
  {
    name: "reclones-over-other-system-id",
    file: DAMAGED_WAL,
    find: " && durable.systemIdentifier === systemIdentifier",
    replace: "",
    why: "Damaged data with another system identifier is never replaced (docs/development/protocol.md#damaged-wal)",
    script: "damaged_wal_waits.txt",
  },
];
