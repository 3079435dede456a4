/** Warnings about configuration files and certificates that work now but need attention. */

import { existsSync } from "node:fs";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { isLoopback, isOnThisHost } from "../../config/hosts.js";
import { UNREPORTED_VERSION } from "../../core/messages/nodes.js";
import type { TlsMaterial } from "../../tls/material.js";
import { expirySoon } from "../../tls/material.js";
import { differences } from "../configuration/checks.js";
import type { AdminContext } from "../context.js";
import { ownCommand } from "../context.js";
import { type Answer, best, silence } from "../sidecars/status_query.js";

/** Returns the most current status, or a placeholder if no node responded, with the warnings added. */
export function shownOf(
  config: ClusterConfig,
  answers: readonly Answer[],
  tls: TlsMaterial | null,
  platform = process.platform,
): StatusJson {
  const status = best(answers) ?? silence(config, answers);
  const orders = answers.flatMap((answer) => answer.status?.orders ?? []);
  return {
    ...status,
    nodes: status.nodes.map((node) => ({ ...node, quorate_version: quorateVersionOf(node, answers) })),
    orders,
    warnings: [
      ...staleFiles(status),
      ...differences(config, status),
      ...(tls === null ? everybodyTrusted(config, platform) : []),
      ...warningsOf(answers, tls),
    ],
  };
}

/**
 * Prefers the node's own response. During a rolling upgrade the most current status may come from a 0.1.0 leader, which
 * reports no versions at all.
 */
function quorateVersionOf(
  { id, quorate_version }: StatusJson["nodes"][number],
  answers: readonly Answer[],
): string | null {
  const own = answers.find((answer) => answer.id === id)?.status?.nodes.find((node) => node.id === id);
  return own === undefined ? (quorate_version ?? null) : (own.quorate_version ?? UNREPORTED_VERSION);
}

/**
 * Without `tls` and `insecure`, all nodes are local and authenticate a client by the OS user that owns the connection.
 */
function everybodyTrusted({ insecure }: ClusterConfig, platform: NodeJS.Platform): string[] {
  if (platform === "linux" || insecure) return [];
  return [
    `local clients cannot be authenticated on ${platform}: any local user can run administrative commands. Hint: ` +
      `if this host has other users, configure \`tls\` (\`quorate tls init\`).`,
  ];
}

/**
 * Warns about configuration files that omit a member. If all nodes in such a file were wiped, they would bootstrap a
 * second cluster next to the omitted member. A file that lists all members plus other nodes is safe, because its nodes
 * do not bootstrap while any of them has data.
 */
function staleFiles({ ruleset, nodes }: StatusJson): string[] {
  if (ruleset === null || !ruleset.decided) return [];
  const { cohort } = ruleset;
  const stale = nodes.filter(({ founds }) => founds != null && cohort.some((id) => !founds.includes(id)));
  if (stale.length === 0) return [];
  const missing = cohort.filter((id) => stale.some(({ founds }) => founds?.includes(id) === false));
  const whose =
    stale.length === 1
      ? `the configuration file of ${stale[0]?.id} does`
      : `the configuration files of ${list(stale)} do`;
  return [`${whose} not list ${missing.join(", ")}. Hint: ${FOUNDED_ADVICE}: ${cohort.join(", ")}`];
}

function list(nodes: readonly { readonly id: string }[]): string {
  return nodes.map(({ id }) => id).join(", ");
}

/** Callers append the list of members. */
export const FOUNDED_ADVICE =
  "set `founded: true` in the configuration file of every node, so that wiped nodes cannot bootstrap a second " +
  "cluster, and list all members there";

function warningsOf(answers: readonly Answer[], tls: TlsMaterial | null): string[] {
  const own = tls === null ? [] : [{ whose: "this command", untilMs: tls.notAfterMs }];
  const shown = answers.map(({ id, certificateUntilMs }) => ({ whose: id, untilMs: certificateUntilMs }));
  return [...shown, ...own].flatMap(({ whose, untilMs }) => {
    const soon = untilMs === null ? null : expirySoon(untilMs, Date.now());
    return soon === null
      ? []
      : [`the certificate of ${whose} ${soon}. Hint: renew it with \`quorate tls init --renew\`.`];
  });
}

const UNITS = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"].map(
  (folder) => `${folder}/quorate.service`,
);

export interface Silence {
  readonly config: ClusterConfig;
  readonly answers: readonly Answer[];
  /** Names and addresses of this machine. */
  readonly hosts: AdminContext["hosts"];
  /** Whether this host's sidecar is managed by systemd. */
  readonly isService?: boolean;
}

/**
 * The hint to show if no sidecar responds. It depends on where the command runs and on whether the sidecars refused it.
 */
export function startAdvice({ config, answers, hosts, isService = UNITS.some((unit) => existsSync(unit)) }: Silence) {
  const refused = answers.filter((answer) => answer.refused === true).map(({ id }) => id);
  if (refused.length > 0)
    return (
      `${refused.join(" and ")} ${refused.length > 1 ? "are" : "is"} running but rejected this command: fix the ` +
      "errors shown above"
    );
  const here = config.nodes.filter(({ host }) => isOnThisHost(host, hosts));
  const [first, ...others] = here.map(({ id }) => id);
  const elsewhere = config.nodes.filter((node) => !here.includes(node)).map(({ id }) => id);
  const there = elsewhere.length === 0 ? "" : `; do the same for ${elsewhere.join(", ")}, each on its own host`;
  if (first === undefined)
    return (
      `check that the sidecars are running on the hosts of ${elsewhere.join(", ")} (systemctl status quorate), and ` +
      "that their ports are reachable from this host"
    );
  if (isService && !here.every(({ host }) => isLoopback(host)))
    return (
      "check the local sidecar with systemctl status quorate, read its log with journalctl -u quorate, and start " +
      `it with systemctl start quorate${there}`
    );
  const more = others.length === 0 ? "" : `; do the same for ${others.join(", ")}`;
  return (
    `start a sidecar (or check its log for why it exited): ${ownCommand()} run -c ${config.file} --node ` +
    `${first}${more}${there}`
  );
}
