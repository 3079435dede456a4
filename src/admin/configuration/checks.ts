/** What a configuration file says of the rules and the cluster does not do: only orders change its rules. */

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

/** One sentence for each difference between the file of this command and the rules in force, with the next step. */
export function differences(
  { file, nodes: configured, policy }: ClusterConfig,
  { ruleset, nodes }: StatusJson,
): string[] {
  if (ruleset === null || !ruleset.decided) return [];
  const { cohort, members = [] } = ruleset;
  // The nodes tell of their own files.
  const isTold = (wanted: string) => nodes.some(({ troubles }) => troubles?.some(({ code }) => code === wanted));
  const next = `\`quorate policy set ${file}\` puts this file in force`;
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
  const join = `\`quorate join ${extra[0]}\` makes ${extra.length === 1 ? "it one" : "the first one"}`;
  const whom = `${extra.join(" and ")}, which ${extra.length === 1 ? "is no member" : "are no members"}`;
  const unnamed = cohort.filter(
    (id) => !configured.some((node) => node.id === id) && nodes.every(({ founds }) => founds?.includes(id) !== false),
  );
  return [
    ...(written === inForce || isTold("policy_ignored")
      ? []
      : [`${file} says \`policy: ${written}\`, but the policy in force is ${inForce}: ${next}`]),
    ...(differ === "" || isTold("members_ignored")
      ? []
      : [`${file} says other things of members than the rules in force: ${differ}: ${next}`]),
    ...(extra.length === 0 ? [] : [`${file} names ${whom}: ${join}, or take it out of the file`]),
    ...(unnamed.length === 0
      ? []
      : [
          `${file} does not name ${unnamed.join(" and ")}, which the rules in force do: add ${unnamed.length === 1 ? "it" : "them"}`,
        ]),
  ];
}

/**
 * Reads the certificate with which the returned function asks the sidecar of this machine alone, over loopback: the file is
 * checked on machines that reach no other, too.
 */
export async function differencesHere(context: AdminContext, config: ClusterConfig): Promise<() => Promise<string[]>> {
  const own = config.nodes.filter(({ host }) => isOnThisHost(host, context.hosts));
  const tls = own[0] === undefined ? undefined : await materialIfAny(context, config, own[0].id);
  if (tls === undefined) return async () => [];
  // Not later: once a command of root is Postgres' user, it may not be able to read its own modules.
  const { askNode, best } = await import("../sidecars/status_query.js");
  return async () => {
    const status = best(await Promise.all(own.map((node) => askNode(config, { ...node, host: "127.0.0.1" }, tls))));
    return status === null ? [] : differences(config, status);
  };
}

/**
 * What this machine and its Postgres refuse of the node's configuration, each with its place in the file. A command of
 * root is Postgres' user afterwards.
 */
export async function refusedByPostgres(
  { tryNode, stderr }: AdminContext,
  { file }: ClusterConfig,
  node: NodeConfig,
): Promise<readonly Problem[]> {
  if (tryNode === undefined) return [];
  // Postgres' user may not be able to read the file.
  const problemAt = await placesIn(file);
  const troubles = await tryNode(node).catch((error: unknown) => {
    const reason = explain(error);
    writeLines(stderr, `not tried with Postgres: ${reason}`);
    return [];
  });
  return troubles.map(({ text, next, key }) => problemAt(node.id, key, `${text}; next: ${next}`));
}
