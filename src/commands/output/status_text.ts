/** The text output of `quorate status`. */

import { poolerLines, problemLines, restartHint, settingLines } from "../../admin_client/analysis/pending_settings.js";
import { rejoinProgress } from "../../admin_client/analysis/rejoin_progress.js";
import { standbyCacheFields } from "../../admin_client/analysis/standby_caches.js";
import { adminRequestLines, describeDataCopies } from "../../admin_client/analysis/status_summary.js";
import { describeSuccessors } from "../../admin_client/analysis/takeover_summary.js";
import { describeUnsupervised } from "../../admin_client/analysis/unsupervised.js";
import type { StatusResponse } from "../../admin_client/sidecars/status_query.js";
import { renderFields, renderTable } from "../../cli/output/render.js";
import type { Paint } from "../../cli/output/terminal.js";
import { formatApplyDelay } from "../../config/apply_delay.js";
import { withHint } from "../../core/failure.js";
import { joinMessages, PARTITION_HINT } from "../../core/hints.js";
import { isOnlyWarning } from "../../core/messages/status_codes.js";
import { isUnsupportedVersion } from "../../core/releases.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { regionOf } from "../../core/ruleset/regions.js";
import { clusterState, hasPostgres, headline, isNodeHealthy } from "../../core/status/cluster_state.js";
import { formatPolicyYaml } from "../../core/status/config_drift.js";
import { backupFields } from "../../features/backup/text.js";
import { restoredCopyFields } from "../../features/restore/text.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { formatBytes, formatDuration, formatMegabytes, formatSeconds } from "../../platform/format.js";

const PAUSED = "PAUSED: automatic failover is disabled";
/** A shorter replay does not change the displayed time. */
const MIN_DISPLAYED_REPLAY_MS = 50;

export function formatClusterState(status: StatusJson, answers: readonly StatusResponse[], paint: Paint): string {
  if (answers.every((a) => a.status === null))
    return paint("red", `no sidecar responded${status.unsupervised === undefined ? "" : `; ${headline(status)}`}`);
  const colour = ({ healthy: "green", degraded: "yellow", no_leader: "red" } as const)[clusterState(status)];
  return paint(colour, headline(status));
}

function leaseField({ lease }: StatusJson): [string, string][] {
  if (lease == null) return [];
  const left = lease.left_ms === null ? "no follower required" : `valid for ${lease.left_ms} ms without renewal`;
  return [["lease", lease.lacks.length === 0 ? left : `${left}; not recently renewed by ${lease.lacks.join(" and ")}`]];
}

export function postgresText(node: StatusJson["nodes"][number]): string {
  const { postgres, rejoin } = node;
  const { percent } = rejoinProgress(rejoin);
  if (!hasPostgres(node) && postgres === "running") return "-";
  const isRejoining = postgres === "cloning" || postgres === "rewinding";
  return `${postgres ?? "?"}${isRejoining && percent !== null ? ` ${percent} %` : ""}`;
}

/**
 * Shows the value for `recovery_target_timeline`, because `latest` may select a timeline that never had a leader
 * (design/postgres.md#trap-9).
 */
function timelineFields({ timeline }: StatusJson): [string, string][] {
  if (timeline == null) return [];
  const { id, parent, switch_lsn } = timeline;
  const left = parent === null || switch_lsn === null ? "" : `, forked from timeline ${parent} at ${switch_lsn}`;
  return [["timeline", `${id}${left}`]];
}

function failoverFields({ failover_estimate: estimate }: StatusJson): [string, string][] {
  if (estimate == null) return [];
  const { candidate, total_ms, replay_ms, replay_bytes, replay_percent, rate_measured } = estimate;
  const time = total_ms < 10_000 ? formatSeconds(total_ms) : formatDuration(total_ms);
  const rate = rate_measured ? "" : " (replay rate not measured yet)";
  const backlog = formatBytes(replay_bytes);
  if (replay_percent !== null)
    return [
      ["failover", `${candidate} is replaying WAL: ${replay_percent} %, ${backlog} and about ${time} left${rate}`],
    ];
  const replay = replay_ms < MIN_DISPLAYED_REPLAY_MS ? "" : `, ${candidate} has ${backlog} to replay${rate}`;
  return [["expected failover", `about ${time} plus client reconnection${replay}`]];
}

function settingsFields({ nodes }: StatusJson): [string, string][] {
  const newest = Math.max(0, ...nodes.map(({ settings_version = 0 }) => settings_version));
  if (newest === 0) return [];
  const behind = nodes.filter(({ settings_version = newest }) => settings_version < newest).map(({ id }) => id);
  return [["settings", `version ${newest}${behind.length === 0 ? "" : `, not yet applied on ${behind.join(", ")}`}`]];
}

function commitGuardFields({ nodes }: StatusJson): [string, string][] {
  if (nodes.every(({ commit_guard }) => commit_guard === undefined)) return [];
  const list = (label: string, isActive: boolean) => {
    const matching = nodes.filter((node) => hasPostgres(node) && (node.commit_guard ?? false) === isActive);
    return matching.length === 0 ? [] : [`${label} on ${matching.map(({ id }) => id).join(", ")}`];
  };
  return [["commit guard", [...list("active", true), ...list("not confirmed", false)].join("; ")]];
}

function homeFields({ ruleset }: StatusJson): [string, string][] {
  const { regions } = ruleset ?? {};
  return regions === undefined
    ? []
    : [["home region", `${regions.home}, ${regions.failover} failover to other regions`]];
}

function poolerFields({ poolers = [] }: StatusJson): [string, string][] {
  return poolers.length === 0 ? [] : [["poolers", poolers.map(({ name }) => name).join(", ")]];
}

/** Shows the ruleset change in progress, and the synchronous standbys that apply during it. */
function changeFields({ change, enforced }: StatusJson): (readonly [string, string])[] {
  if (change == null) return [];
  const waits = change.waits_for === null ? "" : `: ${change.waits_for}`;
  const fields: (readonly [string, string])[] = [
    ["change", `${change.stage}${waits}`],
    ["new members", `${change.cohort.join(", ")} (${change.cause})`],
  ];
  if (enforced != null && !enforced.exact)
    fields.push(["synchronous standbys", `${enforced.names}, stricter than the policy until the change completes`]);
  return fields;
}

const UNDECIDED_CHANGE = "(a change of the policy or members is undecided, and may be rolled back)";

/** The fields above the node table, except for the cluster state. */
export function summaryFields(status: StatusJson): (readonly [string, string])[] {
  const { ruleset, leader, term, established, survives, uri } = status;
  const copies = describeDataCopies(status);
  const successors = describeSuccessors(status);
  const read = ruleset === null ? null : readPolicy(ruleset.policy);
  const policy = read?.ok ? formatPolicyYaml(read.policy) : ruleset === null ? "-" : JSON.stringify(ruleset.policy);
  return [
    ["leader", leader === null ? "none" : `${leader}, term ${term}${established ? "" : ", not established yet"}`],
    ...leaseField(status),
    ["policy", ruleset?.also === undefined ? policy : `${policy} ${UNDECIDED_CHANGE}`],
    ...commitGuardFields(status),
    ...homeFields(status),
    [
      "tolerates loss of",
      survives.length === 0
        ? ruleset === null
          ? "unknown"
          : "nothing"
        : survives.map((s) => s.join(" and ")).join(", or "),
    ],
    ...(successors === null ? [] : ([["could take over", successors]] as const)),
    ...failoverFields(status),
    ...standbyCacheFields(status.standby_caches),
    ...(copies === null ? [] : ([["copies of the data", copies]] as const)),
    ...changeFields(status),
    ...timelineFields(status),
    ...backupFields(status.backup),
    ...restoredCopyFields(status.restored_copies),
    ...settingsFields(status),
    ...poolerFields(status),
    ...(uri === null ? [] : ([["connect", "run quorate uri --driver libpq -U ROLE -d DATABASE"]] as const)),
  ];
}

/** Describes why a node is not a full member, and its clone or rewind progress. Empty for a healthy node. */
export function nodeDetails(node: StatusJson["nodes"][number], answers: readonly StatusResponse[]): string[] {
  const age = node.reachable ? null : node.seen_age_ms;
  const lastContact = age === null ? null : `last heartbeat ${formatDuration(age)} ago`;
  const isReplaying = node.acknowledges_commits === true && node.promotable === false && node.eligible && node.voter;
  const readiness = isReplaying ? "acknowledges commits, not ready to be promoted" : null;
  return [
    node.work &&
      `${node.work.step.replaceAll("_", " ")} for ${formatDuration(node.work.age_ms)}${node.work.stalled ? ", not advancing" : ""}`,
    readiness,
    node.reachable && node.takeover?.state === "unchecked" && "its first checks have not finished",
    node.why_not ?? answers.find((a) => a.id === node.id)?.reason,
    lastContact,
    rejoinProgress(node.rejoin).line,
  ].flatMap((message) => message || []);
}

export function nodeDetail(node: StatusJson["nodes"][number], answers: readonly StatusResponse[]): string {
  return joinMessages(nodeDetails(node, answers));
}

function formatReplayLag({ replay_lag_bytes, apply_delay_ms }: StatusJson["nodes"][number]): string {
  if (apply_delay_ms !== undefined) return `delayed ${formatApplyDelay(apply_delay_ms)}`;
  return replay_lag_bytes == null ? "-" : formatBytes(replay_lag_bytes);
}

/** Formats the free disk space in whole GB or MB. */
function formatFreeSpace({ free_bytes }: StatusJson["nodes"][number]): string {
  if (free_bytes == null) return "-";
  const gb = Math.floor(free_bytes / 2 ** 30);
  return gb >= 10 ? `${gb} GB` : formatMegabytes(free_bytes, Math.floor);
}

/** During bootstrap, the first leader must initialize its data directory before other nodes can clone it. */
function bootstrapLines({ blocked, leader, established, ruleset }: StatusJson): string[] {
  if (blocked !== null || leader === null || established || ruleset !== null) return [];
  return [`next: wait a few seconds for ${leader} to bootstrap the cluster; quorate watch shows the progress`];
}

/** The sidecar's own hint assumes that the missing nodes can return. */
function quorumLossLines({ blocked, nodes }: StatusJson): string[] {
  if (blocked?.code !== "not_enough" || nodes.some(({ id, reachable }) => reachable && blocked.missing.includes(id)))
    return [];
  return [
    PARTITION_HINT,
    "only if these nodes are permanently lost: quorate explain shows how to recover with quorate force-remove",
  ];
}

/** The next step for each member that makes the cluster degraded without a problem, which would have its own hint. */
function memberLines(status: StatusJson): string[] {
  if (status.blocked !== null || clusterState(status) !== "degraded") return [];
  return status.nodes
    .filter((node) => status.ruleset?.cohort.includes(node.id) === true && !isNodeHealthy(status, node))
    .filter(({ id, troubles }) => id !== status.unsupervised?.node && (troubles ?? []).every(isOnlyWarning))
    .filter(({ quorate_version }) => quorate_version == null || !isUnsupportedVersion(quorate_version))
    .map(({ id, host, reachable }) =>
      reachable
        ? `next: if ${id} does not recover by itself, run quorate explain and read the log of its sidecar`
        : `next: check that the sidecar of ${id} is running on ${host}, and that the other nodes can reach it`,
    );
}

function blockedLines(status: StatusJson, paint: Paint): string[] {
  const { blocked } = status;
  if (blocked === null) return [];
  return [`${paint("red", "blocked")}: ${blocked.reason}`, `next: ${blocked.next_step}`, ...quorumLossLines(status)];
}

function unsupervisedLines(unsupervised: NonNullable<StatusJson["unsupervised"]>, paint: Paint): string[] {
  const { text, next } = describeUnsupervised(unsupervised);
  return [`${paint("red", "problem")}: ${text}`, `next: ${next}`];
}

/** Lists problems and next steps, the most urgent first. */
export function adviceLines(status: StatusJson, paint: Paint): string[] {
  const { paused, blocked } = status;
  const settings = settingLines(status);
  const next = settings.length === 0 ? null : restartHint(status);
  return [
    ...(paused
      ? [paint("red", blocked?.code === "uninstalled" ? PAUSED : withHint(PAUSED, "run quorate resume", "open"))]
      : []),
    ...(status.unsupervised === undefined
      ? blockedLines(status, paint)
      : unsupervisedLines(status.unsupervised, paint)),
    ...bootstrapLines(status),
    ...memberLines(status),
    ...adminRequestLines(status),
    ...[...problemLines(status, "problem"), ...poolerLines(status, "problem")].map(
      (line) => `${paint("yellow", "problem")}: ${line}`,
    ),
    ...settings,
    ...(next === null ? [] : [`next: ${next}`]),
    ...[...problemLines(status, "warning"), ...poolerLines(status, "warning"), ...(status.warnings ?? [])].map(
      (text) => `${paint("yellow", "warning")}: ${text}`,
    ),
  ];
}

export function renderStatus(status: StatusJson, answers: readonly StatusResponse[], paint: Paint): string {
  const head = renderFields([
    ["cluster", `${status.cluster}  ${formatClusterState(status, answers, paint)}`],
    ...summaryFields(status),
  ]);
  const regionColumn = (text: string) => (status.nodes.some((n) => regionOf(n) !== null) ? [text] : []);
  const rows = status.nodes.map((n) => [
    n.id,
    ...regionColumn(regionOf(n) ?? "-"),
    n.role,
    postgresText(n),
    `${n.host}:${n.port}`,
    n.timeline === null ? "-" : String(n.timeline),
    n.flush_lsn ?? "-",
    n.lag_bytes === null ? "-" : `${n.lag_bytes} B`,
    formatReplayLag(n),
    formatFreeSpace(n),
    hasPostgres(n) ? (n.version ?? "unknown") : "-",
    n.quorate_version ?? "unknown",
    nodeDetail(n, answers) || (n.upstream == null || n.upstream === status.leader ? "" : `via ${n.upstream}`),
  ]);
  const table = renderTable(
    [
      "node",
      ...regionColumn("region"),
      "role",
      "postgres",
      "address",
      "timeline",
      "flushed",
      "behind",
      "replay lag",
      "free",
      "pg",
      "quorate",
      "",
    ],
    rows,
  );
  // Show a pause first, because it is easily forgotten.
  const [first, ...others] = adviceLines(status, paint);
  const above = status.paused && first !== undefined ? `${first}\n\n` : "";
  const below = (status.paused ? others : [first, ...others]).filter((line) => line !== undefined);
  return `${above}${head}\n\n${table}\n${below.length === 0 ? "" : `\n${below.join("\n")}\n`}`;
}
