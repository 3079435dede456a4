/** What a sidecar shows to monitoring, load balancers and systemd. The core does not depend on any of it. */

import { performance } from "node:perf_hooks";
import { snapshot } from "../api/status_snapshot.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isLoopback } from "../config/hosts.js";
import { shownSettings } from "../config/shown.js";
import { type LeadershipLog, leaderships } from "../core/status/leaderships.js";
import { gaugesText } from "../http/gauges.js";
import { type PostgresTimes, patroniText } from "../http/patroni_metrics.js";
import { answer, type RouteOptions } from "../http/routes.js";
import { KeptAnswers, Turns } from "../http/scheduling.js";
import { HttpServer } from "../http/server.js";
import type { Look, View } from "../http/view.js";
import { withTimeout } from "../platform/polling.js";
import { ServiceManager, Watchdog } from "../platform/systemd/notify.js";
import type { Loop } from "../runtime/loop.js";
import type { ClockPort, StorePort } from "../runtime/ports.js";
import type { Logger } from "../telemetry/log.js";
import type { EventMetrics } from "../telemetry/prometheus.js";
import type { Callback } from "./callbacks/callback.js";
import { callbacksOf } from "./callbacks/events.js";
import type { Lately } from "./lately.js";
import type { OpenPorts } from "./privileges/open_ports.js";
import { LoopSource, snapshotOptions } from "./status_source.js";

/** Each rejects if Postgres cannot be asked now, and may take as long as Postgres hangs. */
interface AskedPostgres {
  /** The leaders that this node's log names. */
  leadershipLog(): Promise<LeadershipLog>;
  readonly times: { ask(): Promise<PostgresTimes>; startedUnixSeconds(): number | null };
}

export interface EndpointsOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly version: string;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly metrics: EventMetrics;
  /** When Postgres was last seen to answer, by `clock`. */
  readonly observedMs: () => number;
  readonly postgres: AskedPostgres;
  readonly logger: Logger;
  /** Servers that root has opened, by port. */
  readonly openPorts: OpenPorts;
  readonly lately: Lately;
}

/** Metrics do without what Postgres itself would have to tell, rather than wait for it longer than this. */
const TIMES_WAIT_MS = 500;

export function httpHost({ host, http }: NodeConfig): string {
  return http.host ?? (isLoopback(host) ? host : "::");
}

export class Endpoints {
  private readonly options: EndpointsOptions;
  private readonly source: LoopSource;
  private readonly kept: KeptAnswers;
  private readonly manager: ServiceManager;
  private readonly watchdog: Watchdog;
  /** Null if several nodes share this host and the default port, and this one has no port of its own. */
  private readonly http: HttpServer | null;
  private readonly callbacks: readonly Callback[];

  constructor(options: EndpointsOptions) {
    this.options = options;
    const { logger, node, config } = options;
    const warn = (text: string) => logger.warn(text);
    const turns = new Turns();
    this.source = new LoopSource({
      ...options,
      turns,
      snapshot: (state) => snapshot(state, snapshotOptions(config), options.loop.replay),
    });
    this.kept = new KeptAnswers({ turns, nowMs: () => options.clock.nowMs() });
    this.manager = new ServiceManager({ env: process.env, pid: process.pid, warn });
    this.watchdog = new Watchdog(this.manager, () => this.line(), warn);
    this.callbacks = callbacksOf(options);
    const { port } = node.http;
    this.http =
      port === null
        ? null
        : new HttpServer({
            host: httpHost(node),
            port,
            open: options.openPorts.get(port) ?? null,
            turns,
            answer: (request) => answer(request, this.routes()),
            log: { warn, info: (text) => logger.info(text) },
          });
  }

  /** Called once the sidecar serves its peers. */
  async start(): Promise<void> {
    await this.http?.start();
    await this.manager.send({ READY: "1", STATUS: "serves its peers" });
    this.watchdog.start();
    this.options.lately.start();
    for (const callback of this.callbacks) callback.start();
  }

  /** Called before it is known whether Postgres goes on alone: a leader that prepares for it says that it leads no more. */
  mayLeave(): void {
    for (const callback of this.callbacks) callback.pause();
  }

  /**
   * Called before Postgres is fenced, which may take longer than systemd's watchdog waits, or is left running.
   * @param again this process goes on with the next sidecar. systemd would end one that it is told to be stopping.
   */
  async stopping(how: "fence" | "leave", again = false): Promise<void> {
    this.watchdog.stop();
    for (const callback of this.callbacks) {
      if (how === "leave") callback.leave();
      else callback.start();
    }
    if (again) return this.manager.send({ STATUS: "reads its configuration again" });
    const doing = how === "fence" ? "fences its Postgres and stops" : "stops; its Postgres goes on";
    await this.manager.send({ STOPPING: "1", STATUS: doing });
  }

  async close(): Promise<void> {
    this.options.lately.close();
    for (const callback of this.callbacks) callback.close();
    await this.http?.close();
  }

  private routes(): RouteOptions {
    const { config, node, version, postgres, logger, lately } = this.options;
    return {
      lately: () => lately.seen(),
      source: this.source,
      kept: this.kept,
      self: node.id,
      cluster: config.cluster,
      version,
      startedUnixSeconds: () => postgres.times.startedUnixSeconds(),
      apiUrlOf: (id) => apiUrl(config.nodes.find((n) => n.id === id)),
      shownSettings: () => shownSettings(node.postgres.settings),
      termsBegun: () =>
        postgres.leadershipLog().then(
          (log) => leaderships(log, null),
          (error: unknown) => {
            logger.debug({ err: error }, "the history was asked for and its table could not be read");
            return [];
          },
        ),
      metrics: (look, compat) => this.metricsText(look, compat),
    };
  }

  private async metricsText(look: Look, compat: "patroni" | null) {
    const { config, node, version, metrics } = this.options;
    const { user, system } = process.cpuUsage();
    const figures = {
      cpuSeconds: (user + system) / 1e6,
      residentBytes: process.memoryUsage.rss(),
      startedUnixSeconds: performance.timeOrigin / 1000,
    };
    const gauges = await gaugesText(look, figures, {
      cluster: config.cluster,
      node: node.id,
      version,
      nodeVersion: process.versions.node,
    });
    const more = compat === "patroni" && look.kind === "seen" ? await this.patroniMetrics(look.view) : "";
    return { type: metrics.registry.contentType, body: `${gauges}${await metrics.registry.metrics()}${more}` };
  }

  private async patroniMetrics(view: View): Promise<string> {
    const { config, postgres, logger } = this.options;
    const answer = withTimeout(postgres.times.ask(), TIMES_WAIT_MS, () => null, { ref: false });
    const times = await answer.catch((error: unknown) => {
      logger.debug({ err: error }, "metrics were asked for, and Postgres could not be asked");
      return null;
    });
    return patroniText(view, { scope: config.cluster, nowUnixMs: Date.now(), times });
  }

  private async line(): Promise<string | null> {
    const look = await this.source.look();
    return look.kind === "seen" ? describe(look.view) : null;
  }
}

/** For `systemctl status`. */
function describe({ own: { status, leads, alive } }: View): string {
  const postgres = alive ? "Postgres runs" : `Postgres is ${status.postgres}`;
  if (leads) return `leads term ${status.term}, ${postgres}`;
  if (status.role === "leader") return `is becoming the leader of term ${status.term}, ${postgres}`;
  if (status.leader !== null) return `follows ${status.leader} under term ${status.term}, ${postgres}`;
  return `knows no leader, ${postgres}`;
}

/** The URL that other hosts use; null if they cannot reach the port. */
function apiUrl(node: NodeConfig | undefined): string | null {
  if (node === undefined || node.http.port === null) return null;
  const bound = node.http.host;
  if (bound !== null && isLoopback(bound) && !isLoopback(node.host)) return null;
  const address = bound === null || ["0.0.0.0", "::"].includes(bound) ? node.host : bound;
  return `http://${address.includes(":") ? `[${address}]` : address}:${node.http.port}/patroni`;
}

/** The same store, with a measurement of each write. */
export function timedStore(store: StorePort, metrics: EventMetrics): StorePort {
  return {
    persist: (durable, done) => {
      const startedMs = performance.now();
      store.persist(durable, (error) => {
        metrics.persisted(performance.now() - startedMs);
        done(error);
      });
    },
  };
}
