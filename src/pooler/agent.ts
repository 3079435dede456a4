/**
 * The agent that runs next to one PgBouncer. It receives routes from all sidecars and pauses clients during a leader
 * change.
 */
import { randomUUID } from "node:crypto";
import { createConnection } from "node:net";
import type { ClusterConfig } from "../config/cluster_config.js";
import { lookUp } from "../core/look_up.js";
import { NO_ANSWER } from "../core/messages/poolers.js";
import type { Trouble } from "../core/messages/postgres_facts.js";
import type { Route } from "../core/view/route.js";
import type { TlsMaterial } from "../tls/material.js";
import { type PoolerName, RouteClient, type RouteFrom } from "../transport/route_client.js";
import { Bouncer, type BouncerOptions, type PoolerLog } from "./bouncer.js";
import type { Place } from "./heard.js";
import { askedBy, freshHolder, type Holder, hear, type News, toTry, withNodes } from "./holder.js";
import type { Targets } from "./hosts_file.js";
import { LeavingFollowers } from "./leaving_followers.js";
import { Monitor, type MonitorOptions } from "./monitor.js";
import { nodesOfClusters } from "./node_addresses.js";
import { singleAt } from "./single_postgres.js";

export interface ClusterHeard {
  readonly config: ClusterConfig;
  /** Null: connections to sidecars are not encrypted. */
  readonly tls: () => TlsMaterial | null;
}

export interface AgentOptions
  extends Omit<BouncerOptions, "held">,
    Pick<MonitorOptions, "databases" | "pinned">,
    ClusterHeard {
  /** The target cluster of a migration, if any. */
  readonly also?: ClusterHeard | undefined;
  /** The standalone source of a migration to this cluster, if any. */
  readonly from?: Place | undefined;
  /** The agent's name in `quorate status`. */
  readonly name: string;
  readonly log: PoolerLog;
}

const TRY_EVERY_MS = 250;
const TRY_WITHIN_MS = 1_000;
/** Transactions that end within this time are not reported. */
const NAME_RUNNING_MS = 300;

export class Agent {
  private holder: Holder;
  private readonly bouncer: Bouncer;
  private readonly leaving: LeavingFollowers;
  private readonly monitor: Monitor;
  private readonly pooler: PoolerName;
  private clusters: readonly ClusterConfig[] = [];
  private problems: readonly Trouble[] = [];
  private routes: ReadonlyMap<string, { readonly at: string; readonly client: RouteClient }> = new Map();
  private readonly timer: NodeJS.Timeout;
  /** The last response to a pause request. `held` is null if the clients cannot be paused. */
  private said: { readonly askedMs: number; readonly held: boolean | null } | null = null;
  private trying = false;

  constructor(private readonly options: AgentOptions) {
    const { from, file } = options;
    this.holder = freshHolder({}, from === undefined ? null : singleAt(from, file));
    const led = () => {
      options.led?.();
      void this.monitor.inspect();
    };
    this.bouncer = new Bouncer({ ...options, led, held: () => this.answer() });
    this.monitor = new Monitor(this.bouncer, {
      ...options,
      nodes: () => nodesOfClusters(this.clusters, from),
      changed: (findings) => {
        this.problems = findings.map(({ code, what: text, next }) => ({ code, text, next }));
        for (const { client } of this.routes.values()) client.report(this.problems);
      },
    });
    this.leaving = new LeavingFollowers({
      reads: options.reads.length > 0,
      console: () => this.bouncer.onceLed(),
      say: (node, answer) => this.routes.get(node)?.client.say(answer),
    });
    this.pooler = { id: randomUUID(), name: options.name };
    this.know(options.config, options.also?.config);
    this.timer = setInterval(() => this.look(), TRY_EVERY_MS);
  }

  /** Connects to the nodes of these configurations and disconnects from all others. */
  know(config: ClusterConfig, also?: ClusterConfig): void {
    this.clusters = also === undefined ? [config] : [config, also];
    const before = this.routes;
    const { tls } = this.options;
    const first = this.options.from === undefined ? 0 : 1;
    const nodes = [...nodesOf(config, first, tls), ...(also ? nodesOf(also, 1, this.options.also?.tls ?? tls) : [])];
    this.routes = new Map(
      nodes.map((node) => {
        const at = `${node.place.host}:${node.place.port}`;
        const known = before.get(node.id);
        return [node.id, known?.at === at ? known : { at, client: this.listenTo(node) }];
      }),
    );
    for (const [id, route] of before) if (this.routes.get(id) !== route) route.client.close();
    const hosts = nodes.map(({ id, side, place: { host } }) => [id, { host, side }] as const);
    this.holder = withNodes(this.holder, Object.fromEntries(hosts));
  }

  private listenTo({ id, place }: NodeHeard): RouteClient {
    const heard = (route: Route) => this.hear({ kind: "route", node: id, route });
    const lost = (news: string | null) => {
      if (news !== null) this.options.log.warn(`no connection to the sidecar of ${id}: ${news}`);
      this.hear({ kind: "lost", node: id });
    };
    const client = new RouteClient({ ...place, pooler: this.pooler, heard, lost });
    client.report(this.problems);
    return client;
  }

  /** A one-line status. */
  get does(): string {
    const { leader, heldMs } = this.holder;
    if (heldMs !== null) return "clients are paused until a new leader is available";
    return leader === null ? "waiting for a leader" : `routing clients to ${leader.node}`;
  }

  /** Resumes the clients and shuts down. */
  async close(): Promise<void> {
    clearInterval(this.timer);
    this.monitor.close();
    this.leaving.close();
    for (const { client } of this.routes.values()) client.close();
    await this.bouncer.close();
  }

  private hear(news: News): void {
    const before = this.holder;
    this.holder = hear(before, news, performance.now(), this.options.holdMs);
    const { leader, gaveUp, heldMs } = this.holder;
    if (gaveUp && !before.gaveUp)
      this.options.log.warn(
        `no leader for ${this.options.holdMs / 1000} s: clients get errors until one is available. Hint: run ` +
          "quorate explain.",
        "hold_expired",
      );
    const { single } = this.holder;
    const moved = single?.left === true ? { movedFrom: single } : {};
    const targets: Targets | null = leader === null ? null : { leader, readers: readersOf(this.holder), ...moved };
    this.bouncer.want({ hold: heldMs !== null, targets });
    this.answer();
    this.leaving.hear(this.holder.nodes);
    if (news.kind === "lost") void this.tryPostgres();
  }

  private look(): void {
    this.hear({ kind: "time" });
    void this.tryPostgres();
  }

  /** Probes PostgreSQL to distinguish a failed leader from one whose sidecar is restarting. */
  private async tryPostgres(): Promise<void> {
    if (this.trying) return;
    this.trying = true;
    for (const place of toTry(this.holder))
      this.hear({ kind: "tried", node: place.node, answers: await answers(place, TRY_WITHIN_MS) });
    this.trying = false;
  }

  /** Responds to a pending pause request. */
  private answer(): void {
    const asked = askedBy(this.holder);
    if (asked === null) {
      // A leader discards the response when its connection fails.
      this.said = null;
      return;
    }
    const { node, askedMs, ofOthers } = asked;
    const held = ofOthers === true || this.bouncer.isHeld || (this.bouncer.cannotHold ? null : false);
    if (this.said?.askedMs === askedMs && this.said.held === held) return;
    this.said = { askedMs, held };
    // "Not paused" would blame a transaction. With no response, the leader waits briefly, logs the pooler's name and
    // continues.
    this.routes.get(node)?.client.say(held === null ? NO_ANSWER : { askedMs, held, running: "" });
    if (held === false) setTimeout(() => void this.nameRunning(askedMs), NAME_RUNNING_MS);
  }

  private async nameRunning(askedMs: number): Promise<void> {
    const running = await this.bouncer.running();
    const asked = askedBy(this.holder);
    if (asked?.askedMs !== askedMs || this.said?.held !== false || running === "") return;
    this.routes.get(asked.node)?.client.say({ askedMs, held: false, running: `(${running})` });
  }
}

interface NodeHeard {
  /** Qualified by the cluster if necessary, because both clusters may have a node of the same name. */
  readonly id: string;
  readonly side: number;
  readonly place: Omit<RouteFrom, "pooler" | "heard" | "lost">;
}

function nodesOf({ cluster, nodes }: ClusterConfig, side: number, tls: ClusterHeard["tls"]): readonly NodeHeard[] {
  return nodes.map(({ id: node, host, port, data_dir: dataDir }) => ({
    id: side === 0 ? node : `${node} of ${cluster}`,
    side,
    place: { node, host, port, dataDir, cluster, tls },
  }));
}

function readersOf({ nodes, leader }: Holder): Targets["readers"] {
  const serving = leader === null ? undefined : lookUp(nodes, leader.node)?.side;
  return Object.entries(nodes).flatMap(([id, { host, side, route, connected }]) =>
    side === serving && connected && route?.state === "reads" && id !== leader?.node
      ? [{ host, port: route.port }]
      : [],
  );
}

/** An SSLRequest message. A running postmaster responds with one byte, before authentication. */
const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);

export function answers({ host, port }: Place, withinMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port }, () => socket.write(SSL_REQUEST));
    const end = (yes: boolean) => {
      clearTimeout(late);
      socket.destroy();
      resolve(yes);
    };
    const late = setTimeout(() => end(false), withinMs);
    socket.on("error", () => end(false));
    socket.on("close", () => end(false));
    socket.on("data", () => end(true));
  });
}
