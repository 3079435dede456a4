import { expect, onTestFinished, type TestContext } from "vitest";
import type { Policy } from "../../../../../src/core/ruleset/policy.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../../src/local_cluster/client.js";
import type { LocalStatus } from "../../../../../src/local_cluster/cluster_status.js";
import { type ClusterPlan, dataNodes, HOST, type NodePlan } from "../../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../../harness/cluster.js";
import { fetchClusterStatus } from "../../../harness/cluster_status.js";
import type { CommandResult } from "../../../harness/command.js";
import { TestNetwork } from "../../../harness/network.js";
import { dedicatedCluster } from "../../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../../harness/waiting.js";
import { type NodeLayout, readExample, type Topology, withLayout } from "./region_examples.js";

/** The nodes are a1, a2, ... in the east, b1, b2, ... in the west, and the witness w1 at the third site. */
export type Region = "east" | "west" | "third";

export interface RegionOptions {
  /** Members in the east. Defaults to 2, and 1 in C. In A and B, a failover within the east needs 3. */
  readonly east?: number;
  /** Members in the west. Defaults to 2, and 1 in C. */
  readonly west?: number;
  /** Observers in the west, numbered after its members. */
  readonly observers?: number;
  /** Uses `of: { region: east }` and `lead: false` for A, and no `regions` section. */
  readonly olderSpelling?: boolean;
  /** Takes the nodes, the policy and all sections from deploy/examples/regions. */
  readonly example?: true;
  /** Further keys of single nodes, such as `{ b1: { priority: 5 } }`. */
  readonly nodeKeys?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** Overrides, such as `detect`, `policy` or `settings`. `sections` is merged with the `regions` section. */
  readonly plan?: Partial<ClusterPlan>;
  /** Runs before the nodes' configuration files are derived from `cluster.plan`. */
  readonly prepare?: (cluster: TestCluster) => void | Promise<void>;
}

/** The writer's ledger after `loseEast`. Each row of public.demo_ledger was committed in its own transaction. */
export interface LossLedger {
  /** Acknowledged rows that the west received. */
  readonly kept: readonly number[];
  /** Rows that were acknowledged after the link was cut. */
  readonly missing: readonly number[];
  /** Unix times just before the first missing row was sent, and just after the last one was acknowledged. */
  readonly missingFromMs: number;
  readonly missingToMs: number;
  readonly oldLeader: string;
}

/** A cluster in several regions, whose nodes reach each other through links that can be cut. */
export class RegionCluster {
  #nextRow = 1;

  constructor(
    readonly cluster: TestCluster,
    readonly network: TestNetwork,
  ) {}

  /** Writes the configuration without starting a sidecar. The cluster is removed when the test ends. */
  static async create(context: Pick<TestContext, "task">, topology: Topology, options: RegionOptions = {}) {
    const { layout, plan } = options.example
      ? await readExample(topology)
      : {
          layout: layoutOf(topology, options),
          plan: { policy: policyOf(topology, options), sections: sectionsOf(topology, options) },
        };
    const overrides = { ...plan, ...options.plan, sections: { ...plan.sections, ...options.plan?.sections } };
    const cluster = await TestCluster.create(layout.length, overrides, (planned) => withLayout(planned, layout));
    await dedicatedCluster(context, cluster);
    await options.prepare?.(cluster);
    const network = await TestNetwork.create(cluster);
    onTestFinished(() => network.close());
    return new RegionCluster(cluster, network);
  }

  /** Returns a healthy cluster with a leader in the east and an empty table public.demo_ledger. */
  static async start(context: Pick<TestContext, "task">, topology: Topology, options: RegionOptions = {}) {
    const regions = await RegionCluster.create(context, topology, options);
    regions.cluster.startAll();
    const leader = await regions.cluster.leader();
    expect(regions.ids("east"), "the region of the first leader").toContain(leader);
    await regions.cluster.queryValue(leader, "create table public.demo_ledger (n bigint primary key)");
    return regions;
  }

  ids(region: Region): readonly string[] {
    return this.#nodes(region).map(({ id }) => id);
  }

  /** Call this before the first start, if no link is to be cut. In the proxies, much WAL would delay all heartbeats. */
  connectDirectly(): void {
    this.cluster.configs.clear();
    this.cluster.wrappers.clear();
  }

  /** Cuts the links between two regions or, by default, between one region and all others. */
  cut(region: Region = "east", other?: Region): void {
    const inside = this.ids(region);
    const outside = other === undefined ? this.cluster.ids.filter((id) => !inside.includes(id)) : this.ids(other);
    this.network.partition(inside, outside);
  }

  heal(): void {
    this.network.heal();
  }

  killRegion(region: Region): Promise<void> {
    return this.cluster.killNodes(this.ids(region));
  }

  startRegion(region: Region): void {
    for (const id of this.ids(region)) if (!this.cluster.sidecarRuns(id)) this.cluster.start(id);
  }

  /** Runs a command as on the host of this node, so that it cannot cross a link that is cut. */
  commandOn(id: string, args: readonly string[]): Promise<CommandResult> {
    return this.network.commandOn(id, args);
  }

  /** The most recent status among the sidecars of one region. */
  statusIn(region: Region): Promise<LocalStatus | null> {
    return fetchClusterStatus(
      { cluster: this.cluster.plan.cluster, nodes: this.#nodes(region) },
      this.cluster.adminTls,
    );
  }

  untilStatusIn(region: Region, what: string, predicate: (status: LocalStatus) => boolean): Promise<LocalStatus> {
    let last: LocalStatus | null = null;
    const describe = () => `${what} in ${region}: leader ${last?.leader}, blocked ${JSON.stringify(last?.blocked)}`;
    return waitForValue(describe, HEAL_MS, async () => {
      last = await this.statusIn(region);
      return last !== null && predicate(last) ? last : null;
    });
  }

  /** Waits until a node of this region is the established leader and accepts client connections. */
  untilLeaderIn(region: Region): Promise<string> {
    return waitForValue(`a leader in ${region}`, HEAL_MS, async () => {
      const status = await this.statusIn(region);
      const leader = status?.established ? status.leader : null;
      if (leader === null || !this.ids(region).includes(leader)) return null;
      // Client access opens shortly after the leader is established.
      const readOnly = await this.cluster.queryValue(leader, "show transaction_read_only").catch(() => null);
      return readOnly === "off" ? leader : null;
    });
  }

  /** Commits `count` new rows to public.demo_ledger, one per transaction, and returns their numbers. */
  async write(leader: string, count: number): Promise<readonly number[]> {
    const rows = Array.from({ length: count }, () => this.#nextRow++);
    const client = await connect({ host: HOST, port: this.cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    try {
      for (const n of rows) await client.query("insert into public.demo_ledger (n) values ($1)", [n]);
    } finally {
      disconnect(client);
    }
    return rows;
  }

  /** The rows of public.demo_ledger on this node, in ascending order. */
  async rowsOn(id: string): Promise<readonly number[]> {
    const sql = "select coalesce(json_agg(n order by n), '[]')::text from public.demo_ledger";
    return JSON.parse((await this.cluster.queryValue(id, sql)) ?? "[]") as number[];
  }

  /** Waits until every data node of the region shows these rows. */
  async untilRowsIn(region: Region, rows: readonly number[]): Promise<void> {
    for (const { id } of dataNodes(this.#nodes(region)))
      await waitFor(`${id} to show ${rows.length} rows`, HEAL_MS, async () => {
        // A standby rejects clients until it streams, and may not have replayed the table yet.
        const shown = new Set(await this.rowsOn(id).catch(() => []));
        return rows.every((n) => shown.has(n));
      });
  }

  /** For A and B: commits rows, cuts the east off, commits more rows, and kills the east. The links stay cut. */
  async loseEast({ kept: keptCount = 5, missing: missingCount = 5 } = {}): Promise<LossLedger> {
    const oldLeader = await this.untilLeaderIn("east");
    const kept = await this.write(oldLeader, keptCount);
    await this.untilRowsIn("west", kept);
    this.cut("east");
    const missingFromMs = Date.now();
    const missing = await this.write(oldLeader, missingCount);
    const missingToMs = Date.now();
    await this.killRegion("east");
    return { kept, missing, missingFromMs, missingToMs, oldLeader };
  }

  /** Force-removes the east once the west reports that it is blocked. `output` is the command's JSON. */
  async giveUpEast(extraArgs: readonly string[] = []) {
    this.cluster.losesCommits = true;
    const east = this.ids("east");
    // A restarted node has no ruleset until its server runs.
    const isLost = ({ blocked, nodes }: LocalStatus) =>
      blocked !== null &&
      nodes.every(({ id, reachable }) => reachable !== east.includes(id)) &&
      nodes.every(({ id, postgres }) => !this.ids("west").includes(id) || postgres === "running");
    await this.untilStatusIn("west", "the loss of the east", isLost);
    const args = ["force-remove", ...east, "--yes", "-o", "json", ...extraArgs];
    const { code, stdout, stderr } = await this.commandOn("b1", args);
    expect(code, `${stdout}${stderr}`).toBe(0);
    return { leader: await this.untilLeaderIn("west"), output: JSON.parse(stdout) as Record<string, unknown> };
  }

  /** `loseEast`, then `giveUpEast`. The east stays down and cut off: continue with `startRegion` and `heal`. */
  async forcePromotion(counts: { kept?: number; missing?: number } = {}) {
    const ledger = await this.loseEast(counts);
    return { ...ledger, ...(await this.giveUpEast()) };
  }

  #nodes(region: Region): readonly NodePlan[] {
    return this.cluster.plan.nodes.filter((node) => node.region === region);
  }
}

function layoutOf(topology: Topology, options: RegionOptions): readonly NodeLayout[] {
  const fewest = topology === "C" ? 1 : 2;
  const { east = fewest, west = fewest, observers = 0 } = options;
  const westKeys = topology === "A" && !hasSection(options) ? { lead: false } : {};
  const nodes: NodeLayout[] = [];
  for (let n = 1; n <= east; n++) nodes.push({ id: `a${n}`, region: "east" });
  for (let n = 1; n <= west + observers; n++)
    nodes.push({ id: `b${n}`, region: "west", keys: n <= west ? westKeys : { observer: true } });
  if (topology === "C") nodes.push({ id: "w1", region: "third", witness: true });
  return nodes.map((node) => ({ ...node, keys: { ...node.keys, ...options.nodeKeys?.[node.id] } }));
}

function hasSection({ olderSpelling = false }: RegionOptions): boolean {
  return !olderSpelling;
}

function policyOf(topology: Topology, options: RegionOptions): Policy {
  if (topology === "C") return { spread: "region", at_least: 2 };
  return { at_least: 2, of: topology === "A" && !hasSection(options) ? { region: "east" } : { same: "region" } };
}

function sectionsOf(topology: Topology, options: RegionOptions): Readonly<Record<string, unknown>> {
  if (!hasSection(options)) return {};
  return { regions: topology === "A" ? { home: "east", failover: "manual" } : { home: "east" } };
}
