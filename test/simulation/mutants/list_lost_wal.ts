import type { Mutant } from "./mutant.js";

const LOST_WAL = "src/core/standby/lost_wal.ts";
const CITATION = "(design/rejoining.md#lost-wal)";

/** Guards against WAL that a node has acknowledged and lost. */
export const LOST_WAL_MUTANTS: readonly Mutant[] = [
  {
    name: "votes-with-lost-wal",
    file: LOST_WAL,
    find: "nonVoter: true, ",
    replace: "",
    why: `A node that has flushed more than it can read does not vote ${CITATION}`,
    script: "lost_wal_damage.txt",
  },
  {
    name: "elects-below-committed",
    file: "src/core/proposal/committed.ts",
    find: "isBelow(position, a.committed)",
    replace: "isBelow(position, null)",
    why: `No leader is elected below a position that is known to be committed ${CITATION}`,
    script: "lost_wal_snapshot.txt",
  },
  {
    name: "delayed-status-proves-lost-wal",
    file: "src/core/proposal/committed.ts",
    find: "a.statusPromise <= timeline",
    replace: "a.statusPromise <= timeline && Boolean(0)",
    why: `A status that may predate the commits is no evidence of their loss ${CITATION}`,
    script: "lost_wal_delayed_status.txt",
  },
  {
    name: "late-follow-delays-a-clone",
    file: "src/core/standby/standby_manager.ts",
    find: ", ctx.config.timings.unservedMs / 2)",
    replace: ")",
    why: "An observer that its leader does not serve is cloned after one timeout (design/rejoining.md#rejoining)",
    script: "observer_unserved_with_late_follow.txt",
  },
  {
    name: "clone-deletes-discarded-commits",
    file: "src/core/retention/rule.ts",
    find: "data.hasDiscardedCommits || ",
    replace: "",
    why: `A node keeps committed WAL that its leader lacks ${CITATION}`,
    script: "lost_wal_unnoticed.txt",
  },
  {
    name: "rewinds-discarded-commits",
    file: "src/core/standby/rewind.ts",
    find: " || ctx.durable.discardedCommits !== undefined",
    replace: "",
    why: `A node never rewinds committed WAL that its leader lacks ${CITATION}`,
    script: "lost_wal_unnoticed.txt",
  },
];
