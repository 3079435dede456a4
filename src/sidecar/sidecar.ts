/**
 * The composition root of a sidecar: configuration → adapters → loop. Only this file and main.ts refer to all adapters.
 */

import type { FileHandle } from "node:fs/promises";
import { buildSnapshot } from "../api/status_snapshot.js";
import { applyDelayOf } from "../config/apply_delay.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { coreTimings } from "../config/derive.js";
import { initialRuleset } from "../config/initial_ruleset.js";
import type { LogEvent } from "../core/messages/effects.js";
import type { State } from "../core/state/state.js";
import { initialState } from "../core/state/state.js";
import type { LeadershipLog } from "../core/status/leaderships.js";
import { sampleTriggerKey } from "../core/status/recent_samples.js";
import { BackupService } from "../features/backup/service.js";
import { type KubernetesNode, openKubernetes } from "../features/kubernetes/service.js";
import { AutomaticMembership } from "../features/membership/service.js";
import { RejoinService } from "../features/regions/service/rejoin/service.js";
import { type NodeConfiguration, rereadConfiguration } from "../features/reload/read_configuration.js";
import { type ApplyFile, type LoadStatus, type Reload, startReloadable } from "../features/reload/reloadable.js";
import { startAutomaticReload } from "../features/reload/service.js";
import { ReplicatedSettings } from "../features/settings/service.js";
import { HttpListener } from "../http/listener.js";
import { ClientRouting } from "../node/client_routing.js";
import { checkDataDirLocation } from "../node/data_dir_checks.js";
import { logStart, type NodeEnvironment, openEnvironment } from "../node/environment.js";
import { LatencyMonitor, timedPorts } from "../node/latency_monitor.js";
import type { LocalNode, ShutdownMode, Sidecar } from "../node/local_node.js";
import { buildNodeReport } from "../node/node_report.js";
import { watchPasswordFiles } from "../node/password_watcher.js";
import { dropPrivileges, type PrivilegedResources, resourcesAfterReload } from "../node/privileges/drop_privileges.js";
import type { OpenPorts } from "../node/privileges/privileged_ports.js";
import { RecentHistory } from "../node/recent_history.js";
import { ReplicationTls } from "../node/replication_tls/replication_tls.js";
import { switchOverBeforeShutdown } from "../node/shutdown.js";
import { snapshotOptions } from "../node/status_source.js";
import { isJournal } from "../platform/systemd/journal.js";
import { repairStateDirMode } from "../postgres/data_directory/modes.js";
import { SystemClock } from "../runtime/clock.js";
import { buildHistoryJson } from "../runtime/history_json.js";
import { Loop } from "../runtime/loop.js";
import type { Ports } from "../runtime/ports.js";
import { ProblemRegistry } from "../runtime/problem_registry.js";
import { RecordFile } from "../runtime/record_file.js";
import { KnownPositionsFile } from "../store/known_positions_file.js";
import { createLog, type Log } from "../telemetry/log.js";
import { EventMetrics } from "../telemetry/prometheus.js";
import { RecentLines } from "../telemetry/recent_lines.js";
import type { CertificateReloader } from "../tls/certificate_reloader.js";
import { DISK_TLS_FILES } from "../tls/files.js";
import type { Transport } from "../transport/transport.js";
import { startClientPathProbes } from "./client_paths.js";
import { createDataNode, renewFencingWatchdog } from "./data_node.js";
import { Endpoints, timedStore } from "./endpoints.js";
import { type Link, rewindFromBytes } from "./postgres.js";
import { createNodeTransport, openCertificates } from "./transport.js";
import { createWitnessNode } from "./witness_node.js";

const STDERR = 2;

export interface SidecarOptions {
  /** The file that records the core's events and effects, or null for no recording. */
  readonly record: string | null;
  /** The Quorate version. */
  readonly version: string;
}

/** Permanently drops root privileges, if any. Returns a function that starts the sidecar. */
export async function prepareSidecar(
  config: ClusterConfig,
  node: NodeConfig,
  options: SidecarOptions,
): Promise<() => Promise<Sidecar>> {
  await checkDataDirLocation(node);
  const privileged = await dropPrivileges(config, node, options.record);
  let available = privileged;
  const http = new HttpListener();
  return () =>
    startReloadable(
      { config, node },
      {
        start: (configuration, loadStatus, reload, apply) => {
          const sidecar = startSidecar({ ...configuration, loadStatus, reload, apply, http }, options, available);
          available = available === null ? null : resourcesAfterReload(available);
          return sidecar;
        },
        reread: (current, { force }, observed) => rereadConfiguration({ current, privileged, observed, force }),
        http,
      },
    );
}

interface StartParameters extends NodeConfiguration {
  readonly loadStatus: LoadStatus;
  readonly reload: Reload;
  readonly apply: ApplyFile;
  readonly http: HttpListener;
}

async function startSidecar(
  { config, node, loadStatus, reload, apply, http }: StartParameters,
  options: SidecarOptions,
  privileged: PrivilegedResources | null,
): Promise<Sidecar> {
  const { log, lines } = openLog(config, node);
  const certificates = await openCertificates(config, node, log, privileged?.tlsFiles ?? DISK_TLS_FILES);
  const problems = new ProblemRegistry();
  const kubernetes = await openKubernetes({ config, node, log, problems, reload });
  const environment = await openEnvironment(config, node, privileged?.programs ?? null, problems.report);
  await repairStateDirMode(environment.stateDir, (text) => log.logger.warn(text));
  const clock = new SystemClock();
  const link = createLink(clock, problems, kubernetes);
  const { failed, fail } = createFailureSignal();
  const parts = { config, node, environment, link, log };
  const settings = await ReplicatedSettings.open(parts, certificates);
  const local = await createLocalNode(parts, certificates, settings, apply);
  const positions = new KnownPositionsFile(environment, (text) => log.logger.warn(text));
  const onDisk = { ...local.onDisk, known: await positions.read(), clusterSettings: settings.initialStatus };
  const recentHistory = createRecentHistory(link, config, () => local.leadershipLog());
  const openPorts: OpenPorts = privileged?.openPorts ?? new Map();
  const membership = new AutomaticMembership(parts, certificates, failed);
  const transport = createNodeTransport({
    ...parts,
    openPorts,
    certificates,
    loop: () => link.loop,
    snapshot: () => JSON.stringify(currentSnapshot(link, config) ?? {}),
    history: async () => historyText(await local.leadershipLog(), link, config),
    report: () => buildNodeReport({ config, node, version: options.version, environment, recentHistory, lines }),
    loadStatus,
    settings: settings.service,
    membershipReport: () => membership.report(),
    reload: (request) => reload(request, currentSnapshot(link, config)),
    onPeerAddressChanged: (peer) => local.onPeerAddressChanged(peer),
    reportProblems: problems.report,
    beforeAdoption: () => local.inspectForAdoption(),
  });
  link.transport = transport;
  const recorded = (await kubernetes?.withBootstrapRecord(config, environment.durable)) ?? config;
  const core = coreConfig(recorded, node, environment, clock, options.version);
  const state = initialState(core, environment.durable, onDisk, clock.nowMs());
  const record = await openRecord(options.record, privileged?.record ?? null, state, log);
  const metrics = new EventMetrics({ cluster: config.cluster, node: node.id });
  const adapters = { transport: membership.requests.intercept(transport), postgres: local.port, fatal: fail };
  const loop = new Loop(state, createPorts(parts, adapters, metrics), record);
  logStart(node, environment, log);
  await transport.start();
  // The core must not send or receive anything before its first step, which decides whether to take over the running
  // server. Peers keep following an unresponsive leader, but not one that reports that it is no longer leading.
  link.loop = loop;
  loop.start(onDisk.running);
  // From here on, problems detected by the sidecar's components reach the core.
  problems.connect((report) => loop.deliver({ kind: "postgres", report }));
  await local.begin(loop);
  settings.start(loop, local, (event) => logCoreEvent(event, metrics, log));
  const running = { ...parts, loop, clock, kubernetes, metrics };
  const endpoints = new Endpoints({
    ...running,
    version: options.version,
    logger: log.logger,
    observedMs: () => link.observedMs,
    postgres: local,
    openPorts,
    recentHistory,
    http,
  });
  await endpoints.start();
  membership.start(loop, transport);
  const stopProbes = startClientPathProbes(parts, loop, local);
  const stopPositions = positions.keepCurrent(() => [loop.state.durable, loop.state.volatile.postgres.known]);
  const stopPasswords = watchPasswordFiles(node, environment.credentials, problems.report, privileged !== null);
  link.backups?.start();
  const reloader = startAutomaticReload({ ...parts, loadStatus, apply, privileged, certificates, loop, problems });
  return {
    failed,
    stop: once(async (how) => {
      await Promise.all([stopProbes(), stopPasswords()]);
      await Promise.all([reloader?.close(how), membership.stop(how), link.backups?.stop(how), stopPositions()]);
      await stopAll({ ...running, local, transport, certificates, endpoints, record, settings }, how);
    }),
  };
}

async function createLocalNode(
  parts: NodeConfiguration & { environment: NodeEnvironment; link: Link; log: Log },
  certificates: CertificateReloader | null,
  settings: ReplicatedSettings,
  apply: ApplyFile,
): Promise<LocalNode> {
  const { environment, link, log } = parts;
  link.settings = settings;
  if (certificates !== null)
    link.tls = await ReplicationTls.open({
      ...parts,
      certificates,
      report: (report) => link.loop?.deliver({ kind: "postgres", report }),
      warn: (text, err) => log.logger.warn({ err }, text),
    });
  const { programs } = environment;
  const local = await (programs === null
    ? createWitnessNode(parts)
    : createDataNode({ ...parts, environment: { ...environment, programs } }, settings.initial));
  link.backups = new BackupService(parts, certificates, local);
  link.rejoin = new RejoinService(parts, local, () => apply(parts, null)).handle;
  link.tls?.on("offer", (peer) => local.onPeerAddressChanged(peer));
  return local;
}

function createPorts(
  { config, node, environment, link, log }: NodeConfiguration & { environment: NodeEnvironment; link: Link; log: Log },
  adapters: Pick<Ports, "transport" | "postgres" | "fatal">,
  metrics: EventMetrics,
): Ports {
  const store = timedStore({ persist: environment.persist }, metrics);
  return {
    ...adapters,
    // Has no effect until the fencing watchdog starts, which reads the state at that time.
    fencingWatchdog: { update: (after) => afterStep(link, after) },
    ...timedPorts(link.clock, store, createLatencyMonitor(link.problems, config)),
    eventLog: { logEvent: (event) => logCoreEvent(event, metrics, log) },
    // A witness does not have all passwords, so it must not overwrite those of other nodes.
    credentials: () => (node.witness ? null : environment.credentials.current()),
  };
}

function createLink(clock: SystemClock, problems: ProblemRegistry, kubernetes: KubernetesNode | null): Link {
  return {
    kubernetes,
    clock,
    problems,
    clients: new ClientRouting(),
    loop: null,
    transport: null,
    fencingWatchdog: null,
    settings: null,
    observedMs: Number.NEGATIVE_INFINITY,
  };
}

/** Only the first call has an effect. */
function once(stop: Sidecar["stop"]): Sidecar["stop"] {
  let stopping: Promise<void> | null = null;
  return (how) => {
    stopping ??= stop(how);
    return stopping;
  };
}

function openLog({ cluster }: ClusterConfig, { id: node, log: { level } }: NodeConfig) {
  const prefixed = isJournal(process.env.JOURNAL_STREAM, STDERR);
  const lines = new RecentLines();
  return { lines, log: createLog({ level, base: { cluster, node }, prefixed, onLine: lines.add }) };
}

function currentSnapshot(link: Link, config: ClusterConfig) {
  const { loop } = link;
  return loop === null ? null : buildSnapshot(loop.state, snapshotOptions(config, link), loop.replay);
}

/** Returns a promise that resolves with the first fatal error that any component reports. */
function createFailureSignal(): { readonly failed: Promise<string>; readonly fail: (reason: string) => void } {
  let fail: (reason: string) => void = () => undefined;
  const failed = new Promise<string>((resolve) => {
    fail = resolve;
  });
  return { failed, fail };
}

function logCoreEvent(event: LogEvent, metrics: EventMetrics, log: Log): void {
  metrics.recordEvent(event);
  log.logger[event.level]({ mark: event.mark, ...event.data }, event.text);
}

/** Updates the fencing watchdog, the connected poolers, Kubernetes and the cluster-wide settings after each step. */
function afterStep(link: Link, after: State): void {
  renewFencingWatchdog(link, after);
  link.transport?.route(link.clients.route(after));
  link.kubernetes?.afterStep();
  link.settings?.afterStep();
  link.tls?.afterStep(after);
  link.holdWal?.(after);
  link.backups?.afterStep();
}

function openRecord(
  path: string | null,
  file: FileHandle | null,
  initial: State,
  log: Log,
): Promise<RecordFile | null> {
  if (path === null) return Promise.resolve(null);
  // The previous sidecar of this process may have closed the handle when it rotated the file.
  const open = file === null || file.fd < 0 ? null : file;
  return RecordFile.open({ path, file: open, initial, warn: (text, err) => log.logger.warn({ err }, text) });
}

type Parts = {
  loop: Loop;
  local: LocalNode;
  transport: Transport;
  endpoints: Endpoints;
  certificates: CertificateReloader | null;
  clock: SystemClock;
  environment: NodeEnvironment;
  log: Log;
  record: RecordFile | null;
  kubernetes: KubernetesNode | null;
  settings: ReplicatedSettings;
};

async function stopAll(parts: Parts, mode: ShutdownMode): Promise<void> {
  const { loop, local, transport, certificates, endpoints, clock, environment, log, record, kubernetes } = parts;
  if (mode === "hand_over") await switchOverBeforeShutdown({ loop, clock, kubernetes });
  else if (keepsPostgresRunning(mode)) endpoints.prepareRestart();
  const cached = parts.settings.stop();
  const how = (await local.mayKeepRunning(mode)) ? "leave" : "fence";
  // Notify the peers that this node is no longer leader, so that they hold an election while PostgreSQL is being
  // fenced.
  if (how === "fence") loop.deliver({ kind: "shutdown" });
  const notified = endpoints.stopping(how, mode === "reload");
  try {
    await local.end(how, mode === "hand_over");
  } finally {
    loop.end();
    await (mode === "reload" ? record?.detach() : record?.close());
    await Promise.all([notified, cached]);
    await endpoints.close();
    await transport.close();
    certificates?.close();
    // The next sidecar recognizes a leftover lock as stale.
    await environment.lock
      .release()
      .catch((err: unknown) =>
        log.logger.warn({ err }, "could not remove the sidecar's lock file; the next start will ignore it"),
      );
    log.flush();
  }
}

function createLatencyMonitor({ report }: ProblemRegistry, { timings }: ClusterConfig): LatencyMonitor {
  return new LatencyMonitor(timings.detect_ms, (detected) => report("slowness", detected));
}

function createRecentHistory(link: Link, config: ClusterConfig, log: () => Promise<LeadershipLog>): RecentHistory {
  return new RecentHistory({
    statusKey: () => (link.loop?.settled === true ? sampleTriggerKey(link.loop.state) : null),
    snapshot: () => currentSnapshot(link, config),
    terms: async () => {
      const read = await log();
      return link.loop === null ? [] : buildHistoryJson(link.loop.state, read, config.cluster).terms;
    },
    nowMs: () => Date.now(),
  });
}

function keepsPostgresRunning(mode: ShutdownMode): boolean {
  return mode === "leave" || mode === "reload";
}

/** @throws if the loop does not exist yet. */
function historyText(log: LeadershipLog, { loop }: Link, { cluster }: ClusterConfig): string {
  if (loop === null) throw new Error("the sidecar is still starting");
  return JSON.stringify(buildHistoryJson(loop.state, log, cluster));
}

function coreConfig(
  config: ClusterConfig,
  node: NodeConfig,
  environment: NodeEnvironment,
  clock: SystemClock,
  version: string,
) {
  return {
    self: node.id,
    sidecarStart: environment.sidecarStart,
    initial: initialRuleset(config),
    timings: coreTimings(config.timings.detect_ms),
    host: node.host,
    postgresPort: node.postgres.port,
    postgresVersion: environment.programs?.binaries.version ?? null,
    quorateVersion: version,
    dataDir: node.data_dir,
    ...environment.locale,
    sidecarPid: process.pid,
    unixOffsetMs: Date.now() - clock.nowMs(),
    admitObservers: true,
    ...(environment.otherName === null ? {} : { dataUnder: environment.otherName }),
    ...(environment.place === undefined ? {} : { place: environment.place }),
    ...(node.witness ? { witness: true } : {}),
    observers: config.nodes.filter(({ observer }) => observer).map(({ id }) => id),
    applyDelayMs: applyDelayOf(node),
    rewindFromBytes: rewindFromBytes(),
    tls: node.tls !== null,
    automatic: config.automatic,
  };
}
