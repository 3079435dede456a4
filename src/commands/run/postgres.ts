/**
 * Wires up the PostgreSQL adapter of a node and forwards its reports to the loop. Part of the composition root
 * (sidecar.ts).
 */

import { applyDelayOf } from "../../config/apply_delay.js";
import type { ClusterConfig, NodeConfig, PostgresConfig } from "../../config/cluster_config.js";
import { hasCommitGuard } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { ruleDigestsOf } from "../../config/rule_digests.js";
import { Failure } from "../../core/failure.js";
import { REWIND_FROM_BYTES } from "../../core/limits.js";
import { lookUp } from "../../core/lookup.js";
import type { SettingsVersion } from "../../core/messages/cluster_settings.js";
import { hasQuorumWithoutSelf } from "../../core/standby/damaged_wal.js";
import type { State } from "../../core/state/state.js";
import { keptSlots, relayedSlots } from "../../core/status/kept_slots.js";
import { termEvidence } from "../../core/status/term_evidence.js";
import { applyDelayMsOf } from "../../core/view/apply_delay.js";
import { shouldAcceptConnections } from "../../core/view/client_path.js";
import { probedAs } from "../../core/view/health.js";
import { runningMembers } from "../../core/view/membership.js";
import { leaderBehindRelay } from "../../core/view/relays.js";
import { ownSlotRelocation } from "../../core/view/slot_owners.js";
import { peerDamage } from "../../core/view/takeover.js";
import { NodeSettings, type NodeSettingsOptions, withClusterWideHint } from "../../features/settings/local_settings.js";
import { hostResolver } from "../../platform/host_resolver.js";
import type { LocalPostgresOptions } from "../../postgres/local_options.js";
import { DEFAULT_LOCALE, type LocaleRequirements } from "../../postgres/server/locale.js";
import type { LogForwarder } from "../../postgres/server/log_forwarder.js";
import type { ServerAddress } from "../../postgres/session/server_address.js";
import type { ServedWal } from "../../postgres/wal_stream/stream.js";
import type { ClientRouting } from "../../sidecar/node/client_routing.js";
import type { CoreAccess } from "../../sidecar/node/core_access.js";
import type { LocalSettings } from "../../sidecar/node/local_node.js";
import type { ReplicationTls } from "../../sidecar/node/replication_tls/replication_tls.js";
import { postgresReserve } from "../../sidecar/node/reserves.js";
import type { DataNodeContext, NodeContext } from "../../sidecar/node/service.js";
import { buildStartOptions } from "../../sidecar/node/start_options.js";
import { Walsender } from "../../witness/walsender.js";

/** What the adapter for PostgreSQL or for a witness needs in addition to a service's context. */
export interface AdapterContext extends NodeContext {
  /** Undefined if the cluster has no `tls`. */
  readonly tls: ReplicationTls | undefined;
  readonly clients: ClientRouting;
}

type NodeParts = AdapterContext & DataNodeContext;

interface Wiring extends NodeParts {
  readonly logForwarder: LogForwarder | null;
  readonly settings: Pick<LocalSettings, "effective">;
}

function startOptionsOf({ node, environment, core, tls, log }: NodeParts, effective: () => PostgresConfig | null) {
  return buildStartOptions(node, {
    ...environment,
    effective,
    binaries: () => environment.programs.binaries,
    applyDelayMs: applyDelaySource(node, core),
    nodeCertificate: tls?.files,
    warn: (text) => log.logger.warn(text),
  });
}

export function createNodeSettings(
  parts: NodeParts,
  server: NodeSettingsOptions["server"],
  cached: SettingsVersion | null,
): LocalSettings {
  const { config, node, environment, log } = parts;
  const options: NodeSettingsOptions = {
    config,
    node,
    server,
    owner: environment,
    startOptionsFor: (postgres) => startOptionsOf(parts, () => postgres),
    reportProblems: (problems) => parts.problems.report("local_settings", problems),
    warn: (text, err) => log.logger.warn({ err }, text),
  };
  return new NodeSettings(options, cached);
}

export function postgresOptions(wiring: Wiring): LocalPostgresOptions {
  const { config, node, environment, core, clock, tls, clients, log, logForwarder, settings } = wiring;
  const { max_rate_kb_per_s, at_once } = node.rejoin;
  return {
    self: node.id,
    incarnation: environment.durable.incarnation,
    slotRelocation: () => core.read(ownSlotRelocation) ?? undefined,
    start: startOptionsOf(wiring, () => settings.effective),
    detectMs: config.timings.detect_ms,
    commitGuard: hasCommitGuard(node),
    ruleDigests: () => ruleDigestsOf(settings.effective ?? node.postgres),
    walSegmentSizeMb: node.postgres.wal_segment_kb / 1024,
    localeRequirement: () => localeRequirement(config, node, core.state),
    reserve: postgresReserve({
      ...environment,
      state: environment.reserve,
      segmentBytes: node.postgres.wal_segment_kb * 1024,
      warn: (text, cause) => log.logger.warn({ err: cause }, text),
    }),
    report: core.report,
    timed: (what, ms) =>
      log.logger.debug({ mark: "operation", what, ms: Math.round(ms * 10) / 10 }, `${what} took ${Math.round(ms)} ms`),
    warn: (text, cause) => log.logger.warn({ err: cause }, text),
    reportProblems: (source, problems, facts) =>
      wiring.problems.report(source, settings.effective === null ? problems : problems.map(withClusterWideHint), facts),
    duties: wiring.duties,
    logEvent: ({ level, mark, text, data }) => log.logger[level]({ mark, ...data }, text),
    logLine: (text) => log.logger.info({ mark: "said" }, text),
    onTlsReloaded: () =>
      log.logger.info({ mark: "postgres_tls_reloaded" }, "reloaded PostgreSQL because its TLS files have changed"),
    selectBinaries: (major) => environment.programs.select(major),
    running: () => core.read(acceptingConnections) ?? [],
    peerDamage: () => core.read(peerDamage) ?? [],
    health: {
      probedAs: () => core.read(probedAs),
      report: core.report,
      reportStarvation: core.report,
    },
    versionOf: (id) => {
      const version = lookUp(core.state?.volatile.peers, id)?.status?.facts.postgresVersion ?? null;
      return version === null ? null : Number.parseInt(version, 10);
    },
    rewindFromBytes: rewindFromBytes(),
    analyzeAfterPromotion: node.postgres.analyze_after_promotion,
    logKeepBytes: node.log.postgres_kb * 1024,
    aroundLogRotation: logForwarder?.followRotation.bind(logForwarder),
    clones: { maxRateKbPerS: max_rate_kb_per_s, atOnce: at_once },
    isAwaited: () => core.read(isAwaited) ?? "perhaps",
    slots: () => core.read(keptSlots),
    relayedSlots: () => core.read(relayedSlots) ?? [],
    leaderBehindRelay: () => core.read(leaderBehindRelay),
    promotionRecord: () => (config.nodes.length === 1 ? null : (core.state?.durable ?? environment.durable)),
    evidence: () => core.read(termEvidence),
    credentials: environment.credentials,
    onReachable: (isReachable) => {
      clients.postgresReachable = isReachable;
      publishRoute(wiring);
    },
    onMigration: (notes) => {
      if (core.state === null) return null;
      const pauseStatus = clients.updateMigration(notes, core.state, clock.nowMs());
      publishRoute(wiring);
      return pauseStatus;
    },
    idAt: (address) => peerAt(address, config, node, core.state),
    tls,
    serveWal: (wal) => serveWal(wiring, wal),
    addressOf: peerAddressResolver(wiring),
  };
}

/** Sends the current route to the connected poolers. */
export function publishRoute({ config, core, clients }: AdapterContext, state = core.state): void {
  const portOf = (id: string) => config.nodes.find((node) => node.id === id)?.postgres.port;
  if (state !== null) core.transport.route(clients.route(state, portOf));
}

async function serveWal({ node, environment, tls, log }: NodeParts, wal: ServedWal): Promise<Walsender> {
  const walsender = new Walsender({
    host: isLoopback(node.host) ? node.host : "::",
    port: node.postgres.port,
    user: node.postgres.replication.user,
    password: () => environment.credentials.current()?.replicationPassword ?? null,
    wal: () => wal,
    tls,
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  await walsender.start();
  return walsender;
}

function isAwaited(state: State): "yes" | "no" | "perhaps" {
  const { following, peers } = state.volatile;
  if (following === null) return "perhaps";
  if (hasQuorumWithoutSelf(state, following)) return "no";
  return lookUp(peers, following.leader)?.status?.established === false ? "yes" : "perhaps";
}

function applyDelaySource(node: NodeConfig, core: CoreAccess): (() => number) | undefined {
  const configuredMs = applyDelayOf(node);
  if (configuredMs === 0) return undefined;
  return () => core.read(applyDelayMsOf) ?? configuredMs;
}

/** Omits servers whose fault is already reported at their own node. */
function acceptingConnections(state: State): readonly string[] {
  const failing = state.volatile.postgres.clientPaths.failed.map(({ node }) => node);
  return runningMembers(state).filter((id) => {
    const status = lookUp(state.volatile.peers, id)?.status;
    return status != null && shouldAcceptConnections(status) && !failing.includes(id);
  });
}

function peerAt({ host, port }: ServerAddress, { nodes }: ClusterConfig, self: NodeConfig, state: State | null) {
  const configured = nodes.find((n) => n.id !== self.id && n.host === host && n.postgres.port === port);
  const peers = Object.values(state?.volatile.peers ?? {});
  const peer =
    configured ?? peers.find(({ status }) => status?.facts.host === host && status.facts.postgresPort === port);
  return peer?.id ?? null;
}

/** Returns a function that resolves the PostgreSQL address of a peer. */
export function peerAddressResolver({ config, core, tls }: AdapterContext): (id: string) => ServerAddress | null {
  return (id) => {
    const peer = config.nodes.find((n) => n.id === id);
    const facts = lookUp(core.state?.volatile.peers, id)?.status?.facts;
    // A node that joined after this configuration was written, or was relocated, advertises its own address. For all
    // others, the configuration has the address that is reachable from this host.
    const at = (host: string, port: number) => ({
      host,
      port,
      known: core.state === null ? null : core.transport.addressOf(id, host),
      resolved: hostResolver.addressesIfSlow(host),
      tls: tls?.requirementFor(id),
    });
    if (facts !== undefined && (peer === undefined || core.transport.isUsingAlternate(id)))
      return at(facts.host, facts.postgresPort);
    return peer === undefined ? null : at(peer.host, peer.postgres.port);
  };
}

/**
 * A node that reports no locale counts as not having it. Witnesses need no
 * collation.
 */
function localeRequirement({ nodes }: ClusterConfig, self: NodeConfig, state: State | null): LocaleRequirements {
  const configured = self.postgres.locale;
  const localeOf = (id: string) =>
    id === self.id ? state?.config.locale : lookUp(state?.volatile.peers, id)?.status?.facts.locale;
  const dataNodes = nodes.filter(({ witness }) => !witness).map(({ id }) => id);
  const lacking = dataNodes.filter((id) => localeOf(id) !== (configured ?? DEFAULT_LOCALE));
  return { configured, lacking };
}

/** QUORATE_REWIND_FROM_MB: a diverged node with at least this much data is rewound; a smaller one is cloned. */
export function rewindFromBytes(): number {
  const text = process.env.QUORATE_REWIND_FROM_MB;
  if (text === undefined || text === "") return REWIND_FROM_BYTES;
  if (!/^\d{1,9}$/.test(text))
    throw new Failure(
      "start_refused",
      `invalid value for QUORATE_REWIND_FROM_MB: "${text}" is not a whole number of megabytes`,
    );
  return Number(text) * 2 ** 20;
}
