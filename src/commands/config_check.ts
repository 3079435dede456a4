import type { Command } from "commander";
import { prepareClusterCheck, validateWithPostgres } from "../admin_client/configuration/checks.js";
import { versionWarnings } from "../admin_client/configuration/version_warnings.js";
import { writeLines } from "../admin_client/context.js";
import { EXIT, type ExitCode } from "../admin_client/errors.js";
import { addCommonOptions, type CommonOptions, loadCommandConfig } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { renderFields, renderTable, writeJson } from "../cli/output/render.js";
import { dependsOnZones } from "../config/automatic_zone.js";
import { timingBounds } from "../config/bounds.js";
import {
  type ClusterConfig,
  hasCommitGuard,
  membersOf,
  type NodeConfig,
  type RejoinConfig,
} from "../config/cluster_config.js";
import { reportedNode } from "../config/comparison.js";
import { isOnThisHost } from "../config/hosts.js";
import { expectedRuleset, faultTolerance } from "../config/policy.js";
import { formatProblem, type Problem } from "../config/problems.js";
import { selectNode } from "../config/select_node.js";
import { loadProblemLocator } from "../config/source.js";
import { formatKilobytes } from "../config/units.js";
import { witnessBackupWarnings } from "../config/witness_checks.js";
import { hintLine } from "../core/failure.js";
import { failureScenarios, faultToleranceOf } from "../core/quorum/fault_tolerance.js";
import { formatPolicyYaml } from "../core/status/config_drift.js";
import { addConfigImport } from "../features/adoption/config_import.js";
import { lossLines } from "../features/membership/text.js";
import { addSettingsCommands } from "../features/settings/command.js";
import { errorParts } from "../platform/errors.js";
import { checkWatchdogRequirements } from "../platform/process/watchdog_requirements.js";
import { addConfigDiff } from "./config_diff.js";
import { addConfigPrinters } from "./config_print.js";

const EXAMPLES = `
Examples:
  quorate config check                          validate the default configuration file
  quorate config check /etc/quorate.yaml -o json
  quorate config check --details                also show all timeouts derived from timings.detect
  quorate config check --node n1                on n1: also test parameters and pg_hba.conf entries with PostgreSQL, in
                                                a separate directory; reads only the password files of n1`;

interface CheckOptions extends CommonOptions {
  readonly details?: boolean;
}

export function registerConfigCheck(program: Command, context: CliContext): void {
  const config = program
    .command("config")
    .description("change the PostgreSQL settings of all nodes, or check the configuration file");
  const check = config
    .command("check")
    .argument("[file]", "configuration file; same as --config")
    .description("validate a configuration file, and show its problems or a summary");
  check.option("--details", "also show the timeouts derived from timings.detect, and the clone and WAL limits");
  addCommonOptions(check)
    .addHelpText("after", EXAMPLES)
    .action((file: string | undefined, options: CheckOptions) => checkConfig(context, file, options));
  addConfigDiff(config, context);
  addConfigImport(config, context);
  addConfigPrinters(config, context);
  addSettingsCommands(config, context);
}

async function checkConfig(context: CliContext, file: string | undefined, options: CheckOptions): Promise<void> {
  const result = await loadCommandConfig(context, {
    file: file ?? options.config,
    env: context.env,
    secrets: "read",
    node: options.node,
    hosts: context.hosts,
    strict: true,
  });
  const json = options.output === "json";
  const reject = (problems: readonly Problem[], code: ExitCode = EXIT.configuration, format = formatProblem) => {
    for (const problem of problems) writeLines(context.stderr, format(problem));
    if (json) writeJson(context.stdout, { schema: "quorate.config/1", ok: false, problems });
    context.exitWith(code);
  };
  if (result.kind === "refused") return reject(result.problems);
  const { config } = result;
  const lacking = await hostProblems(config, options.node, context);
  if (lacking.length > 0) return reject(lacking);
  // Read the certificate now: validating the node switches to the PostgreSQL user, who may not have access to it.
  const checkCluster = await prepareClusterCheck(context, config);
  let unchecked = config.nodes;
  let awaitingClone: readonly SkippedCheck[] = [];
  if (options.node !== undefined) {
    const selection = selectNode(config, { flag: options.node, hosts: context.hosts });
    if (selection.kind === "refused") {
      const problem: Problem = { file: config.file, line: 1, column: 1, path: "", message: selection.message };
      return reject([problem], EXIT.usage, ({ message }) => message);
    }
    const problems = await validateWithPostgres(context, config, selection.node, true, (names) => {
      const text = `${names.join(", ")}: the files are in the data directory, which only a clone or an adoption fills`;
      awaitingClone = [{ code: AWAITING_CLONE, text, nodes: [selection.node.id] }];
    });
    if (problems !== null && problems.length > 0) return reject(problems);
    if (problems !== null) unchecked = unchecked.filter(({ id }) => id !== selection.node.id);
  }
  const cluster = await checkCluster();
  if (cluster.problems.length > 0) return reject(cluster.problems);
  const warnings = [...result.warnings, ...witnessBackupWarnings(config), ...(await versionWarnings(config))];
  const skipped = [...awaitingClone, ...skippedChecks(unchecked)];
  if (json) return writeJson(context.stdout, { ...describeConfig(config, warnings), not_checked: skipped });
  writeLines(context.stdout, renderConfig(config, warnings, skipped, options.details === true));
  for (const text of cluster.warnings) writeLines(context.stdout, `warning: ${text}`);
}

/** What this host lacks for the selected data node, or by default for one that has its address. */
async function hostProblems(
  { file, nodes }: ClusterConfig,
  selected: string | undefined,
  { hosts }: CliContext,
): Promise<readonly Problem[]> {
  const isLocal = ({ id, host }: NodeConfig) => (selected === undefined ? isOnThisHost(host, hosts) : id === selected);
  const node = nodes.find((each) => !each.witness && isLocal(each));
  const unavailable = node === undefined ? null : await checkWatchdogRequirements();
  if (node === undefined || unavailable === null) return [];
  const { reason, hint } = errorParts(unavailable);
  return [(await loadProblemLocator(file))(node.id, ["host"], `${reason}; ${hint}`)];
}

/** What only `--node` checks, on that node's host. */
const HOST_CHECKS: readonly (readonly [code: string, text: string, applies: (node: NodeConfig) => boolean])[] = [
  ["postgres", "PostgreSQL's parameters and authentication rules", ({ witness }) => !witness],
  ["certificates", "access to the certificate files", ({ tls, http }) => tls !== null || http.cert !== null],
  [
    "backup",
    "the backup tool and repository",
    (node) => !node.witness && (node.backup ?? node.restore_from) !== undefined,
  ],
];

const AWAITING_CLONE = "data_dir_files";

interface SkippedCheck {
  readonly code: string;
  readonly text: string;
  readonly nodes: readonly string[];
}

function skippedChecks(unchecked: readonly NodeConfig[]): SkippedCheck[] {
  return HOST_CHECKS.flatMap(([code, text, applies]) => {
    const nodes = unchecked.filter(applies).map(({ id }) => id);
    return nodes.length === 0 ? [] : [{ code, text, nodes }];
  });
}

function verdictLines(file: string, skipped: readonly SkippedCheck[]): string[] {
  if (skipped.length === 0) return [`${file} is valid`];
  return [
    `${file} is valid as far as it was checked`,
    ...skipped.map(({ text, nodes }) => `not checked on ${nodes.join(", ")}: ${text}`),
    ...(skipped.some(({ code }) => code === AWAITING_CLONE)
      ? [hintLine("a new cluster has no such files. For it, specify paths outside the data directory.")]
      : []),
    ...(skipped.some(({ code }) => code !== AWAITING_CLONE)
      ? [hintLine("run quorate config check --node NAME on the host of each of these nodes.")]
      : []),
  ];
}

function describeConfig(config: ClusterConfig, warnings: readonly Problem[]): object {
  const ruleset = expectedRuleset(config, config.automatic?.zone);
  return {
    schema: "quorate.config/1",
    ok: true,
    file: config.file,
    cluster: config.cluster,
    policy: config.policy,
    regions: config.regions,
    tolerance: faultTolerance(ruleset),
    losses: failureScenarios(ruleset),
    insecure: config.insecure,
    founded: config.founded,
    timings: config.timings,
    bounds: timingBounds(config.timings.detect_ms, membersOf(config.nodes).length),
    nodes: config.nodes.map(reportedNode),
    warnings,
  };
}

const GUARD_TEXTS = [
  [true, "enabled"],
  [false, "disabled: a cancelled commit returns success, and a failover can lose it"],
] as const;

function commitGuardFields({ nodes }: ClusterConfig): [string, string][] {
  const servers = nodes.filter(({ witness }) => !witness);
  return GUARD_TEXTS.flatMap(([isEnabled, text]): [string, string][] => {
    const ids = servers.filter((node) => hasCommitGuard(node) === isEnabled).map(({ id }) => id);
    if (ids.length === 0) return [];
    return [["commit guard", ids.length === servers.length ? text : `${ids.join(", ")}: ${text}`]];
  });
}

function describeSecurity({ insecure, nodes }: ClusterConfig): string {
  if (nodes.some(({ tls }) => tls !== null)) return "mutual TLS";
  return insecure ? "no TLS (insecure: true)" : "loopback only, no TLS";
}

/** Describes which nodes may bootstrap. */
function bootstrapFields({ adopt, founded, nodes, kubernetes }: ClusterConfig): [string, string][] {
  if (kubernetes !== undefined)
    return [["bootstrap", founded ? "disabled" : `once; ConfigMap ${kubernetes.bootstrap_config_map} records it`]];
  if (founded) return [["bootstrap", "disabled (`founded: true`): an empty node waits for a node that has data"]];
  if (adopt === true) return [["bootstrap", "by quorate adopt --from (`adopt: true`)"]];
  const ids = membersOf(nodes)
    .map(({ id }) => id)
    .join(", ");
  return [
    ["bootstrap", `by ${ids}, once all of them are running and empty`],
    ["", "only once: each host then keeps a record outside data_dir"],
  ];
}

function leaseFields({ timings, nodes }: ClusterConfig): [string, string][] {
  const members = membersOf(nodes).length;
  const bounds = timingBounds(timings.detect_ms, members);
  const { suspected_ms, last_coordinator_ms, old_lease_over_ms } = bounds;
  const stalled =
    "a leader whose PostgreSQL hangs or whose commits reach no quorum steps down after about " +
    `${bounds.stalled_leader_yields_ms} ms, if another node can take over`;
  const failover =
    `the first node starts an election ${suspected_ms} ms after losing contact with the leader, the last of ` +
    `${members} after ${last_coordinator_ms} ms`;
  if (bounds.clock_ratio_max === null)
    return [
      ["failover", failover],
      ["", stalled],
    ];
  return [
    ["failover", `${failover}; the old lease expires after ${old_lease_over_ms} ms, so it delays no election`],
    ["", stalled],
    [
      "lease",
      `${timings.lease_ms} ms, renewed every ${timings.lease_renew_ms} ms; a leader that cannot renew it suspends ` +
        `PostgreSQL after ${bounds.isolated_leader_fenced_ms} ms, and fences it ${timings.suspend_limit_ms} ms later`,
    ],
    [
      "stale reads",
      `up to ${bounds.stale_reads_ms} ms after the new leader is established, if clock rates differ by at most ` +
        `${percent(bounds.clock_ratio_max)} %`,
    ],
    [
      "",
      `${bounds.stale_reads_after_thaw_ms} ms if the old leader's processes were frozen, ` +
        `${bounds.stale_reads_after_suspension_ms} ms if its host was suspended`,
    ],
  ];
}

function percent(ratio: number): string {
  return ((ratio - 1) * 100).toFixed(1);
}

function rejoinFields({ nodes }: ClusterConfig): [string, string][] {
  return [...new Set(nodes.map(({ rejoin }) => rejoinText(rejoin)))].map((text) => ["rejoin", text]);
}

function rejoinText({ max_rate_kb_per_s: rate, at_once, keep_wal_kb }: RejoinConfig): string {
  const rateLimit = rate === null ? "unlimited" : `at most ${formatKilobytes(rate)}/s`;
  return (
    `clone rate ${rateLimit}, ${at_once} at a time per source node; at most ${formatKilobytes(keep_wal_kb)} of WAL ` +
    "retained for a node that is down"
  );
}

/** The derived timeouts and limits that `--details` shows. */
function detailFields(config: ClusterConfig): [string, string][] {
  const t = config.timings;
  return [
    ["detect", `a node is suspected after ${t.detect_ms} ms without a heartbeat`],
    ...leaseFields(config),
    ["heartbeat", `${t.heartbeat_ms} ms`],
    [
      "restart",
      `other nodes wait ${t.away_ms} ms for a planned sidecar restart; after a sidecar crash, a primary without a lease is ` +
        `fenced within ${Math.max(t.fuse_ms, t.lease_ms + t.suspend_limit_ms)} ms`,
    ],
    [
      "deadlines",
      `RPC ${t.rpc_deadline_ms} ms, disk ${t.persist_deadline_ms} ms, recruitment ${t.recruit_deadline_ms} ms`,
    ],
    ...rejoinFields(config),
  ];
}

function witnessFields({ nodes }: ClusterConfig): [string, string][] {
  const ids = nodes.filter(({ witness }) => witness).map(({ id }) => id);
  return ids.length === 0
    ? []
    : [["witnesses", `${ids.join(", ")} (voting, with recent WAL only and no PostgreSQL server)`]];
}

function zoneFields({ automatic, policy }: ClusterConfig): [string, string][] {
  if (automatic?.zone !== true || !dependsOnZones(policy)) return [];
  return [["zones", "reported by the nodes, so the above is an estimate; quorate status shows the actual tolerance"]];
}

function regionFields({ regions }: ClusterConfig): [string, string][] {
  if (regions === undefined) return [];
  return [["home region", `${regions.home} (initially); failover to another region is ${regions.failover}`]];
}

function renderConfig(
  config: ClusterConfig,
  warnings: readonly Problem[],
  skipped: readonly SkippedCheck[],
  details: boolean,
): string {
  const ruleset = expectedRuleset(config, config.automatic?.zone);
  const { copies } = faultToleranceOf(ruleset);
  const members = ruleset.members.length;
  const failoverText = `starts ${config.timings.detect_ms} ms after contact with the leader is lost (all timeouts: --details)`;
  const failover: [string, string] = ["failover", failoverText];
  const fields: [string, string][] = [
    ["cluster", config.cluster],
    [
      "policy",
      `${formatPolicyYaml(config.policy)}: a commit is acknowledged once ${copies} of ${members} nodes have flushed it`,
    ],
    ...lossLines(failureScenarios(ruleset), members),
    ...zoneFields(config),
    ...regionFields(config),
    ...witnessFields(config),
    ...bootstrapFields(config),
    ...commitGuardFields(config),
    ["sidecar traffic", describeSecurity(config)],
    ...(details ? detailFields(config) : [failover]),
  ];
  const rows = config.nodes.map((node) => [
    node.id,
    `${node.host}:${node.port}`,
    `${node.host}:${node.postgres.port}`,
    node.http.port === null
      ? "none"
      : `${node.http.https === "disabled" ? "" : "https://"}${node.http.host ?? node.host}:${node.http.port}`,
    node.data_dir,
    Object.entries(node.labels)
      .map(([name, value]) => `${name}=${value}`)
      .join(","),
  ]);
  return [
    ...verdictLines(config.file, skipped),
    "",
    renderFields(fields),
    "",
    renderTable(["node", "sidecar", "postgres", "http", "data_dir", "labels"], rows),
    ...(warnings.length === 0 ? [] : ["", ...warnings.map((warning) => `warning: ${formatProblem(warning)}`)]),
  ].join("\n");
}
