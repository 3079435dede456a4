/**
 * The composition root of a sidecar: configuration → adapters → loop. services.ts lists what runs beside the loop.
 */

import type { FileHandle } from "node:fs/promises";
import { applyDelayOf } from "../../config/apply_delay.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { hasCommitGuard } from "../../config/cluster_config.js";
import { coreTimings } from "../../config/derive.js";
import { initialRuleset } from "../../config/initial_ruleset.js";
import type { LogEvent } from "../../core/messages/effects.js";
import type { Ports } from "../../core/ports.js";
import type { State } from "../../core/state/state.js";
import { initialState } from "../../core/state/state.js";
import { sampleTriggerKey } from "../../core/status/recent_samples.js";
import { type KubernetesNode, openKubernetes } from "../../features/kubernetes/service.js";
import { type NodeConfiguration, rereadConfiguration } from "../../features/reload/read_configuration.js";
import { type ApplyFile, type LoadStatus, type Reload, startReloadable } from "../../features/reload/reloadable.js";
import { resumeUpgrade } from "../../features/upgrade/startup.js";
import { buildSnapshot } from "../../json_output/status_snapshot.js";
import { Duties } from "../../platform/duties.js";
import { setProcessName } from "../../platform/process/process_name.js";
import { checkWatchdogRequirements } from "../../platform/process/watchdog_requirements.js";
import { isJournal } from "../../platform/systemd/journal.js";
import { registerCheckAges } from "../../platform/telemetry/check_metrics.js";
import { createLog, type Log } from "../../platform/telemetry/log.js";
import { EventMetrics } from "../../platform/telemetry/prometheus.js";
import { RecentLines } from "../../platform/telemetry/recent_lines.js";
import { DISK_TLS_FILES } from "../../platform/tls/files.js";
import { repairStateDirMode } from "../../postgres/data_directory/modes.js";
import { SystemClock } from "../../sidecar/event_loop/clock.js";
import { buildHistoryJson } from "../../sidecar/event_loop/history_json.js";
import { Loop } from "../../sidecar/event_loop/loop.js";
import { ProblemRegistry } from "../../sidecar/event_loop/problem_registry.js";
import { RecordFile } from "../../sidecar/event_loop/record_file.js";
import { HttpListener } from "../../sidecar/http/listener.js";
import { CoreAccess } from "../../sidecar/node/core_access.js";
import { checkDataDirLocation } from "../../sidecar/node/data_dir_checks.js";
import { logStart, type NodeEnvironment, openEnvironment } from "../../sidecar/node/environment.js";
import { httpAddressOf } from "../../sidecar/node/health_check_probe.js";
import { lockSidecarCode } from "../../sidecar/node/host_status.js";
import { HttpsCertificate } from "../../sidecar/node/https_certificate.js";
import { JobRegistry } from "../../sidecar/node/jobs.js";
import { timedPorts } from "../../sidecar/node/latency_monitor.js";
import type { ShutdownMode, Sidecar } from "../../sidecar/node/local_node.js";
import { buildNodeReport } from "../../sidecar/node/node_report.js";
import {
  dropPrivileges,
  type PrivilegedResources,
  resourcesAfterReload,
} from "../../sidecar/node/privileges/drop_privileges.js";
import type { OpenPorts } from "../../sidecar/node/privileges/privileged_ports.js";
import { RecentHistory } from "../../sidecar/node/recent_history.js";
import { type NodeContext, startServices, stopServices } from "../../sidecar/node/service.js";
import { endLeadership } from "../../sidecar/node/shutdown.js";
import { snapshotOptions } from "../../sidecar/node/status_source.js";
import { Endpoints, timedStore } from "./endpoints.js";
import { PageSource } from "./page_source.js";
import { rewindFromBytes } from "./postgres.js";
import { createServices, type NodeServices } from "./services.js";
import { createNodeTransport, openCertificates } from "./transport.js";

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
  setProcessName("quorate");
  lockSidecarCode();
  const unavailable = node.witness ? null : await checkWatchdogRequirements();
  if (unavailable !== null) throw unavailable;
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
  const duties = new Duties((text, err) => log.logger.warn({ err }, text));
  const certificates = await openCertificates(config, node, log, privileged?.tlsFiles ?? DISK_TLS_FILES, duties);
  const problems = new ProblemRegistry();
  const postgresMajors = () => [environment.programs?.binaries.major ?? [], upgrade.target ?? []].flat();
  const kubernetes = await openKubernetes({ config, node, log, problems, duties, reload, postgresMajors });
  const environment = await openEnvironment(config, node, privileged?.programs ?? null, problems.report);
  const upgrade = await resumeUpgrade(node, environment, (text) => log.logger.warn(text));
  await kubernetes?.selectRecordedVersion(environment);
  await repairStateDirMode(environment.stateDir, (text) => log.logger.warn(text));
  const clock = new SystemClock();
  const core = new CoreAccess(clock);
  const metrics = new EventMetrics({ cluster: config.cluster, node: node.id });
  const logEvent = (event: LogEvent) => logCoreEvent(event, metrics, log);
  const jobs = new JobRegistry(node.id, logEvent);
  const registries = { problems, duties, jobs };
  const context: NodeContext = { config, node, environment, certificates, core, clock, log, logEvent, ...registries };
  const httpsCertificate = await openHttpsCertificate(context);
  // The first fatal error that any component reports.
  const { promise: failed, resolve: fail } = Promise.withResolvers<string>();
  const services = await createServices(context, { loadStatus, apply, privileged, kubernetes, failed, upgrade });
  const { local, onDisk, membership } = services;
  registerCheckAges(metrics.registry, () => services.checks.ages());
  const snapshot = (state: State) => snapshotOf(context, services, state);
  const recentHistory = createRecentHistory(context, services);
  const openPorts: OpenPorts = privileged?.openPorts ?? new Map();
  const transport = createNodeTransport({
    ...context,
    services,
    openPorts,
    snapshot: () => JSON.stringify(core.read(snapshot) ?? {}),
    history: async () => JSON.stringify(await historyOf(context, services)),
    report: () => buildNodeReport({ config, node, version: options.version, environment, recentHistory, lines }),
    loadStatus,
    reload: (request) => reload(request, core.read(snapshot)),
  });
  const recorded = (await kubernetes?.withBootstrapRecord(config, environment.durable)) ?? config;
  const configured = coreConfig(recorded, node, environment, clock, options.version);
  const state = initialState({ ...configured, upgrade: upgrade.forCore }, environment.durable, onDisk, clock.nowMs());
  const record = await openRecord(options.record, privileged?.record ?? null, state, log);
  const ports = createPorts(context, services, metrics);
  const fatal: Ports["fatal"] = (reason, code) => {
    if (code !== "step_failed") services.failsafe?.prepareStop();
    fail(reason);
  };
  const loop = new Loop(state, { ...ports, transport: membership.requests.intercept(transport), fatal }, record);
  logStart(node, environment, log);
  await transport.start();
  core.start(loop, transport, onDisk.running);
  // From here on, problems detected by the sidecar's components reach the core.
  problems.connect(core.report);
  await startServices(services.beforeReady, loop);
  const endpoints = new Endpoints({
    ...context,
    loop,
    kubernetes,
    metrics,
    readings: () => Object.assign({}, ...services.all.map((service) => service.readings?.())),
    snapshot,
    version: options.version,
    logger: log.logger,
    observedMs: () => core.observedMs,
    lag: services.lag,
    postgres: local,
    failsafe: services.failsafe,
    openPorts,
    recentHistory,
    page: new PageSource(context, () => historyOf(context, services)),
    http,
    httpsCertificate,
  });
  await endpoints.start();
  await startServices(services.afterReady, loop);
  const stop = once((mode) => stopAll({ ...context, services, endpoints, record, kubernetes }, mode));
  return { failed, stop, isFailsafeReady: () => services.failsafe?.isReady === true };
}

/** Precedes the services, whose first passes would delay these reads while health checks wait for the new sidecar. */
async function openHttpsCertificate({ node, environment, duties, log, problems }: NodeContext) {
  const certificate = new HttpsCertificate({
    http: node.http,
    stateDir: environment.stateDir,
    user: environment.user,
    duties,
    log: log.logger,
    report: (found) => problems.report("https", found),
  });
  await certificate.start();
  return certificate;
}

function createPorts(
  { node, environment, clock, logEvent }: NodeContext,
  { local, all, failsafe, host }: NodeServices,
  metrics: EventMetrics,
): Omit<Ports, "transport" | "fatal"> {
  const store = timedStore({ persist: environment.persist }, metrics);
  const afterStep = (state: State) => {
    // The watchdog comes first, so that no service can delay it.
    local.renewFencingWatchdog(state);
    for (const service of all) service.afterStep?.(state);
  };
  return {
    postgres: local.port,
    fencingWatchdog: {
      update: afterStep,
      newestProof: () => local.newestProof?.() ?? null,
      isFailsafeReady: () => failsafe?.isReady === true,
    },
    ...timedPorts(clock, store, host.latency),
    eventLog: { logEvent },
    // A witness does not have all passwords, so it must not overwrite those of other nodes.
    credentials: () => (node.witness ? null : environment.credentials.current()),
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

function snapshotOf({ config, core, jobs }: NodeContext, { all }: NodeServices, state: State) {
  const options = { ...snapshotOptions(config), jobs: jobs.status() };
  for (const service of all) Object.assign(options, service.status?.());
  return buildSnapshot(state, options, core.loop.replay);
}

function logCoreEvent(event: LogEvent, metrics: EventMetrics, log: Log): void {
  metrics.recordEvent(event);
  log.logger[event.level]({ mark: event.mark, ...event.data }, event.text);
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

interface Running extends NodeContext {
  readonly services: NodeServices;
  readonly endpoints: Endpoints;
  readonly record: RecordFile | null;
  readonly kubernetes: KubernetesNode | null;
}

async function stopAll(running: Running, mode: ShutdownMode): Promise<void> {
  const { certificates, endpoints, clock, environment, log, record, kubernetes } = running;
  const { loop, transport } = running.core;
  const { local, all, failsafe } = running.services;
  if (!keepsPostgresRunning(mode)) failsafe?.prepareStop();
  // `endLeadership` decides whether a leader may return by itself during a pause.
  const endsLeadership = mode === "hand_over" && loop.state.volatile.leading?.stage === "established";
  if (!keepsPostgresRunning(mode) && !endsLeadership) loop.deliver({ kind: "stop_requested" });
  if (mode === "hand_over") endpoints.prepareShutdown();
  await stopServices(all, "first", mode);
  await stopServices(all, "before_switchover", mode);
  if (mode === "hand_over") await endLeadership({ loop, clock, kubernetes }, local);
  else if (keepsPostgresRunning(mode)) await endpoints.prepareRestart(mode === "reload");
  const stopped = stopServices(all, "after_switchover", mode);
  const how = (await local.mayKeepRunning(mode)) ? "detach" : "fence";
  // Notify the peers that this node is no longer leader, so that they hold an election while PostgreSQL is being
  // fenced.
  if (how === "fence") loop.deliver({ kind: "shutdown" });
  if (how === "fence") failsafe?.prepareStop();
  const notified = endpoints.stopping(how, mode === "reload");
  try {
    const stoppedWithPostgres = stopServices(all, "with_postgres", mode);
    await local.end(how, mode === "hand_over");
    await stoppedWithPostgres;
  } finally {
    loop.end();
    await (mode === "reload" ? record?.detach() : record?.close());
    await Promise.all([notified, stopped]);
    await endpoints.close();
    await transport.close();
    certificates?.close();
    // The next sidecar recognizes a leftover lock as stale.
    await environment.lock
      .release()
      .catch((err: unknown) =>
        log.logger.warn({ err }, "could not remove the sidecar's lock file; the next start will ignore it"),
      );
  }
}

function createRecentHistory(context: NodeContext, services: NodeServices): RecentHistory {
  const { core } = context;
  return new RecentHistory({
    statusKey: () => (core.loop.settled ? sampleTriggerKey(core.loop.state) : null),
    snapshot: () => snapshotOf(context, services, core.loop.state),
    nowMs: () => Date.now(),
  });
}

function keepsPostgresRunning(mode: ShutdownMode): boolean {
  return mode === "detach" || mode === "reload";
}

async function historyOf({ config, core }: NodeContext, { local, outages }: NodeServices) {
  const log = await local.leadershipLog();
  const { state } = core.loop;
  const unstored = outages.unstored(state, log.cachedAt !== undefined);
  return { ...buildHistoryJson(state, log, config.cluster, unstored), cached_at: log.cachedAt };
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
    timings: coreTimings(config.timings.detect_ms, node.timings.suspend_limit_ms),
    host: node.host,
    postgresPort: node.postgres.port,
    postgresVersion: environment.programs?.binaries.version ?? null,
    quorateVersion: version,
    http: httpAddressOf(node.http),
    dataDir: node.data_dir,
    ...environment.locale,
    sidecarPid: process.pid,
    unixOffsetMs: Date.now() - clock.nowMs(),
    admitObservers: true,
    ...(environment.otherName === null ? {} : { dataUnder: environment.otherName }),
    ...(environment.bootstrapRecord === null ? {} : { bootstrapRecord: environment.bootstrapRecord }),
    ...(environment.location === undefined ? {} : { location: environment.location }),
    ...(node.witness ? { witness: true } : {}),
    observers: config.nodes.filter(({ observer }) => observer).map(({ id }) => id),
    applyDelayMs: applyDelayOf(node),
    rewindFromBytes: rewindFromBytes(),
    ...(node.witness ? {} : { truncatesWal: node.rejoin.truncate, hasBackups: node.backup !== undefined }),
    commitGuard: hasCommitGuard(node),
    tls: node.tls !== null,
    automatic: config.automatic,
  };
}
