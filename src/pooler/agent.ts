/** The agent beside one PgBouncer: hears from all sidecars where clients may go, and has them held while the leader changes. */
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
  /** The cluster to which databases move; absent: they stay. */
  readonly also?: ClusterHeard | undefined;
  /** The single Postgres whose databases move to the cluster; absent: there is none. */
  readonly from?: Place | undefined;
  /** As `status` shows this agent. */
  readonly name: string;
  readonly log: PoolerLog;
}

const TRY_EVERY_MS = 250;
const TRY_WITHIN_MS = 1_000;
/** Transactions that end within this time are not worth a word. */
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
  /** The question that was answered last, and whether with yes. `held` is null if the clients cannot be held. */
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

  /** The nodes of these configurations are heard from now on, and no others. */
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
      if (news !== null) this.options.log.warn(`does not hear ${id}: ${news}`);
      this.hear({ kind: "lost", node: id });
    };
    const client = new RouteClient({ ...place, pooler: this.pooler, heard, lost });
    client.report(this.problems);
    return client;
  }

  /** One line for people. */
  get does(): string {
    const { leader, heldMs } = this.holder;
    if (heldMs !== null) return "holds the clients until another leader serves";
    return leader === null ? "has heard of no leader yet" : `leads the clients to ${leader.node}`;
  }

  /** Lets the clients go on, and ends. */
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
        `no leader since ${this.options.holdMs / 1000} s: clients get errors until one serves; next: quorate explain says why there is none`,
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

  /** Only its Postgres tells whether a leader that is not heard is dead, or has merely a new sidecar. */
  private async tryPostgres(): Promise<void> {
    if (this.trying) return;
    this.trying = true;
    for (const place of toTry(this.holder))
      this.hear({ kind: "tried", node: place.node, answers: await answers(place, TRY_WITHIN_MS) });
    this.trying = false;
  }

  /** Tells the leader that asks whether the clients are held. */
  private answer(): void {
    const asked = askedBy(this.holder);
    if (asked === null) {
      // A leader whose connection broke has forgotten the answer.
      this.said = null;
      return;
    }
    const { node, askedMs, ofOthers } = asked;
    const held = ofOthers === true || this.bouncer.isHeld || (this.bouncer.cannotHold ? null : false);
    if (this.said?.askedMs === askedMs && this.said.held === held) return;
    this.said = { askedMs, held };
    // "Not held" would blame a transaction. The leader waits briefly for a silent pooler, logs its name, and continues.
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
  /** Both clusters may have a node of the same name. */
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

/** The question whether the server speaks TLS. A postmaster that takes connections answers it with one letter, before any login. */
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
