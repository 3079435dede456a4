/**
 * Compares a configuration file with the running cluster. Editing the file does not change the ruleset; only a request
 * does.
 */

import { ZONE_LABEL } from "../../config/automatic_zone.js";
import { type ClusterConfig, membersOf, type NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import type { Problem } from "../../config/problems.js";
import { loadProblemLocator } from "../../config/source.js";
import { withHint } from "../../core/failure.js";
import { describeUnsupportedVersion, UPGRADE_HINT } from "../../core/releases.js";
import { policyText } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import {
  describeMemberDifferences,
  describeRegionsDifference,
  formatMemberSettings,
  formatPolicyYaml,
  LEAD_LABEL,
} from "../../core/status/config_drift.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { errorMessage } from "../../platform/errors.js";
import type { AdminContext } from "../context.js";
import { writeLines } from "../context.js";
import { optionalClientTls } from "../sidecars/certificates.js";

/** One warning, with a hint, per difference between the configuration file and the ruleset in effect. */
export function rulesetDriftWarnings(config: ClusterConfig, status: StatusJson): string[] {
  const { file, nodes: configured, policy } = config;
  const { ruleset, nodes } = status;
  if (ruleset === null || !ruleset.decided) return [];
  if (config.automatic?.membership === true) return automaticDriftWarnings(config, ruleset, nodes);
  const { cohort } = ruleset;
  const regions = describeRegionsDifference(config.regions, ruleset.regions ?? null);
  // Skip differences that the nodes already report for their own files.
  const isReported = (expected: string) =>
    nodes.some(({ troubles }) => troubles?.some(({ code }) => code === expected));
  const next = `apply the file with \`quorate policy set ${file}\``;
  const configuredPolicy = formatPolicyYaml(policy);
  const read = readPolicy(ruleset.policy);
  const effectivePolicy = read.ok ? formatPolicyYaml(read.policy) : JSON.stringify(ruleset.policy);
  const configuredMembers = membersOf(configured);
  const isInMaintenance = (expected: string) =>
    nodes.some(({ id, troubles }) => id === expected && troubles?.some(({ code }) => code === "in_maintenance"));
  const differ = describeMemberDifferences(
    configuredMembers.filter(({ id }) => !isInMaintenance(id)),
    ownSettings(ruleset),
  );
  const extra = configuredMembers.map(({ id }) => id).filter((id) => !cohort.includes(id));
  const rejoin = extra.some((id) => status.forced_removal?.nodes.includes(id))
    ? " (`quorate readmit` if it has its old data)"
    : "";
  const join = `add ${extra.length === 1 ? "it" : "the first one"} with \`quorate join ${extra[0]}\`${rejoin}`;
  const nonMembers = `${extra.join(" and ")}, which ${extra.length === 1 ? "is not a member" : "are not members"}`;
  const unlisted = cohort.filter(
    (id) => !configured.some((node) => node.id === id) && nodes.every(({ founds }) => founds?.includes(id) !== false),
  );
  return [
    ...(configuredPolicy === effectivePolicy || isReported("policy_ignored")
      ? []
      : [
          withHint(`${file} has \`policy: ${configuredPolicy}\`, but the policy in effect is ${effectivePolicy}`, next),
        ]),
    ...(regions === null || isReported("policy_ignored") ? [] : [withHint(`${file} ${regions}`, next)]),
    ...(differ === "" || isReported("members_ignored")
      ? []
      : [withHint(`member settings in ${file} differ from those in effect: ${differ}`, next)]),
    ...(extra.length === 0 ? [] : [withHint(`${file} lists ${nonMembers}`, `${join}, or remove it from the file`)]),
    ...(unlisted.length === 0
      ? []
      : [
          withHint(
            `${file} does not list all members: missing ${unlisted.join(" and ")}`,
            `add ${unlisted.length === 1 ? "it" : "them"} to the file`,
          ),
        ]),
  ];
}

/** The members with their own eligibility, which manual failover does not affect. */
function ownSettings({ members = [], regions }: NonNullable<StatusJson["ruleset"]>) {
  return members.map((member) => ({
    ...member,
    lead: member.lead || regions?.outside_home.includes(member.id) === true,
  }));
}

/** The leader reports what keeps it from applying its running configuration, but has not seen an edited file. */
function automaticDriftWarnings(
  { file, nodes: configured, policy, regions, automatic }: ClusterConfig,
  ruleset: NonNullable<StatusJson["ruleset"]>,
  nodes: StatusJson["nodes"],
): string[] {
  const has = (code: string, id?: string) =>
    nodes.some((node) => (id ?? node.id) === node.id && node.troubles?.some((problem) => problem.code === code));
  if (has("membership_pending")) return [];
  const read = readPolicy(ruleset.policy);
  const members = ownSettings(ruleset);
  const listed = membersOf(configured);
  const matches = (node: NodeConfig) => {
    const member = members.find(({ id }) => id === node.id);
    if (member === undefined) return false;
    const { [LEAD_LABEL]: _, ...labels } = member.labels;
    if (automatic?.zone === true && !Object.hasOwn(node.labels, ZONE_LABEL)) delete labels[ZONE_LABEL];
    const lead = member.lead || has("in_maintenance", node.id);
    return formatMemberSettings({ ...member, labels, lead }) === formatMemberSettings(node);
  };
  const samePolicy = read.ok && policyText(read.policy) === policyText(policy);
  const sameRegions = describeRegionsDifference(regions, ruleset.regions ?? null) === null;
  if (samePolicy && sameRegions && listed.length === members.length && listed.every(matches)) return [];
  const next = automatic?.reload === true ? "" : ", for example with `quorate reload --all`";
  return [
    withHint(
      `the members, their settings or the policy in ${file} are not in effect yet`,
      `the leader applies them once all nodes have loaded this file${next}`,
    ),
  ];
}

export interface ClusterCheck {
  /** One for each node of the file whose version of Quorate is too old. */
  readonly problems: readonly Problem[];
  /** The differences between the file and the ruleset in effect. */
  readonly warnings: readonly string[];
}

/**
 * Loads the certificate and returns a function that compares the file with the cluster. That function queries only the
 * local sidecar, over loopback, because files are also checked on hosts that cannot reach the other nodes.
 */
export async function prepareClusterCheck(
  context: AdminContext,
  config: ClusterConfig,
): Promise<() => Promise<ClusterCheck>> {
  const localNodes = config.nodes.filter(
    ({ id, host }) =>
      isOnThisHost(host, context.hosts) || (config.kubernetes !== undefined && id === context.env.QUORATE_NODE),
  );
  const tls = localNodes[0] === undefined ? undefined : await optionalClientTls(context, config, localNodes[0].id);
  if (tls === undefined) return async () => ({ problems: [], warnings: [] });
  // Import and read now: after dropping root privileges, the process may be unable to read its own modules and the file.
  const { fetchNodeStatus, mostCurrentStatus, unsupportedNodes } = await import("../sidecars/status_query.js");
  const problemAt = await loadProblemLocator(config.file);
  return async () => {
    const responses = await Promise.all(
      localNodes.map((node) => fetchNodeStatus(config, { ...node, host: "127.0.0.1" }, tls)),
    );
    const problems = unsupportedNodes(responses)
      .filter(({ id }) => config.nodes.some((node) => node.id === id))
      .map(({ id, version }) => ({
        ...problemAt(id, ["host"], `${describeUnsupportedVersion(id, version)}; ${UPGRADE_HINT}`),
        code: "unsupported_version",
      }));
    const status = mostCurrentStatus(responses);
    return { problems, warnings: status === null ? [] : rulesetDriftWarnings(config, status) };
  };
}

/**
 * Validates the node's configuration against this host and its PostgreSQL, and locates each error in the file. If run
 * as root, the process switches to the PostgreSQL user. Returns null if the validation could not run.
 */
export async function validateWithPostgres(
  { validateNode, stderr }: AdminContext,
  { file }: ClusterConfig,
  node: NodeConfig,
  wholeFile = false,
  onUnchecked?: (names: readonly string[]) => void,
): Promise<readonly Problem[] | null> {
  if (validateNode === undefined) return null;
  // Read the file first, because the PostgreSQL user may lack permission.
  const problemAt = await loadProblemLocator(file);
  const rejections = await validateNode(node, wholeFile, onUnchecked).catch((error: unknown) => {
    const reason = errorMessage(error);
    writeLines(stderr, `could not validate the configuration with PostgreSQL: ${reason}`);
    return null;
  });
  return rejections?.map(({ text, next, key }) => problemAt(node.id, key, `${text}; ${next}`)) ?? null;
}
