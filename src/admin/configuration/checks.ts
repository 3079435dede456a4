/**
 * Compares a configuration file with the running cluster. Editing the file does not change the ruleset; only a request
 * does.
 */

import type { StatusJson } from "../../api/schemas.js";
import { type ClusterConfig, membersOf, type NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import type { Problem } from "../../config/problems.js";
import { placesIn } from "../../config/source.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { membersThatDiffer, policyWritten } from "../../core/status/configured.js";
import { explain } from "../../platform/errors.js";
import type { AdminContext } from "../context.js";
import { writeLines } from "../context.js";
import { materialIfAny } from "../sidecars/certificates.js";

/** One warning, with a hint, per difference between the configuration file and the ruleset in effect. */
export function differences(
  { file, nodes: configured, policy }: ClusterConfig,
  { ruleset, nodes }: StatusJson,
): string[] {
  if (ruleset === null || !ruleset.decided) return [];
  const { cohort, members = [] } = ruleset;
  // Skip differences that the nodes already report for their own files.
  const isTold = (wanted: string) => nodes.some(({ troubles }) => troubles?.some(({ code }) => code === wanted));
  const next = `apply the file with \`quorate policy set ${file}\``;
  const written = policyWritten(policy);
  const read = readPolicy(ruleset.policy);
  const inForce = read.ok ? policyWritten(read.policy) : JSON.stringify(ruleset.policy);
  const named = membersOf(configured);
  const tellsItself = (wanted: string) =>
    nodes.some(({ id, troubles }) => id === wanted && troubles?.some(({ code }) => code === "in_maintenance"));
  const differ = membersThatDiffer(
    named.filter(({ id }) => !tellsItself(id)),
    members,
  );
  const extra = named.map(({ id }) => id).filter((id) => !cohort.includes(id));
  const join = `add ${extra.length === 1 ? "it" : "the first one"} with \`quorate join ${extra[0]}\``;
  const whom = `${extra.join(" and ")}, which ${extra.length === 1 ? "is not a member" : "are not members"}`;
  const unnamed = cohort.filter(
    (id) => !configured.some((node) => node.id === id) && nodes.every(({ founds }) => founds?.includes(id) !== false),
  );
  return [
    ...(written === inForce || isTold("policy_ignored")
      ? []
      : [`${file} has \`policy: ${written}\`, but the policy in effect is ${inForce}. Hint: ${next}.`]),
    ...(differ === "" || isTold("members_ignored")
      ? []
      : [`member settings in ${file} differ from those in effect: ${differ}. Hint: ${next}.`]),
    ...(extra.length === 0 ? [] : [`${file} lists ${whom}. Hint: ${join}, or remove it from the file.`]),
    ...(unnamed.length === 0
      ? []
      : [
          `${file} does not list all members: missing ${unnamed.join(" and ")}. Hint: add ` +
            `${unnamed.length === 1 ? "it" : "them"} to the file.`,
        ]),
  ];
}

/**
 * Loads the certificate and returns a function that compares the file with the cluster. That function queries only the
 * local sidecar, over loopback, because files are also checked on hosts that cannot reach the other nodes.
 */
export async function differencesHere(context: AdminContext, config: ClusterConfig): Promise<() => Promise<string[]>> {
  const own = config.nodes.filter(({ host }) => isOnThisHost(host, context.hosts));
  const tls = own[0] === undefined ? undefined : await materialIfAny(context, config, own[0].id);
  if (tls === undefined) return async () => [];
  // Import now: after dropping root privileges, the process may be unable to read its own modules.
  const { askNode, best } = await import("../sidecars/status_query.js");
  return async () => {
    const status = best(await Promise.all(own.map((node) => askNode(config, { ...node, host: "127.0.0.1" }, tls))));
    return status === null ? [] : differences(config, status);
  };
}

/**
 * Validates the node's configuration against this host and its PostgreSQL, and locates each error in the file. If run
 * as root, the process switches to the PostgreSQL user.
 */
export async function refusedByPostgres(
  { tryNode, stderr }: AdminContext,
  { file }: ClusterConfig,
  node: NodeConfig,
): Promise<readonly Problem[]> {
  if (tryNode === undefined) return [];
  // Read the file first, because the PostgreSQL user may lack permission.
  const problemAt = await placesIn(file);
  const troubles = await tryNode(node).catch((error: unknown) => {
    const reason = explain(error);
    writeLines(stderr, `could not validate the configuration with PostgreSQL: ${reason}`);
    return [];
  });
  return troubles.map(({ text, next, key }) => problemAt(node.id, key, `${text}; ${next}`));
}
