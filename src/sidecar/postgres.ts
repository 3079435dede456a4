/**
 * Wires up the PostgreSQL adapter of a node and forwards its reports to the loop. Part of the composition root
 * (sidecar.ts).
 */

import { applyDelayOf } from "../config/apply_delay.js";
import type { ClusterConfig, NodeConfig, PostgresConfig } from "../config/cluster_config.js";
import { isLoopback } from "../config/hosts.js";
import { ruleDigestsOf } from "../config/rule_digests.js";
import { REWIND_FROM_BYTES } from "../core/limits.js";
import { lookUp } from "../core/lookup.js";
import type { SettingsVersion } from "../core/messages/cluster_settings.js";
import { hasQuorumWithoutSelf } from "../core/standby/damaged_wal.js";
import type { Durable } from "../core/state/durable.js";
import type { State } from "../core/state/state.js";
import { keptSlots, relayedSlots } from "../core/status/kept_slots.js";
import { termEvidence } from "../core/status/term_evidence.js";
import { applyDelayMsOf } from "../core/view/apply_delay.js";
import { shouldAcceptConnections } from "../core/view/client_path.js";
import { probedAs } from "../core/view/health.js";
import { runningMembers } from "../core/view/membership.js";
import { leaderBehindRelay } from "../core/view/relays.js";
import { isRestoreSettled } from "../core/view/restore.js";
import type { KubernetesNode } from "../features/kubernetes/service.js";
import type { LostService } from "../features/regions/service/lost/service.js";
import type { RestoreCommitService } from "../features/restore/service/commit/requests.js";
import type { RestoredCopy } from "../features/restore/service/copy/restored_copy.js";
import {
  type LocalSettings,
  NodeSettings,
  type NodeSettingsOptions,
  withClusterWideHint,
} from "../features/settings/local_settings.js";
import type { ClientRouting } from "../node/client_routing.js";
import type { Backups } from "../node/local_node.js";
import type { ReplicationTls } from "../node/replication_tls/replication_tls.js";
import { postgresReserve } from "../node/reserves.js";
import { buildStartOptions } from "../node/start_options.js";
import { StartRefused } from "../node/state.js";
import type { OsUser } from "../platform/os_user.js";
import type { BinarySelector } from "../postgres/binaries/selection.js";
import type { FencingWatchdog } from "../postgres/fencing_watchdog/fencing_watchdog.js";
import type { LocalPostgresOptions } from "../postgres/local_options.js";
import { LocalPostgres } from "../postgres/local_postgres.js";
import { DEFAULT_LOCALE, type LocaleRequirements } from "../postgres/server/locale.js";
import type { LogForwarder } from "../postgres/server/log_forwarder.js";
import type { ServerAddress } from "../postgres/session/server_address.js";
import type { ServedWal } from "../postgres/wal_stream/stream.js";
import type { SystemClock } from "../runtime/clock.js";
import type { Loop } from "../runtime/loop.js";
import type { ProblemRegistry } from "../runtime/problem_registry.js";
import type { CredentialFile } from "../store/credential_file.js";
import type { Reserve } from "../store/reserve.js";
import type { Log } from "../telemetry/log.js";
import type { Transport } from "../transport/transport.js";
import { Walsender } from "../witness/walsender.js";

export interface SettingsLink {
  afterStep(): void;
  readonly decided: SettingsVersion | null;
  seed(version: SettingsVersion): Promise<void>;
}

/** Late-bound references to components that the PostgreSQL adapter uses but that are created after it. */
export interface Link {
  loop: Loop | null;
  transport: Transport | null;
  fencingWatchdog: FencingWatchdog | null;
  settings: SettingsLink | null;
  backups?: Backups;
  rejoin?: (json: string) => Promise<string>;
  /** Both are undefined on a witness. */
  restoredCopy?: RestoredCopy;
  restoredCopyRequests?: (json: string) => Promise<string>;
  /** Undefined if the cluster has no `tls`. */
  tls?: ReplicationTls;
  /** Undefined on a witness. */
  restoreCommit?: RestoreCommitService;
  lost?: LostService;
  holdWal?: (state: State) => void;
  readonly kubernetes: KubernetesNode | null;
  readonly clock: SystemClock;
  readonly problems: ProblemRegistry;
  readonly clients: ClientRouting;
  /** When PostgreSQL last responded. */
  observedMs: number;
}

interface Wiring {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: {
    readonly durable: Durable;
    readonly programs: BinarySelector;
    readonly user: OsUser;
    readonly dataDir: string;
    readonly stateDir: string;
    readonly credentials: CredentialFile;
    readonly reserve: Reserve;
  };
  readonly link: Link;
  readonly log: Log;
  readonly logForwarder: LogForwarder | null;
  readonly settings: Pick<LocalSettings, "effective">;
  readonly afterPrivatePromotion?: LocalPostgresOptions["afterPrivatePromotion"];
}

type NodeParts = Omit<Wiring, "logForwarder" | "settings">;

function startOptionsOf({ node, environment, link, log }: NodeParts, effective: () => PostgresConfig | null) {
  return buildStartOptions(node, {
    ...environment,
    effective,
    binaries: () => environment.programs.binaries,
    applyDelayMs: applyDelaySource(node, link),
    nodeCertificate: link.tls?.files,
    warn: (text) => log.logger.warn(text),
  });
}

export function createNodeSettings(
  parts: NodeParts,
  server: NodeSettingsOptions["server"],
  cached: SettingsVersion | null,
): LocalSettings {
  const { config, node, environment, link, log } = parts;
  const options: NodeSettingsOptions = {
    config,
    node,
    server,
    owner: environment,
    startOptionsFor: (postgres) => startOptionsOf(parts, () => postgres),
    reportProblems: (problems) => link.problems.report("local_settings", problems),
    warn: (text, err) => log.logger.warn({ err }, text),
  };
  return new NodeSettings(options, cached);
}

export function createLocalPostgres(wiring: Wiring): LocalPostgres {
  const { config, node, environment, link, log, logForwarder, settings } = wiring;
  const { max_rate_kb_per_s, at_once } = node.rejoin;
  return new LocalPostgres({
    self: node.id,
    incarnation: environment.durable.incarnation,
    start: startOptionsOf(wiring, () => settings.effective),
    commitGuard: node.postgres.commit_guard,
    ruleDigests: () => ruleDigestsOf(settings.effective ?? node.postgres),
    walSegmentSizeMb: node.postgres.wal_segment_kb / 1024,
    localeRequirement: () => localeRequirement(config, node, link.loop),
    reserve: postgresReserve({
      ...environment,
      state: environment.reserve,
      segmentBytes: node.postgres.wal_segment_kb * 1024,
      warn: (text, cause) => log.logger.warn({ err: cause }, text),
    }),
    report: (report) => {
      if (report.kind === "observed") link.observedMs = link.clock.nowMs();
      link.loop?.deliver({ kind: "postgres", report });
    },
    timed: (what, ms) =>
      log.logger.debug({ mark: "operation", what, ms: Math.round(ms * 10) / 10 }, `${what} took ${Math.round(ms)} ms`),
    warn: (text, cause) => log.logger.warn({ err: cause }, text),
    reportProblems: (source, problems, facts) =>
      link.problems.report(source, settings.effective === null ? problems : problems.map(withClusterWideHint), facts),
    logEvent: ({ level, mark, text, data }) => log.logger[level]({ mark, ...data }, text),
    logLine: (text) => log.logger.info({ mark: "said" }, text),
    onTlsReloaded: () =>
      log.logger.info({ mark: "postgres_tls_reloaded" }, "reloaded PostgreSQL because its TLS files have changed"),
    selectBinaries: (major) => environment.programs.select(major),
    running: () => (link.loop === null ? [] : acceptingConnections(link.loop.state)),
    health: {
      probedAs: () => (link.loop === null ? null : probedAs(link.loop.state)),
      report: (report) => link.loop?.deliver({ kind: "postgres", report }),
    },
    versionOf: (id) => {
      const version = lookUp(link.loop?.state.volatile.peers, id)?.status?.facts.postgresVersion ?? null;
      return version === null ? null : Number.parseInt(version, 10);
    },
    rewindFromBytes: rewindFromBytes(),
    analyzeAfterPromotion: node.postgres.analyze_after_promotion,
    logKeepBytes: node.log.postgres_kb * 1024,
    aroundLogRotation: logForwarder?.followRotation.bind(logForwarder),
    clones: { maxRateKbPerS: max_rate_kb_per_s, atOnce: at_once },
    isAwaited: () => (link.loop === null ? "perhaps" : isAwaited(link.loop.state)),
    slots: () => (link.loop === null ? null : keptSlots(link.loop.state)),
    relayedSlots: () => (link.loop === null ? [] : relayedSlots(link.loop.state)),
    leaderBehindRelay: () => (link.loop === null ? null : leaderBehindRelay(link.loop.state)),
    evidence: () => (link.loop === null ? null : termEvidence(link.loop.state)),
    restoredCopy: link.restoredCopy,
    afterPrivatePromotion: wiring.afterPrivatePromotion,
    isRestoreSettled: () => link.loop !== null && isRestoreSettled(link.loop.state),
    credentials: environment.credentials,
    onReachable: (isReachable) => {
      link.clients.postgresReachable = isReachable;
      if (link.loop !== null) link.transport?.route(link.clients.route(link.loop.state));
    },
    onMigration: (notes) => {
      const { clock, loop } = link;
      if (loop === null) return null;
      const pauseStatus = link.clients.updateMigration(notes, loop.state, clock.nowMs());
      link.transport?.route(link.clients.route(loop.state));
      return pauseStatus;
    },
    idAt: (address) => peerAt(address, config, node, link),
    tls: link.tls,
    serveWal: (wal) => serveWal(wiring, wal),
    addressOf: peerAddressResolver(config, link),
  });
}

async function serveWal({ node, environment, link, log }: NodeParts, wal: ServedWal): Promise<Walsender> {
  const walsender = new Walsender({
    host: isLoopback(node.host) ? node.host : "::",
    port: node.postgres.port,
    user: node.postgres.replication.user,
    password: () => environment.credentials.current()?.replicationPassword ?? null,
    wal: () => wal,
    tls: link.tls,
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

function applyDelaySource(node: NodeConfig, link: Link): (() => number) | undefined {
  const configuredMs = applyDelayOf(node);
  if (configuredMs === 0) return undefined;
  return () => (link.loop === null ? configuredMs : applyDelayMsOf(link.loop.state));
}

/** Omits servers whose fault is already reported at their own node. */
function acceptingConnections(state: State): readonly string[] {
  const failing = state.volatile.postgres.clientPaths.failed.map(({ node }) => node);
  return runningMembers(state).filter((id) => {
    const status = lookUp(state.volatile.peers, id)?.status;
    return status != null && shouldAcceptConnections(status) && !failing.includes(id);
  });
}

function peerAt({ host, port }: ServerAddress, { nodes }: ClusterConfig, self: NodeConfig, { loop }: Link) {
  const configured = nodes.find((n) => n.id !== self.id && n.host === host && n.postgres.port === port);
  const peers = Object.values(loop?.state.volatile.peers ?? {});
  const peer =
    configured ?? peers.find(({ status }) => status?.facts.host === host && status.facts.postgresPort === port);
  return peer?.id ?? null;
}

/** Returns a function that resolves the PostgreSQL address of a peer. */
export function peerAddressResolver(config: ClusterConfig, link: Link): (id: string) => ServerAddress | null {
  return (id) => {
    const peer = config.nodes.find((n) => n.id === id);
    const facts = lookUp(link.loop?.state.volatile.peers, id)?.status?.facts;
    // A node that joined after this configuration was written, or was relocated, advertises its own address. For all
    // others, the configuration has the address that is reachable from this host.
    const at = (host: string, port: number) => ({
      host,
      port,
      known: link.transport?.addressOf(id, host) ?? null,
      tls: link.tls?.requirementFor(id),
    });
    if (facts !== undefined && (peer === undefined || link.transport?.isUsingAlternate(id) === true))
      return at(facts.host, facts.postgresPort);
    return peer === undefined ? null : at(peer.host, peer.postgres.port);
  };
}

/**
 * A node that reports no locale (unreachable, or an older version) counts as not having it. Witnesses need no
 * collation.
 */
function localeRequirement({ nodes }: ClusterConfig, self: NodeConfig, loop: Loop | null): LocaleRequirements {
  const configured = self.postgres.locale;
  const localeOf = (id: string) =>
    id === self.id ? loop?.state.config.locale : lookUp(loop?.state.volatile.peers, id)?.status?.facts.locale;
  const dataNodes = nodes.filter(({ witness }) => !witness).map(({ id }) => id);
  const lacking = dataNodes.filter((id) => localeOf(id) !== (configured ?? DEFAULT_LOCALE));
  return { configured, lacking };
}

/** QUORATE_REWIND_FROM_MB: a diverged node with at least this much data is rewound; a smaller one is cloned. */
export function rewindFromBytes(): number {
  const text = process.env.QUORATE_REWIND_FROM_MB;
  if (text === undefined || text === "") return REWIND_FROM_BYTES;
  if (!/^\d{1,9}$/.test(text))
    throw new StartRefused(`invalid value for QUORATE_REWIND_FROM_MB: "${text}" is not a whole number of megabytes`);
  return Number(text) * 2 ** 20;
}
