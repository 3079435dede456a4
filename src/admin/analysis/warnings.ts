/** Things that work today and need attention: files and certificates. */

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

/** The best-informed status, or one in which no node answers, with warnings about files and certificates. */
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
 * Prefers the node's own answer. During a rolling upgrade the best-informed status may come from a 0.1.0 leader, which
 * reports no versions at all.
 */
function quorateVersionOf(
  { id, quorate_version }: StatusJson["nodes"][number],
  answers: readonly Answer[],
): string | null {
  const own = answers.find((answer) => answer.id === id)?.status?.nodes.find((node) => node.id === id);
  return own === undefined ? (quorate_version ?? null) : (own.quorate_version ?? UNREPORTED_VERSION);
}

/** Without `tls` and `insecure` all nodes are on this machine, and go by the users of their connections. */
function everybodyTrusted({ insecure }: ClusterConfig, platform: NodeJS.Platform): string[] {
  if (platform === "linux" || insecure) return [];
  return [
    `${platform} does not tell whose a connection is, so every user of this machine may give orders: set \`tls\` (\`quorate tls init\`) if it has other users`,
  ];
}

/**
 * Warns of configuration files in which a member is missing. If all nodes of such a file were wiped, they would found a
 * second cluster beside the member that they do not know. A file that names all members, and others, is safe: its nodes
 * found nothing as long as one of them has data.
 */
function staleFiles({ ruleset, nodes }: StatusJson): string[] {
  if (ruleset === null || !ruleset.decided) return [];
  const { cohort } = ruleset;
  const stale = nodes.filter(({ founds }) => founds != null && cohort.some((id) => !founds.includes(id)));
  if (stale.length === 0) return [];
  const missing = cohort.filter((id) => stale.some(({ founds }) => founds?.includes(id) === false));
  const whose = stale.length === 1 ? `the file of ${stale[0]?.id} does` : `the files of ${list(stale)} do`;
  return [`${whose} not name ${missing.join(", ")}: ${FOUNDED_ADVICE}: ${cohort.join(", ")}`];
}

function list(nodes: readonly { readonly id: string }[]): string {
  return nodes.map(({ id }) => id).join(", ");
}

/** The members follow it. */
export const FOUNDED_ADVICE =
  "write `founded: true` into the configuration file of every node, so that wiped nodes found no second cluster, and name all members in it";

function warningsOf(answers: readonly Answer[], tls: TlsMaterial | null): string[] {
  const own = tls === null ? [] : [{ whose: "this command", untilMs: tls.notAfterMs }];
  const shown = answers.map(({ id, certificateUntilMs }) => ({ whose: id, untilMs: certificateUntilMs }));
  return [...shown, ...own].flatMap(({ whose, untilMs }) => {
    const soon = untilMs === null ? null : expirySoon(untilMs, Date.now());
    return soon === null ? [] : [`the certificate of ${whose} ${soon}; renew it (\`quorate tls init --renew\`)`];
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
  /** Whether systemd runs the sidecar of this machine. */
  readonly isService?: boolean;
}

/** What to do if no sidecar answers: it depends on where the command runs, and on whether something listens there. */
export function startAdvice({ config, answers, hosts, isService = UNITS.some((unit) => existsSync(unit)) }: Silence) {
  const refused = answers.filter((answer) => answer.refused === true).map(({ id }) => id);
  if (refused.length > 0)
    return `${refused.join(" and ")} ${refused.length > 1 ? "run, but do" : "runs, but does"} not answer this command: mend what the reasons above name`;
  const here = config.nodes.filter(({ host }) => isOnThisHost(host, hosts));
  const [first, ...others] = here.map(({ id }) => id);
  const elsewhere = config.nodes.filter((node) => !here.includes(node)).map(({ id }) => id);
  const there = elsewhere.length === 0 ? "" : `; ${elsewhere.join(", ")} likewise, each on its host`;
  if (first === undefined)
    return `look on the hosts of ${elsewhere.join(", ")} whether the sidecars run (systemctl status quorate), and whether this machine reaches their ports`;
  if (isService && !here.every(({ host }) => isLoopback(host)))
    return `systemctl status quorate says whether the sidecar of this host runs, journalctl -u quorate why it ended; systemctl start quorate starts it${there}`;
  const more = others.length === 0 ? "" : `; ${others.join(", ")} likewise`;
  return `start a sidecar (or see in its log why it ended): ${ownCommand()} run -c ${config.file} --node ${first}${more}${there}`;
}
