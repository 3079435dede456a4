/** Warnings about configuration files and certificates that work now but need attention. */

import { existsSync } from "node:fs";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { isLoopback, isOnThisHost } from "../../config/hosts.js";
import { withHint } from "../../core/failure.js";
import { describeUnsupportedVersion, UPGRADE_HINT } from "../../core/releases.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { inKubernetes } from "../../platform/deployment.js";
import { describeSlowLookups, hostResolver, SLOW_DNS_HINT } from "../../platform/host_resolver.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { describeUpcomingExpiry, renewalHint } from "../../platform/tls/material.js";
import { rulesetDriftWarnings } from "../configuration/checks.js";
import type { AdminContext } from "../context.js";
import { invocationCommand } from "../context.js";
import {
  mostCurrentStatus,
  type StatusResponse,
  unreachableStatus,
  unsupportedNodes,
} from "../sidecars/status_query.js";
import { homeWarnings } from "./home_region.js";
import { standbyCaches } from "./standby_caches.js";
import { takeoverWarnings } from "./takeover_summary.js";

/** Returns the most current status, or a placeholder if no node responded, with the warnings added. */
export function statusWithWarnings(
  config: ClusterConfig,
  responses: readonly StatusResponse[],
  tls: TlsMaterial | null,
  platform = process.platform,
): StatusJson {
  const status = mostCurrentStatus(responses) ?? unreachableStatus(config, responses);
  const requests = responses.flatMap((response) => response.status?.orders ?? []);
  const copies = responses.flatMap((response) => response.status?.restored_copies ?? []);
  const caches = standbyCaches(responses);
  const hosts = responses.flatMap((response) => response.status?.hosts ?? []);
  const unsupported = unsupportedNodes(responses);
  const nodes = status.nodes.map((node) => ({
    ...node,
    quorate_version: unsupported.find(({ id }) => id === node.id)?.version ?? node.quorate_version ?? null,
  }));
  return {
    ...status,
    restored_copies: copies.length === 0 ? undefined : copies,
    standby_caches: caches.length === 0 ? undefined : caches,
    hosts: hosts.length === 0 ? undefined : hosts,
    nodes,
    orders: requests,
    warnings: [
      ...unsupported.map(({ id, version }) => withHint(describeUnsupportedVersion(id, version), UPGRADE_HINT, "open")),
      // With automatic membership, a member that the files omit is about to be removed.
      ...(config.automatic?.membership === true ? [] : staleConfigWarnings(status)),
      ...rulesetDriftWarnings(config, status),
      ...detectWarnings(hosts),
      ...homeWarnings(status),
      ...takeoverWarnings(status),
      ...(tls === null ? localAuthWarnings(config, platform) : []),
      ...certificateWarnings(status, responses, tls),
      ...replicationTlsWarnings(status),
      ...slowDnsWarnings(),
    ],
  };
}

/**
 * Without `tls` and `insecure`, all nodes are local and authenticate a client by the OS user that owns the connection.
 */
function localAuthWarnings({ insecure }: ClusterConfig, platform: NodeJS.Platform): string[] {
  if (platform === "linux" || insecure) return [];
  if (inKubernetes()) return [];
  return [
    withHint(
      `local clients cannot be authenticated on ${platform}: any local user can run administrative commands`,
      "if this host has other users, configure `tls` (`quorate tls init`)",
    ),
  ];
}

/**
 * Warns about configuration files that omit a member. If all nodes in such a file were wiped, they would bootstrap a
 * second cluster next to the omitted member. A file that lists all members plus other nodes is safe, because its nodes
 * do not bootstrap while any of them has data.
 */
function staleConfigWarnings({ ruleset, nodes }: StatusJson): string[] {
  if (ruleset === null || !ruleset.decided) return [];
  const { cohort } = ruleset;
  const stale = nodes.filter(({ founds }) => founds != null && cohort.some((id) => !founds.includes(id)));
  if (stale.length === 0) return [];
  const missing = cohort.filter((id) => stale.some(({ founds }) => founds?.includes(id) === false));
  const subject =
    stale.length === 1
      ? `the configuration file of ${stale[0]?.id} does`
      : `the configuration files of ${joinIds(stale)} do`;
  return [withHint(`${subject} not list ${missing.join(", ")}`, `${bootstrappedHint()}: ${cohort.join(", ")}`, "open")];
}

function joinIds(nodes: readonly { readonly id: string }[]): string {
  return nodes.map(({ id }) => id).join(", ");
}

/** Callers append the list of members. */
export const bootstrappedHint = (): string =>
  inKubernetes()
    ? "set `replicas` and `witness.enabled` with helm upgrade, and allow 90 s for the ConfigMap to reach all pods, so that it lists all members"
    : "list all members in the configuration file of every node";

function certificateWarnings(
  { nodes }: StatusJson,
  responses: readonly StatusResponse[],
  tls: TlsMaterial | null,
): string[] {
  const client = tls === null ? [] : [{ subject: "this command", untilMs: tls.notAfterMs }];
  const reporting = nodes.filter(({ troubles }) => troubles?.some(({ code }) => code === "certificate_expiring"));
  const servers = responses
    .filter(({ id }) => !reporting.some((node) => node.id === id))
    .map(({ id, certificateUntilMs }) => ({ subject: id, untilMs: certificateUntilMs }));
  return [...servers, ...client].flatMap(({ subject, untilMs }) => {
    const expiry = untilMs === null ? null : describeUpcomingExpiry(untilMs, Date.now());
    return expiry === null ? [] : [withHint(`the certificate of ${subject} ${expiry}`, renewalHint())];
  });
}

function replicationTlsWarnings({ nodes }: StatusJson): string[] {
  const off = nodes.filter(({ replication_tls }) => replication_tls === "off");
  const unverified = nodes.filter(({ replication_tls }) => replication_tls === "unverified");
  const warnings: string[] = [];
  if (off.length > 0)
    warnings.push(
      withHint(
        `replication from ${joinIds(off)} is not encrypted, because PostgreSQL does not offer TLS`,
        `${off.some(({ settings_version = 0 }) => settings_version > 0) ? "run quorate config set ssl=on" : "set `ssl: on` in postgres.settings"}, ` +
          "and use a PostgreSQL build with SSL support",
      ),
    );
  if (unverified.length > 0)
    warnings.push(
      withHint(
        `the PostgreSQL certificate of ${joinIds(unverified)} cannot be verified for replication`,
        "use a certificate with an RSA or ECDSA signature, or a valid one from the cluster's CA",
      ),
    );
  return warnings;
}

/** All nodes need the same value, so the slowest host determines it. */
function detectWarnings(hosts: NonNullable<StatusJson["hosts"]>): string[] {
  const ms = Math.max(0, ...hosts.map(({ recommended_detect_ms }) => recommended_detect_ms ?? 0));
  const slowest = hosts.find(({ recommended_detect_ms }) => recommended_detect_ms === ms);
  if (slowest === undefined) return [];
  return [
    withHint(
      `the delays on ${slowest.node} need a longer failure detection timeout`,
      `set timings.detect to ${ms / 1000}s on all nodes`,
    ),
  ];
}

function slowDnsWarnings(): string[] {
  const slow = hostResolver.slowLookups();
  return slow.length === 0 ? [] : [withHint(`${describeSlowLookups(slow)} on this host`, SLOW_DNS_HINT)];
}

const UNIT_FILES = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"].map(
  (directory) => `${directory}/quorate.service`,
);

export interface StartHintOptions {
  readonly config: ClusterConfig;
  readonly answers: readonly StatusResponse[];
  /** Names and addresses of this machine. */
  readonly hosts: AdminContext["hosts"];
  /** Whether this host's sidecar is managed by systemd. */
  readonly isService?: boolean;
}

/**
 * The hint to show if no sidecar responds. It depends on where the command runs and on whether the sidecars refused it.
 */
export function sidecarStartHint({
  config,
  answers: responses,
  hosts,
  isService = UNIT_FILES.some((unit) => existsSync(unit)),
}: StartHintOptions) {
  if (unsupportedNodes(responses).length > 0) return UPGRADE_HINT;
  const refused = responses.filter((response) => response.refused === true).map(({ id }) => id);
  if (refused.length > 0)
    return (
      `${refused.join(" and ")} ${refused.length > 1 ? "are" : "is"} running but rejected this command: fix the ` +
      "errors shown above"
    );
  if (config.kubernetes !== undefined)
    return `check the pods with kubectl get pods ${config.nodes.map(({ id }) => id).join(" ")}, and read their logs with kubectl logs POD, adding --previous after a restart`;
  const local = config.nodes.filter(({ host }) => isOnThisHost(host, hosts));
  const [first, ...others] = local.map(({ id }) => id);
  const remote = config.nodes.filter((node) => !local.includes(node)).map(({ id }) => id);
  const remoteHint = remote.length === 0 ? "" : `; do the same for ${remote.join(", ")}, each on its own host`;
  if (first === undefined)
    return (
      `check that the sidecars are running on the hosts of ${remote.join(", ")} (systemctl status quorate), and ` +
      "that their ports are reachable from this host"
    );
  if (isService && !local.every(({ host }) => isLoopback(host)))
    return (
      "check the local sidecar with systemctl status quorate, read its log with journalctl -u quorate, and start " +
      `it with systemctl start quorate${remoteHint}`
    );
  const othersHint = others.length === 0 ? "" : `; do the same for ${others.join(", ")}`;
  return (
    `start a sidecar (or check its log for why it exited): ${invocationCommand()} run -c ${config.file} --node ` +
    `${first}${othersHint}${remoteHint}`
  );
}
