/** The text output of `quorate force-remove`, `lost` and `rejoin`. */

import { describeSets } from "../../admin_client/analysis/what_if.js";
import { formatRefusal } from "../../admin_client/refusal.js";
import { renderTable } from "../../cli/output/render.js";
import { formatPolicyYaml } from "../../core/status/config_drift.js";
import { describeFaultTolerance } from "../../core/status/fault_tolerance_summary.js";
import { formatBytes } from "../../platform/format.js";
import type { LostHead } from "./command/lost/lost.js";
import type { MissingAfter } from "./command/lost/missing_after.js";
import { type ForceRemovalPlan, joinNames, type PlanJson } from "./decide/force_removal.js";
import type { RejoinPlan } from "./decide/rejoin.js";
import type { LostRow, LostTransaction } from "./schema/lost.js";
import type { RejoinJson } from "./schema/rejoin.js";
import type { ForceRemovalJson, OpenSnapshotJson } from "./schema.js";
import { formatSources } from "./text/last_copy.js";

type Table = LostTransaction["tables"][number];

const KINDS = ["inserts", "updates", "deletes", "truncates"] as const;

export function formatLostSummary({ term, complete, problems, nodes, summary }: LostHead): string {
  if (term === null) return "no node has been force-removed, so no commit was discarded";
  const { transactions, with_ddl, first_commit, last_commit, tables } = summary;
  const count = `${complete ? "" : "at least "}${transactions}${with_ddl > 0 ? ` (${with_ddl} with DDL)` : ""}`;
  const rows = tables.map((table) => [
    databaseName(table),
    tableName(table),
    ...KINDS.map((kind) => String(table[kind])),
    table.ddl ? "yes" : "no",
  ]);
  return [
    `committed transactions discarded by the forced removal in term ${term}: ${count}`,
    ...(first_commit === null ? [] : [`committed from ${first_commit} to ${last_commit}`]),
    ...problems.map(
      ({ node, text }) => `incomplete: ${node === null || text.includes(node) ? "" : `${node}: `}${text}`,
    ),
    ...nodes.map(({ node, branch, end, wal_from, directory }) =>
      wal_from === null
        ? `${node}: no WAL after the branch point`
        : `${node}: branched from timeline ${branch.timeline} at ${branch.lsn}, and ends on timeline ${end.timeline} ` +
          `at ${end.lsn}; WAL and report saved in ${directory}`,
    ),
    ...(rows.length === 0
      ? []
      : ["", renderTable(["DATABASE", "TABLE", ...KINDS.map((kind) => kind.toUpperCase()), "DDL"], rows)]),
  ].join("\n");
}

export const TRANSACTIONS_HEAD = transactionLine("XID", "COMMITTED", "DATABASE", "CHANGES");

export function formatLostTransaction(transaction: LostTransaction): string {
  const { xid, committed_at, ddl, partial, tables } = transaction;
  const changes = tables.map((table) => {
    const counts = KINDS.filter((kind) => table[kind] > 0).map((kind) => `${kind} ${table[kind]}`);
    return `${tableName(table)}: ${[...counts, ...(table.ddl ? ["DDL"] : [])].join(", ")}`;
  });
  if (ddl && !tables.some((table) => table.ddl)) changes.push("DDL");
  if (partial) changes.push("earlier changes unknown");
  return transactionLine(String(xid), committed_at, databaseName(transaction), changes.join("; "));
}

export function formatLostRow({ xid, database, table, values, unread }: LostRow): string {
  return `${String(xid).padEnd(10)}  ${database}  ${table}  ${unread ? `not read: ${unread.text}` : JSON.stringify(values)}`;
}

function transactionLine(xid: string, time: string, database: string, changes: string): string {
  return `${xid.padEnd(10)}  ${time.padEnd(27)}  ${database.padEnd(8)}  ${changes}`;
}

function databaseName({ database, database_oid }: Pick<LostTransaction, "database" | "database_oid">): string {
  return database ?? (database_oid === 0 ? "-" : `OID ${database_oid}`);
}

function tableName({ table, oid, partition_of }: Table): string {
  return table === null
    ? `relfilenode ${oid}`
    : partition_of === null
      ? table
      : `${table} (partition of ${partition_of})`;
}

export function formatMissingAfter(bound: MissingAfter | null | undefined): string {
  return bound == null
    ? "the time after which commits may be missing is unknown: no remaining node reported a commit in its recent WAL"
    : `commits acknowledged after ${bound.time} may be missing; all earlier ones are kept (by the old primary's ` +
        `clock, from the WAL of ${bound.node})`;
}

export function formatForceRemovalPlan({ gone, ruleset, json }: ForceRemovalPlan): string {
  const { remaining, newest, last_heard, stranded = [] } = json;
  const left = remaining.length === 1 ? `${remaining[0]} continues alone` : `${joinNames(remaining)} continue`;
  return [
    `${joinNames(gone)} will be removed permanently, and ${left} with the policy ${formatPolicyYaml(ruleset.policy)}: ` +
      `${describeFaultTolerance(ruleset)}`,
    formatLoss(json),
    ...stranded.map(
      (id) =>
        `witness ${id} has newer WAL that no data node can fetch. Its commits will be missing from the database; ${id} ` +
        "keeps the files in data_dir/wal.discarded.TERM",
    ),
    `most recent ${stranded.length === 0 ? "remaining" : "usable"} WAL: ${newest.node}, timeline ${newest.timeline ?? "?"}, up to ` +
      `${newest.flush_lsn ?? "?"}${remaining.includes(newest.node) ? "" : " (an observer: the next leader fetches the WAL from it)"}`,
    ...last_heard.map(formatLastKnownPosition),
  ].join("\n");
}

function formatLoss({ lost_with, commits_missing, missing_after }: PlanJson): string {
  if (lost_with.length === 0) return "no data loss: every acknowledged commit is on a remaining node";
  const loss =
    commits_missing === true
      ? "data loss: the remaining nodes lack WAL that a quorum had acknowledged"
      : "possible data loss: acknowledged commits that the new leader cannot fetch will be lost. A commit could be " +
        `acknowledged by ${describeSets(lost_with)} alone`;
  return `${loss}\n${formatMissingAfter(missing_after)}`;
}

function formatLastKnownPosition({
  node,
  timeline,
  flush_lsn,
  seen_age_ms,
  ahead_bytes,
}: PlanJson["last_heard"][number]): string {
  if (flush_lsn === null) return `${node}: last WAL position is unknown to all responding nodes`;
  const age = seen_age_ms === null ? "some time" : `${Math.round(seen_age_ms / 1000)} s`;
  // The position may be older than the remaining WAL, and is never an upper bound.
  if (ahead_bytes === 0) return `${node}: last contact ${age} ago; the end of its WAL is unknown`;
  const comparison =
    ahead_bytes === null ? `on timeline ${timeline}` : `${ahead_bytes} bytes ahead of the remaining WAL`;
  return `${node}: last contact ${age} ago, at ${flush_lsn}, ${comparison}; its WAL may extend further`;
}

export function formatForceRemoval(json: ForceRemovalJson): string {
  const { ok, leader, term, refusal, reason, took_ms, dry_run, plan, missing_after, next_step } = json;
  const leaderText = leader === null ? "no leader is known" : `${leader} is the leader in term ${term}`;
  const sources = json.last_copy === undefined ? "" : `${formatSources(json.last_copy)}\n\n`;
  if (!ok) return refusal !== null ? sources + formatRefusal(refusal) : `${leaderText}: ${reason}`;
  if (dry_run) return "dry run: nothing was changed";
  const loss =
    plan?.lost_with.length === 0
      ? "no acknowledged commit is missing"
      : `${formatMissingAfter(missing_after)}\nif the removed nodes return, quorate lost-commits lists the missing commits`;
  return `${leaderText} (took ${took_ms} ms)\n${loss}\nnext: ${next_step}`;
}

export function formatOpenSnapshot(json: OpenSnapshotJson): string {
  const { ok, leader, term, refusal, reason, took_ms, dry_run, next_step } = json;
  if (!ok) return refusal === null ? `${reason}` : formatRefusal(refusal);
  if (dry_run) return "dry run: nothing was changed";
  const next = next_step == null ? "" : `\nnext: ${next_step}`;
  return `${leader} is the leader of the copy in term ${term} (took ${took_ms} ms)${next}`;
}

export function formatRejoinPlan({ leader, nodes, remaining, cloneBytes, change }: RejoinPlan): string {
  const lines = nodes.map(({ node, state, steps }) => {
    const copy = node.witness ? "copy the recent WAL" : `clone about ${formatBytes(cloneBytes)}`;
    const hasOldData = steps.includes("renew") || state.old_data.length > 0;
    const parts = [
      ...(steps.includes("renew") ? ["save the lost commits"] : []),
      ...(hasOldData ? [`${steps.includes("discard") ? "DELETE" : "keep"} the old data directory`] : []),
      ...(state.unsaved_data ?? []).map((dir) => `LOSE any unsaved commits in ${dir}`),
      ...(steps.includes("renew") || steps.includes("join") ? [copy] : []),
      ...(steps.includes("join") ? ["become a member"] : []),
    ];
    return `${node.id}: ${parts.join(", ")}`;
  });
  if (remaining.length > 0) lines.push(`not included, and still force-removed: ${remaining.join(", ")}`);
  if (change !== null) lines.push(change.note, `${leader.id} remains the leader`);
  else if (nodes.some(({ steps }) => steps.includes("join")))
    lines.push("automatic.membership adds the nodes and applies the policy of the configuration file");
  return lines.join("\n");
}

export function formatRejoin({ refusal, dry_run, nodes, leader, took_ms, next_step }: RejoinJson): string {
  if (refusal !== null) return formatRefusal(refusal);
  if (nodes.length === 0) return "no node needs to rejoin; nothing was changed";
  if (dry_run) return "dry run: nothing was changed";
  const lines = nodes.map(({ id, steps, old_data, lost }) => {
    const parts = [
      steps.includes("join") ? "member again" : steps.includes("renew") ? "streaming again" : null,
      lost === null ? null : `${lost.transactions} lost transactions saved in ${lost.directory}`,
      old_data.length === 0 ? "no old data kept" : `old data in ${old_data.join(" and ")}`,
    ];
    return `${id}: ${parts.filter((part) => part !== null).join("; ")}`;
  });
  const next = next_step === null ? [] : [`next: ${next_step}`];
  return [...lines, `${leader} is the leader (took ${took_ms} ms)`, ...next].join("\n");
}
