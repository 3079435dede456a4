import type { Mutant } from "./mutant.js";

const DURABLE_READS = "src/core/term/durable_reads.ts";
const DOCS = "(design/leases.md#reads-on-standbys)";

/** Guards of I15, and of the report on which `/replica?durable` is based. */
export const DURABLE_READS_MUTANTS: readonly Mutant[] = [
  {
    name: "reads-open-with-contested-wal",
    file: DURABLE_READS,
    find: "return !isContested(",
    replace: "return Boolean(1) || !isContested(",
    why: `A standby opens client access only when none of its WAL is contested ${DOCS}`,
    script: "standby_reads_start_contested.txt",
  },
  {
    name: "reads-receive-contested-wal",
    file: DURABLE_READS,
    find: "if (!isContested(ctx, following, finalPosition.position.lsn + 1n))",
    replace: "if (Boolean(1))",
    why: `A standby closes client access before it receives contested WAL ${DOCS}`,
    script: "standby_reads_figure_8.txt",
  },
  {
    name: "reads-during-catch-up",
    file: DURABLE_READS,
    find: "id !== ctx.self && isQuorumWith(",
    replace: "id !== ctx.self && Boolean(0) && isQuorumWith(",
    why: `A candidate closes client access before it catches up ${DOCS}`,
    script: "switchover_catches_up_from_ineligible.txt",
  },
  {
    name: "reads-durable-without-quorum",
    file: DURABLE_READS,
    find: "return isMember && satisfiedAll(",
    replace: "return isMember || satisfiedAll(",
    why: `Reads are durable only if the standby and its leader satisfy every ruleset in effect ${DOCS}`,
    script: "standby_reads_report.txt",
  },
  {
    name: "reads-durable-before-replaying-a-change",
    file: DURABLE_READS,
    find: "if (status !== null && !isQuorumWith(",
    replace: "if (status !== null && Boolean(0) && !isQuorumWith(",
    why: `The rulesets that the leader reports count before the standby has read them ${DOCS}`,
    script: "standby_reads_report.txt",
  },
  {
    name: "reads-durable-with-interim-receiver",
    file: DURABLE_READS,
    find: "if (postgres.relay.isInterim)",
    replace: "if (Boolean(0))",
    why: `PostgreSQL can replay a write of the interim receiver before it is on disk ${DOCS}`,
    script: "standby_reads_interim_receiver.txt",
  },
  {
    name: "reads-durable-until-the-next-poll",
    file: "src/core/standby/standby_manager.ts",
    find: "{ isInterim: true }",
    replace: "{}",
    why: `The report of durable reads ends before the interim receiver starts ${DOCS}`,
    script: "standby_reads_interim_receiver.txt",
  },
];
