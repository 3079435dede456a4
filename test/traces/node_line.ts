import { statusOf } from "../../src/core/status/status.js";
import { reasonToRenew } from "../../src/core/view/rejoin.js";
import { formatPosition } from "../../src/core/wal/position.js";
import type { Machine } from "./machine.js";

/** Formats the state of a node in one line, for the `show` command. */
export function nodeLine({ id, loop, postgres }: Machine): string {
  const log =
    postgres.data === "absent" ? "no data" : `${formatPosition(postgres.position)} [${logText(postgres.log)}]`;
  if (loop === null) return `${id} is down; ${log}`;
  const { durable, volatile } = loop.state;
  const { leading, following, blocked, election } = volatile;
  const role =
    leading !== null
      ? `leads ${leading.term} (${leading.stage})`
      : following !== null
        ? `follows ${following.leader}@${following.term}`
        : "has no leader";
  const rest = [
    election.stage === "idle" ? "" : `, ${election.stage} ${election.term}`,
    blocked === null ? "" : `, blocked: ${blocked.code}`,
    durable.rewindsFrom !== undefined ? ", position only" : durable.nonVoter ? ", non-voter" : "",
    durable.conditionalVote === true && !durable.nonVoter ? ", conditional vote" : "",
    durable.forceRemoved === true ? ", force-removed" : "",
    durable.pause.paused ? ", PAUSED" : "",
    volatile.leaderTransfer === null ? "" : `, ${volatile.leaderTransfer.kind} ${volatile.leaderTransfer.stage}`,
    postgres.isSuspended ? ", suspended" : volatile.postgres.clientAccess === "open" ? ", accepts clients" : "",
  ].join("");
  return `${id} ${role}, promised ${durable.promise.term}${rest}; ${log}`;
}

/** Formats whether a node is a voter and, if not, the fields that explain why, for the `vote` command. */
export function voteLine({ id, loop }: Machine): string {
  if (loop === null) throw new Error(`${id} is not running`);
  if (statusOf(loop.state).voter) return `${id} votes`;
  const { data, clone, clonesFailed, walDamage } = loop.state.volatile.postgres;
  const fields = [
    `data=${data}`,
    `non_voter=${loop.state.durable.nonVoter}`,
    `clone_source=${clone?.source ?? null}`,
    `clones_failed=${clonesFailed.length}`,
    `clone_blocked=${walDamage?.blocker != null}`,
  ];
  return `${id} does not vote: ${fields.join(" ")}`;
}

/** Formats whether a node reports durable reads, for the `reads` command. */
export function readsLine({ id, loop }: Machine): string {
  if (loop === null) throw new Error(`${id} is not running`);
  return `${id} durable_reads=${statusOf(loop.state).durableReads === true}`;
}

export function logText(log: Machine["postgres"]["log"]): string {
  let timeline = 0n;
  const words: string[] = [];
  for (const entry of log) {
    if (entry.timeline !== timeline) words.push(`${entry.timeline}:`);
    timeline = entry.timeline;
    if (entry.write !== null) words.push(entry.write);
    if (entry.record !== null)
      words.push(`${entry.record.state}(${entry.record.number.term},${entry.record.number.subterm})`);
  }
  return words.join(" ");
}

/** Formats whether a node would accept a new incarnation, for the `may-rejoin` command. */
export function rejoinLine({ id, loop }: Machine): string {
  if (loop === null) throw new Error(`${id} is not running`);
  return `${id} reason_to_renew=${reasonToRenew(loop.state)}`;
}

export function problemsLine({ id, loop }: Machine): string {
  const codes = loop === null ? [] : (statusOf(loop.state).problems ?? []).map(({ code }) => code);
  return `${id} reports ${codes.join(" ") || "no problem"}`;
}
