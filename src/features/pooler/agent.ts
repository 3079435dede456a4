/**
 * The agent that runs next to one PgBouncer. It receives routes from all sidecars and pauses clients during a leader
 * change.
 */

import { randomUUID } from "node:crypto";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { NO_POOLER_RESPONSE, type PoolerProblem } from "../../core/messages/poolers.js";
import {
  type PeerAddress,
  type PoolerIdentity,
  RouteClient,
  type RouteClientOptions,
  type RouteUpdate,
} from "../../grpc/route_client.js";
import { Periodic } from "../../platform/periodic.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { reportedMembers, sidecarsOf } from "./decide/members.js";
import type { HostPort } from "./decide/node_view.js";
import { isReplaced } from "./decide/replaced_side.js";
import {
  handleRoutingEvent,
  initialRoutingState,
  nodesToProbe,
  pendingPauseRequest,
  type RoutingEvent,
  type RoutingState,
  replacedLeaders,
  routesToReplacedSide,
  successorTermFor,
  withNodes,
} from "./decide.js";
import { FollowerDrain } from "./service/follower_drain.js";
import type { Targets } from "./service/hosts_file.js";
import { loadStandaloneSource } from "./service/hosts_file.js";
import { Monitor, type MonitorOptions } from "./service/monitor.js";
import { PgBouncerController, type PgBouncerOptions, type PoolerLog } from "./service/pgbouncer_controller.js";
import { needsPlaceholder, Placeholder, placeholderAddress } from "./service/placeholder.js";
import { isPostgresReachable } from "./service/server_probe.js";

export interface ClusterConnection {
  readonly config: ClusterConfig;
  /** Null: connections to sidecars are not encrypted. */
  readonly tls: () => TlsMaterial | null;
}

export interface AgentOptions
  extends Omit<PgBouncerOptions, "onPaused">,
    Pick<MonitorOptions, "databases" | "pinned" | "certificateFindings">,
    ClusterConnection {
  /** The target cluster of a migration, if any. */
  readonly targetCluster?: ClusterConnection | undefined;
  /** The standalone source of a migration to this cluster, if any. */
  readonly from?: HostPort | undefined;
  /** The agent's name in `quorate status`. */
  readonly name: string;
  readonly log: PoolerLog;
}

const PROBE_INTERVAL_MS = 250;
const PROBE_TIMEOUT_MS = 1_000;
/** Transactions that end within this time are not reported. */
const REPORT_TRANSACTIONS_AFTER_MS = 300;
/** How long a starting agent waits for the first report of each node before it routes reads without that node. */
const FIRST_REPORTS_MS = 2_000;

interface Subscription {
  readonly at: string;
  readonly client: RouteClient;
  /** As the node last reported them. */
  members: readonly PeerAddress[];
}

export class Agent {
  private routing: RoutingState;
  private readonly bouncer: PgBouncerController;
  private readonly followerDrain: FollowerDrain;
  private readonly monitor: Monitor;
  private readonly pooler: PoolerIdentity;
  private clusters: readonly ClusterConfig[] = [];
  private problems: readonly PoolerProblem[] = [];
  private routes: ReadonlyMap<string, Subscription> = new Map();
  private readonly timer: Periodic;
  /** The last response to a pause request. `held` is null if the clients cannot be paused. */
  private lastResponse: { readonly askedMs: number; readonly held: boolean | null } | null = null;
  private probing = false;
  private readonly startedWithoutRoute: boolean;
  private readonly startedMs = performance.now();
  /** The nodes whose first connection has neither delivered a route nor failed. */
  private readonly unreported: Set<string>;

  constructor(private readonly options: AgentOptions) {
    const { from, file } = options;
    const standalone = from === undefined ? null : loadStandaloneSource(from, file);
    const awaitsFirstLeader = needsPlaceholder(file);
    this.routing = { ...initialRoutingState({}, standalone), awaitsFirstLeader };
    this.startedWithoutRoute = awaitsFirstLeader;
    const placeholder = awaitsFirstLeader
      ? new Placeholder({ ...options, warn: (text) => options.log.warn(text) })
      : null;
    const onRouted = () => {
      options.onRouted?.();
      void this.monitor.inspect();
    };
    this.bouncer = new PgBouncerController({ ...options, onRouted, onPaused: () => this.respond() }, placeholder);
    this.monitor = new Monitor(this.bouncer, {
      ...options,
      clusters: () => this.clusters,
      changed: (findings) => {
        this.problems = findings.map(({ code, what: text, next }) => ({ code, text, next }));
        for (const { client } of this.routes.values()) client.report(this.problems);
      },
    });
    this.bouncer.writePlaceholder();
    this.followerDrain = new FollowerDrain({
      reads: options.reads.length > 0,
      console: () => this.bouncer.consoleIfRouted(),
      sendResponse: (node, respond) => this.routes.get(node)?.client.respond(respond),
    });
    this.pooler = { id: randomUUID(), name: options.name };
    this.setClusters(options.config, options.targetCluster?.config);
    this.unreported = new Set(options.reads.length > 0 ? this.routes.keys() : []);
    this.timer = new Periodic(() => this.poll(), { intervalMs: PROBE_INTERVAL_MS, keepAlive: true }).start();
  }

  /** Connects to the nodes of these configurations and to the members that they report, and disconnects from all others. */
  setClusters(config: ClusterConfig, targetCluster?: ClusterConfig): void {
    this.clusters = targetCluster === undefined ? [config] : [config, targetCluster];
    this.subscribe();
  }

  private subscribe(): void {
    const before = this.routes;
    const { tls, from, targetCluster } = this.options;
    const nodes = this.clusters.flatMap((config, index) =>
      this.endpointsOf(config, from === undefined ? index : 1, index === 0 ? tls : (targetCluster?.tls ?? tls)),
    );
    this.routes = new Map(
      nodes.map((node) => {
        const at = `${node.address.host}:${node.address.port}`;
        const known = before.get(node.id);
        return [node.id, known?.at === at ? known : { at, client: this.connectTo(node), members: [] }];
      }),
    );
    for (const [id, route] of before) if (this.routes.get(id) !== route) route.client.close();
    const hosts = nodes.map(({ id, clusterIndex, address: { host } }) => [id, { host, side: clusterIndex }] as const);
    this.routing = withNodes(this.routing, Object.fromEntries(hosts));
  }

  private endpointsOf(config: ClusterConfig, clusterIndex: number, tls: ClusterConnection["tls"]): SidecarEndpoint[] {
    const { cluster } = config;
    const qualified = (node: string) => (clusterIndex === 0 ? node : `${node} of ${cluster}`);
    const members = () =>
      reportedMembers(
        config.nodes.map(({ id }) => ({
          connected: lookUp(this.routing.nodes, qualified(id))?.connected === true,
          members: this.routes.get(qualified(id))?.members ?? [],
        })),
      );
    return sidecarsOf(config, members()).map(({ id: node, ...address }) => ({
      id: qualified(node),
      qualified,
      clusterIndex,
      address: { ...address, node, cluster, tls },
      mayLead: () => members().length === 0 || members().some(({ id }) => id === node),
    }));
  }

  private connectTo({ id, qualified, address, mayLead }: SidecarEndpoint): RouteClient {
    const onRoute = ({ members = [], ...route }: RouteUpdate) => {
      const subscription = this.routes.get(id);
      // A sidecar that has just started has reached no member yet.
      if (subscription !== undefined && members.length > 0) subscription.members = members;
      const unsupervised = route.unsupervised && { ...route.unsupervised, node: qualified(route.unsupervised.node) };
      this.handleEvent({ kind: "route", node: id, route: { ...route, unsupervised } });
    };
    const lost = (reason: string | null) => {
      const { log } = this.options;
      if (reason !== null && mayLead())
        log.warn(`no connection to the sidecar of ${id}, so that node cannot report leader changes: ${reason}`);
      else if (reason !== null) log.info(`no connection to the sidecar of ${id}: ${reason}`);
      this.handleEvent({ kind: "lost", node: id });
    };
    const client = new RouteClient({ ...address, pooler: this.pooler, onRoute, lost });
    client.report(this.problems);
    return client;
  }

  /** A one-line status. */
  get statusText(): string {
    const { leader, pausedSinceMs } = this.routing;
    if (leader === null || routesToReplacedSide(this.routing)) return "waiting for a leader";
    return pausedSinceMs === null
      ? `routing clients to ${leader.node}`
      : "clients are paused until a new leader is available";
  }

  /** Resumes the clients and shuts down. */
  async close(): Promise<void> {
    void this.timer.stop();
    this.monitor.close();
    this.followerDrain.close();
    for (const { client } of this.routes.values()) client.close();
    await this.bouncer.close();
  }

  private handleEvent(event: RoutingEvent): void {
    const before = this.routing;
    this.routing = handleRoutingEvent(before, event, performance.now(), this.options.holdMs);
    const { leader, pauseExpired, pausedSinceMs } = this.routing;
    if (pauseExpired && !before.pauseExpired)
      this.options.log.warn(
        withHint(
          `no leader for ${this.options.holdMs / 1000} s: clients get errors until one is available`,
          "run quorate explain",
        ),
        "hold_expired",
      );
    for (const node of replacedLeaders(this.routing.nodes))
      if (!replacedLeaders(before.nodes).includes(node))
        this.options.log.warn(
          withHint(
            `not routing clients to ${node}: another node has reported a forced promotion that replaced this leader`,
            "stop the force-removed nodes. To keep them instead, stop the other side and restart quorate pooler",
          ),
          "replaced_leader_ignored",
        );
    const { standalone } = this.routing;
    const moved = standalone?.isCutOver === true ? { migratedFrom: standalone } : {};
    // Each incomplete list of readers would be another RELOAD. One that closes a connection during its login makes
    // PgBouncer reject the next client.
    if (event.kind !== "time") this.unreported.delete(event.node);
    const isChangingLeader = leader !== null && pausedSinceMs !== null;
    if (isChangingLeader || performance.now() - this.startedMs > FIRST_REPORTS_MS) this.unreported.clear();
    // A replaced leader may still accept writes when the pause ends, so clients get an address without a server.
    const address = routesToReplacedSide(this.routing) ? placeholderAddress(this.options.console) : leader;
    const targets: Targets | null =
      address === null || this.unreported.size > 0
        ? null
        : { leader: address, readers: readersOf(this.routing), ...moved };
    // Without targets, resumed clients would go to the placeholder.
    const hold = pausedSinceMs !== null || (this.startedWithoutRoute && this.unreported.size > 0);
    this.bouncer.setDesiredState({ hold, isPlanned: pendingPauseRequest(this.routing) !== null, targets });
    this.monitor.primaryCheck.setPrimary(hold || pauseExpired ? null : leader);
    this.respond();
    for (const [id, { client }] of this.routes) client.reportSuccessor(successorTermFor(this.routing, id));
    this.followerDrain.update(this.routing.nodes);
    if (event.kind === "lost") void this.probePostgres();
  }

  private poll(): void {
    this.subscribe();
    this.handleEvent({ kind: "time" });
    void this.probePostgres();
  }

  /** Probes PostgreSQL to distinguish a failed leader from one whose sidecar is restarting. */
  private async probePostgres(): Promise<void> {
    if (this.probing) return;
    this.probing = true;
    for (const address of nodesToProbe(this.routing))
      this.handleEvent({
        kind: "probed",
        node: address.node,
        answers: await isPostgresReachable(address, PROBE_TIMEOUT_MS),
      });
    this.probing = false;
  }

  /** Responds to a pending pause request. */
  private respond(): void {
    const request = pendingPauseRequest(this.routing);
    if (request === null) {
      // A leader discards the response when its connection fails.
      this.lastResponse = null;
      return;
    }
    const { node, askedMs, forOtherClients } = request;
    const held = forOtherClients === true || this.bouncer.isPaused || (this.bouncer.cannotPause ? null : false);
    if (this.lastResponse?.askedMs === askedMs && this.lastResponse.held === held) return;
    this.lastResponse = { askedMs, held };
    // "Not paused" would blame a transaction. With no response, the leader waits briefly, logs the pooler's name and
    // continues.
    this.routes.get(node)?.client.respond(held === null ? NO_POOLER_RESPONSE : { askedMs, held, running: "" });
    if (held === false) setTimeout(() => void this.reportTransactions(askedMs), REPORT_TRANSACTIONS_AFTER_MS);
  }

  private async reportTransactions(askedMs: number): Promise<void> {
    const running = await this.bouncer.describeTransactions();
    const request = pendingPauseRequest(this.routing);
    if (request?.askedMs !== askedMs || this.lastResponse?.held !== false || running === "") return;
    this.routes.get(request.node)?.client.respond({ askedMs, held: false, running: `(${running})` });
  }
}

interface SidecarEndpoint {
  /** Qualified by the cluster if necessary, because both clusters may have a node of the same name. */
  readonly id: string;
  /** Returns that ID for any node of the same cluster. */
  readonly qualified: (node: string) => string;
  readonly clusterIndex: number;
  readonly address: Omit<RouteClientOptions, "pooler" | "onRoute" | "lost">;
  /** False: the other nodes do not report it as a member, for example because it was removed. */
  readonly mayLead: () => boolean;
}

function readersOf({ nodes, leader }: RoutingState): Targets["readers"] {
  const serving = leader === null ? undefined : lookUp(nodes, leader.node)?.clusterIndex;
  return Object.entries(nodes).flatMap(([id, { host, clusterIndex, route, connected }]) =>
    clusterIndex === serving && connected && route?.state === "reads" && id !== leader?.node && !isReplaced(nodes, id)
      ? [{ host, port: route.port }]
      : [],
  );
}
