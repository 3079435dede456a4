import type { Command } from "commander";
import { differencesHere, refusedByPostgres } from "../../admin/configuration/checks.js";
import { writeLines } from "../../admin/context.js";
import { EXIT } from "../../admin/errors.js";
import { boundsOf } from "../../config/bounds.js";
import { type ClusterConfig, membersOf, type NodeConfig, type RejoinConfig } from "../../config/cluster_config.js";
import { foundingRules, toleranceOf } from "../../config/policy.js";
import { formatProblem, type Problem } from "../../config/problems.js";
import { selectNode } from "../../config/select_node.js";
import { kilobytesText } from "../../config/units.js";
import { lossesOf, survivalOf } from "../../core/quorum/survival.js";
import { policyWritten } from "../../core/status/configured.js";
import { addCommonOptions, type CommonOptions, loadNamed } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { lossLines } from "../output/policy_text.js";
import { renderFields, renderTable, writeJson } from "../output/render.js";
import { addConfigDiff } from "./config_diff.js";

const EXAMPLES = `
Examples:
  quorate config check                          quorate.yaml of this folder
  quorate config check /etc/quorate.yaml -o json
  quorate config check --details                also every time that follows from \`detect\`
  quorate config check --node n1                on n1: its Postgres tries the settings and hba lines, in a folder of its own;
                                                reads the password files of n1 only`;

interface CheckOptions extends CommonOptions {
  readonly details?: boolean;
}

export function registerConfigCheck(program: Command, context: CliContext): void {
  const config = program
    .command("config")
    .description("check a configuration without starting anything, or compare it with those in force");
  const check = config
    .command("check")
    .argument("[file]", "the configuration; the same as --config")
    .description("print all problems of a configuration, or what it means");
  check.option("--details", "also the times that follow from `detect`, and what a returning node costs");
  addCommonOptions(check)
    .addHelpText("after", EXAMPLES)
    .action((file: string | undefined, options: CheckOptions) => checkConfig(context, file, options));
  addConfigDiff(config, context);
}

async function checkConfig(context: CliContext, file: string | undefined, options: CheckOptions): Promise<void> {
  const result = await loadNamed(context, {
    file: file ?? options.config,
    env: context.env,
    secrets: "read",
    node: options.node,
    hosts: context.hosts,
  });
  const json = options.output === "json";
  if (result.kind === "refused") {
    for (const problem of result.problems) writeLines(context.stderr, formatProblem(problem));
    if (json) writeJson(context.stdout, { schema: "quorate.config/1", ok: false, problems: result.problems });
    context.exitWith(EXIT.configuration);
    return;
  }
  const { config, warnings } = result;
  // Postgres' user, whom the trial of a node leaves, may not be able to read the certificate.
  const askHere = json ? null : await differencesHere(context, config);
  if (options.node !== undefined) {
    const selection = selectNode(config, { flag: options.node, hosts: context.hosts });
    if (selection.kind === "refused") {
      writeLines(context.stderr, selection.message);
      const problem: Problem = { file: config.file, line: 1, column: 1, path: "", message: selection.message };
      if (json) writeJson(context.stdout, { schema: "quorate.config/1", ok: false, problems: [problem] });
      context.exitWith(EXIT.usage);
      return;
    }
    if (await isRefused(context, config, selection.node, json)) return;
  }
  if (json) writeJson(context.stdout, describeConfig(config, warnings));
  else writeLines(context.stdout, renderConfig(config, warnings, options.details === true));
  for (const text of (await askHere?.()) ?? []) writeLines(context.stdout, `warning: ${text}`);
}

/** Prints what this machine's Postgres refuses of the node's configuration. */
async function isRefused(
  context: CliContext,
  config: ClusterConfig,
  node: NodeConfig,
  json: boolean,
): Promise<boolean> {
  const problems = await refusedByPostgres(context, config, node);
  if (problems.length === 0) return false;
  for (const problem of problems) writeLines(context.stderr, formatProblem(problem));
  if (json) writeJson(context.stdout, { schema: "quorate.config/1", ok: false, problems });
  context.exitWith(EXIT.configuration);
  return true;
}

function describeConfig(config: ClusterConfig, warnings: readonly Problem[]): object {
  const rules = foundingRules(config.policy, config.nodes);
  return {
    schema: "quorate.config/1",
    ok: true,
    file: config.file,
    cluster: config.cluster,
    policy: config.policy,
    tolerance: toleranceOf(rules),
    losses: lossesOf(rules),
    insecure: config.insecure,
    founded: config.founded,
    timings: config.timings,
    bounds: boundsOf(config.timings.detect_ms, membersOf(config.nodes).length),
    nodes: config.nodes,
    warnings,
  };
}

function security({ insecure, nodes }: ClusterConfig): string {
  if (nodes.some(({ tls }) => tls !== null)) return "mTLS: both ends show a certificate";
  return insecure ? "no TLS (insecure: true)" : "loopback only, no TLS";
}

/** Which nodes may found the cluster. Wiped nodes cannot know that it exists: the file has to say so. */
function foundingFields({ founded, nodes }: ClusterConfig): [string, string][] {
  if (founded)
    return [
      ["founding", "never, the cluster exists (`founded: true`): a node without data waits for one that has data"],
    ];
  const ids = membersOf(nodes)
    .map(({ id }) => id)
    .join(", ");
  return [
    ["founding", `by ${ids}, when all of them run and are empty`],
    ["", "then write `founded: true` at the top of the file: it keeps wiped nodes from founding a second cluster"],
  ];
}

function leaseFields({ timings, nodes }: ClusterConfig): [string, string][] {
  const members = membersOf(nodes).length;
  const bounds = boundsOf(timings.detect_ms, members);
  const { suspected_ms, last_coordinator_ms, old_lease_over_ms } = bounds;
  const stalled = `a leader whose Postgres hangs or whose commits get no quorum leaves office after ${bounds.stalled_leader_yields_ms} ms, if another node could lead`;
  const failover = `the first node elects ${suspected_ms} ms after the leader fell silent, the last of ${members} after ${last_coordinator_ms} ms`;
  if (bounds.clock_ratio_max === null)
    return [
      ["failover", failover],
      ["", stalled],
    ];
  return [
    ["failover", `${failover}; the old lease is over after ${old_lease_over_ms} ms, so no election waits for it`],
    ["", stalled],
    [
      "lease",
      `${timings.lease_ms} ms, renewed every ${timings.lease_renew_ms} ms; a leader that cannot renew it ends its Postgres after ${bounds.isolated_leader_fenced_ms} ms`,
    ],
    [
      "stale reads",
      `${bounds.stale_reads_ms} ms after the next leader is established, if no clock runs more than ${percent(bounds.clock_ratio_max)} % faster than another`,
    ],
    [
      "",
      `${bounds.stale_reads_after_thaw_ms} ms if the old leader's processes were frozen, ${bounds.stale_reads_after_suspension_ms} ms if its machine was suspended`,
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
  const pace = rate === null ? "at any rate" : `at most ${kilobytesText(rate)}/s`;
  return `a clone copies ${pace}, ${at_once} at a time from one node; at most ${kilobytesText(keep_wal_kb)} of WAL are kept for a node that is away`;
}

/** Times and rates that matter when one of them is to be changed. */
function detailFields(config: ClusterConfig): [string, string][] {
  const t = config.timings;
  return [
    ["detect", `a node is suspected after ${t.detect_ms} ms of silence`],
    ...leaseFields(config),
    ["heartbeat", `${t.heartbeat_ms} ms`],
    [
      "restart",
      `the others wait ${t.away_ms} ms for a sidecar that restarts on purpose; if it died, its Postgres ends after ${t.fuse_ms} ms at the latest`,
    ],
    [
      "deadlines",
      `call ${t.rpc_deadline_ms} ms, disk ${t.persist_deadline_ms} ms, recruit ${t.recruit_deadline_ms} ms`,
    ],
    ...rejoinFields(config),
  ];
}

function witnessFields({ nodes }: ClusterConfig): [string, string][] {
  const ids = nodes.filter(({ witness }) => witness).map(({ id }) => id);
  return ids.length === 0 ? [] : [["without a Postgres", `${ids.join(", ")}: keeps the end of the WAL, and votes`]];
}

function renderConfig(config: ClusterConfig, warnings: readonly Problem[], details: boolean): string {
  const rules = foundingRules(config.policy, config.nodes);
  const { copies } = survivalOf(rules);
  const members = rules.cohort.length;
  const begins = `begins ${config.timings.detect_ms} ms after the leader fell silent (all times: --details)`;
  const failover: [string, string] = ["failover", begins];
  const fields: [string, string][] = [
    ["cluster", config.cluster],
    ["policy", `${policyWritten(config.policy)}: ${copies} copies on ${members} nodes before a commit is acknowledged`],
    ...lossLines(lossesOf(rules), members),
    ...witnessFields(config),
    ...foundingFields(config),
    ["between sidecars", security(config)],
    ...(details ? detailFields(config) : [failover]),
  ];
  const rows = config.nodes.map((node) => [
    node.id,
    `${node.host}:${node.port}`,
    `${node.host}:${node.postgres.port}`,
    node.http.port === null ? "none" : `${node.http.host ?? node.host}:${node.http.port}`,
    node.data_dir,
    Object.entries(node.labels)
      .map(([name, value]) => `${name}=${value}`)
      .join(","),
  ]);
  return [
    `${config.file} is fine`,
    "",
    renderFields(fields),
    "",
    renderTable(["node", "sidecar", "postgres", "http", "data_dir", "labels"], rows),
    ...(warnings.length === 0 ? [] : ["", ...warnings.map((warning) => `warning: ${formatProblem(warning)}`)]),
  ].join("\n");
}
