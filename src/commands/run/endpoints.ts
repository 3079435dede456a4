/** The sidecar's interfaces to monitoring, load balancers, systemd and Kubernetes. The core does not depend on them. */

import { performance } from "node:perf_hooks";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { redactSettings } from "../../config/redaction.js";
import type { ClockPort, StorePort } from "../../core/ports.js";
import { provenForMs } from "../../core/sidecar_restart/restart_record.js";
import type { State } from "../../core/state/state.js";
import { leaderships } from "../../core/status/leaderships.js";
import type { Readings } from "../../core/status/readings.js";
import { mustFenceWithinMs } from "../../core/term/lease_deadlines.js";
import { isPortReservedForPatroni } from "../../features/adoption/patroni_port.js";
import type { KubernetesNode } from "../../features/kubernetes/service.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";
import { formatHostPort } from "../../platform/host_port.js";
import { Periodic } from "../../platform/periodic.js";
import { withTimeout } from "../../platform/polling.js";
import { sidecarRestarts } from "../../platform/process/container_supervisor.js";
import { isRunning } from "../../platform/process/proc_table.js";
import { ServiceManager, SystemdWatchdog } from "../../platform/systemd/notify.js";
import { extendStopTimeout } from "../../platform/systemd/stop.js";
import type { Logger } from "../../platform/telemetry/log.js";
import type { EventMetrics } from "../../platform/telemetry/prometheus.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import { renderGauges } from "../../sidecar/http/gauges.js";
import { isDelayed, passingChecks } from "../../sidecar/http/health.js";
import type { Https } from "../../sidecar/http/https.js";
import type { HeldResponses, HttpListener } from "../../sidecar/http/listener.js";
import { memberBody, steadyMemberBody } from "../../sidecar/http/patroni.js";
import { renderPatroniMetrics } from "../../sidecar/http/patroni_metrics.js";
import { type RouteOptions, routeRequest } from "../../sidecar/http/routes.js";
import { ResponseCache } from "../../sidecar/http/scheduling.js";
import type { View, ViewResult } from "../../sidecar/http/view.js";
import type { Callback } from "../../sidecar/node/callbacks/callback.js";
import { createCallbacks } from "../../sidecar/node/callbacks/events.js";
import { httpHost, reclaimHttpPort } from "../../sidecar/node/http_port.js";
import type { HttpsCertificate } from "../../sidecar/node/https_certificate.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import type { OpenPorts } from "../../sidecar/node/privileges/privileged_ports.js";
import type { RecentHistory } from "../../sidecar/node/recent_history.js";
import type { NodeContext } from "../../sidecar/node/service.js";
import type { StandbyLag } from "../../sidecar/node/standby_lag.js";
import { LoopSource } from "../../sidecar/node/status_source.js";
import type { Checks } from "../../supervision/failsafe/instructions.js";
import type { FailsafeService } from "../../supervision/failsafe/service.js";
import type { PageSource } from "./page_source.js";

export interface EndpointsOptions extends Pick<NodeContext, "certificates" | "problems"> {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly version: string;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly metrics: EventMetrics;
  readonly readings: () => Readings;
  /** When PostgreSQL last responded, according to `clock`. */
  readonly observedMs: () => number;
  readonly lag: StandbyLag;
  /** Queries reject if PostgreSQL is unavailable, and block for as long as it hangs. */
  readonly postgres: LocalNode;
  /** Null on a witness. */
  readonly failsafe: FailsafeService | null;
  readonly snapshot: (state: State) => Snapshot;
  readonly logger: Logger;
  /** Listening sockets opened as root, by port. */
  readonly openPorts: OpenPorts;
  readonly recentHistory: RecentHistory;
  readonly page: PageSource;
  readonly kubernetes: KubernetesNode | null;
  readonly http: HttpListener;
  readonly httpsCertificate: HttpsCertificate;
}

/** After this timeout, the metrics that require a PostgreSQL query are omitted. */
const TIMES_QUERY_TIMEOUT_MS = 500;
const ADOPTION_POLL_MS = 200;

export class Endpoints {
  private readonly options: EndpointsOptions;
  private readonly source: LoopSource;
  private readonly responseCache: ResponseCache;
  private readonly manager: ServiceManager;
  private readonly watchdog: SystemdWatchdog;
  private readonly callbacks: readonly Callback[];
  private readonly adoptionPolls = new Periodic(() => this.serveIfAdopted(), { intervalMs: ADOPTION_POLL_MS });
  private postgresState: "managed" | "stopping" | "stopped" = "managed";

  constructor(options: EndpointsOptions) {
    this.options = options;
    const { logger } = options;
    const warn = (text: string) => logger.warn(text);
    const { scheduler } = options.http;
    this.source = new LoopSource({ ...options, turns: scheduler });
    this.responseCache = new ResponseCache({ scheduler, nowMs: () => options.clock.nowMs() });
    this.manager = new ServiceManager({ env: process.env, pid: process.pid, warn });
    this.watchdog = new SystemdWatchdog(this.manager, () => this.statusLine(), warn);
    this.callbacks = createCallbacks({
      ...options,
      reportProblems: (problems) => options.problems.report("callbacks", problems),
      fencedPrimary:
        options.postgres.onDisk.running?.as.kind === "primary" && options.loop.state.volatile.leading === null,
      hasStopped: () => this.postgresState === "stopped",
    });
  }

  /** Called once the sidecar accepts connections from its peers. */
  async start(): Promise<void> {
    const { config, node, loop, logger, http } = this.options;
    // A reload keeps the port.
    if (http.socket === null) await reclaimHttpPort(node, httpHost(node));
    const isReserved = isPortReservedForPatroni(config, node, loop.state);
    await this.serveHttp(isReserved ? null : node.http.port);
    if (isReserved) {
      logger.info("not listening for HTTP until quorate adopt, because Patroni may need the port");
      this.adoptionPolls.start();
    }
    await this.manager.sendState("READY", "accepting connections from peers");
    this.watchdog.start();
    this.options.recentHistory.start();
    for (const callback of this.callbacks) callback.start();
    this.options.kubernetes?.start(this.options.loop, this.source);
  }

  /** @param port null also if several nodes share this host and the default port, and this one has none configured. */
  private async serveHttp(port: number | null): Promise<void> {
    const { node, http, openPorts, logger, failsafe } = this.options;
    await http.serve(
      port === null
        ? null
        : {
            host: httpHost(node),
            port,
            open: openPorts.get(port) ?? null,
            https: () => this.https(),
            handleRequest: (request) => routeRequest(request, this.routes()),
            log: { warn: (text) => logger.warn(text), info: (text) => logger.info(text) },
          },
    );
    http.held = () => this.checksDuringWrite();
    void failsafe?.serveHttp({ socket: () => http.socket, checks: () => this.currentChecks() });
  }

  private currentChecks(): Checks {
    const view = this.source.lastView();
    const passing = passingChecks(this.options.http.recentUrls, view).toSorted();
    const member = steadyMemberBody(view, this.routes());
    return { isPrimary: view.local.leads, isDelayed: isDelayed(view.local), passing, member, https: this.https() };
  }

  /** The routes fail while the loop waits for the state file, although the primary may still have its lease. */
  private checksDuringWrite(): HeldResponses | null {
    const { loop, clock, failsafe, postgres } = this.options;
    const checks = loop.settled ? null : failsafe?.checks;
    if (checks?.isPrimary !== true) return null;
    const isProven = provenForMs(loop.state, postgres.newestProof?.() ?? null, clock.nowMs()) > 0;
    return isProven ? { passing: checks.passing, body: JSON.stringify(checks.member) } : null;
  }

  private async serveIfAdopted(): Promise<void> {
    if (this.options.loop.state.volatile.postgres.unmanaged !== null) return;
    void this.adoptionPolls.stop();
    await this.serveHttp(this.options.node.http.port);
  }

  /**
   * Call before deciding whether PostgreSQL keeps running: a leader that prepares for a sidecar restart reports that it
   * is not leading, which must neither trigger callbacks nor fail health checks.
   */
  async prepareRestart(isReload: boolean): Promise<void> {
    const { kubernetes, http, loop, clock, postgres, failsafe } = this.options;
    for (const callback of this.callbacks) callback.pause();
    kubernetes?.pause();
    const postmaster = postgres.instance()?.running.process;
    if (postmaster?.startTicks != null) {
      const untilMs = clock.nowMs() + loop.state.config.timings.backWithinMs;
      const hasLease = () => mustFenceWithinMs(loop.state, clock.nowMs()) > 0;
      const view = this.source.lastView();
      const held = {
        passing: passingChecks(http.recentUrls, view),
        body: JSON.stringify(memberBody(view, this.routes())),
      };
      const isValid = () => loop.state.volatile.backWithinMs > 0 && clock.nowMs() < untilMs && hasLease();
      http.held = () => (isValid() && isRunning(postmaster) ? held : null);
    }
    await failsafe?.prepareRestart(isReload);
  }

  private https(): Https | null {
    const { node, certificates, httpsCertificate } = this.options;
    if (node.http.https === "disabled") return null;
    const certificate = node.http.cert === null ? (certificates?.current() ?? null) : httpsCertificate.current;
    return { required: node.http.https === "required", certificate };
  }

  /** Call before a clean shutdown of PostgreSQL. */
  prepareShutdown(): void {
    extendStopTimeout(this.manager);
  }

  /**
   * Call before PostgreSQL is left running or fenced. Fencing can take longer than the systemd watchdog timeout.
   * @param isReload true if this process continues with a new sidecar. systemd would kill a process that reports
   * STOPPING.
   */
  async stopping(how: "fence" | "detach", isReload = false): Promise<void> {
    this.watchdog.stop();
    if (how === "fence") [this.postgresState, this.options.http.held] = ["stopping", null];
    for (const callback of this.callbacks) {
      if (how === "detach") callback.detach();
      else callback.start();
    }
    const withdrawn = this.options.kubernetes?.stop(how === "fence" && !isReload);
    const statusText =
      how === "fence" ? "stopping PostgreSQL and shutting down" : "shutting down; PostgreSQL keeps running";
    // The keepalive gives the reload the whole watchdog timeout.
    const reloading = { WATCHDOG: "1", STATUS: "reloading configuration" };
    await (isReload ? this.manager.send(reloading) : this.manager.sendState("STOPPING", statusText));
    await withdrawn;
  }

  async close(): Promise<void> {
    await this.adoptionPolls.stop();
    this.options.recentHistory.close();
    this.options.page.close();
    this.options.httpsCertificate.close();
    if (this.postgresState === "stopping") this.postgresState = "stopped";
    await Promise.all(this.callbacks.map((callback) => callback.close()));
    await this.options.http.release();
  }

  private routes(): RouteOptions {
    const { config, node, version, postgres, logger, recentHistory, page } = this.options;
    return {
      pageContent: (local) => ({ ...page.report(local), ...recentHistory.current() }),
      refreshPage: (local) => page.refresh(local),
      otherPages: () =>
        config.nodes.filter(({ id }) => id !== node.id).map((n) => ({ id: n.id, url: httpUrl(n, "/ui") })),
      source: this.source,
      cache: this.responseCache,
      onSuccessor: () => this.options.loop.deliver({ kind: "successor_reported", by: "HAProxy" }),
      self: node.id,
      cluster: config.cluster,
      version,
      startedUnixSeconds: () => postgres.times.startedUnixSeconds(),
      apiUrlOf: (id) =>
        httpUrl(
          config.nodes.find((n) => n.id === id),
          "/patroni",
        ),
      publicSettings: () => redactSettings((postgres.settings?.effective ?? node.postgres).settings),
      termStarts: () =>
        postgres.leadershipLog().then(
          (log) => leaderships(log, null),
          (error: unknown) => {
            logger.debug({ err: error }, "could not read the leadership history table for a history request");
            return [];
          },
        ),
      metrics: (observation, compat) => this.metricsText(observation, compat),
    };
  }

  private async metricsText(observation: ViewResult, compat: "patroni" | null) {
    const { config, node, version, metrics } = this.options;
    const { user, system } = process.cpuUsage();
    const processStats = {
      cpuSeconds: (user + system) / 1e6,
      residentBytes: process.memoryUsage.rss(),
      startedUnixSeconds: performance.timeOrigin / 1000,
      restarts: sidecarRestarts(),
    };
    const labels = { cluster: config.cluster, node: node.id, version, nodeVersion: process.versions.node };
    const readings = { ...this.options.readings(), https: this.options.httpsCertificate.validity };
    const gauges = await renderGauges(observation, processStats, labels, readings);
    const patroniSection =
      compat === "patroni" && observation.kind === "current" ? await this.patroniMetrics(observation.view) : "";
    return {
      type: metrics.registry.contentType,
      body: `${gauges}${await metrics.registry.metrics()}${patroniSection}`,
    };
  }

  private async patroniMetrics(view: View): Promise<string> {
    const { config, postgres, logger } = this.options;
    const answer = withTimeout(postgres.times.fetch(), TIMES_QUERY_TIMEOUT_MS, () => null, { ref: false });
    const times = await answer.catch((error: unknown) => {
      logger.debug({ err: error }, "could not query PostgreSQL for a metrics request");
      return null;
    });
    return renderPatroniMetrics(view, { scope: config.cluster, nowUnixMs: Date.now(), times });
  }

  private async statusLine(): Promise<string | null> {
    const observation = await this.source.readView();
    return observation.kind === "current" ? formatSystemdStatus(observation.view) : null;
  }
}

/** Formats the status line for `systemctl status`. */
function formatSystemdStatus({ local: { status, leads, alive, suspended } }: View): string {
  if (suspended) return `leader in term ${status.term} without a lease, PostgreSQL is suspended`;
  const postgres = alive ? "PostgreSQL is running" : `PostgreSQL is ${status.postgres}`;
  if (leads) return `leader in term ${status.term}, ${postgres}`;
  if (status.role === "leader") return `becoming leader in term ${status.term}, ${postgres}`;
  if (status.leader !== null) return `following ${status.leader} in term ${status.term}, ${postgres}`;
  return `no known leader, ${postgres}`;
}

/** Returns the URL for other hosts, or null if they cannot reach the port. */
function httpUrl(node: NodeConfig | undefined, path: string): string | null {
  if (node === undefined || node.http.port === null) return null;
  const bound = node.http.host;
  if (bound !== null && isLoopback(bound) && !isLoopback(node.host)) return null;
  const address = bound === null || ["0.0.0.0", "::"].includes(bound) ? node.host : bound;
  const scheme = node.http.https === "required" ? "https" : "http";
  return `${scheme}://${formatHostPort(address, node.http.port)}${path}`;
}

/** Wraps a store to measure the duration of each write. */
export function timedStore(store: StorePort, metrics: EventMetrics): StorePort {
  return {
    persist: (durable, done) => {
      const startedMs = performance.now();
      store.persist(durable, (error) => {
        metrics.recordStateWrite(performance.now() - startedMs);
        done(error);
      });
    },
  };
}
