import { existsSync } from "node:fs";
import { cp, readdir, stat, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { expect } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../../src/local_cluster/client.js";
import { askCluster, type DemoStatus, isHealthy, trouble } from "../../../src/local_cluster/cluster_status.js";
import { endDemo } from "../../../src/local_cluster/ending.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { type DemoHome, makeHome } from "../../../src/local_cluster/home.js";
import {
  type ClusterPlan,
  configText,
  HOST,
  type NodePlan,
  planNodes,
  portsNeeded,
  SMALL,
} from "../../../src/local_cluster/plan.js";
import { type ProcEntry, readEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { logFile, quorateCommand, type Sidecar, startSidecar } from "../../../src/local_cluster/sidecars.js";
import { releaseSharedMemory } from "../../../src/postgres/server/fence.js";
import { clusterBinaries } from "./binaries.js";
import { type CommandResult, quorate } from "./command.js";
import { type LogEntry, readLog, story } from "./log_reader.js";
import { killAll, killOne, listNode, listPostgresOf } from "./processes.js";
import { waitForValue } from "./waiting.js";

/** Says more of the nodes than their names and ports. */
export type Seated = (planned: readonly NodePlan[]) => readonly NodePlan[];

/** Far longer than any step takes: the deadline catches a hang, and measures nothing. */
export const HEAL_MS = 180_000;
const STORY_LINES = 80;

/** A cluster of real sidecars, run by the built command, each with its Postgres, in a temporary directory. */
export class TestCluster {
  readonly #sidecars = new Map<string, Sidecar>();
  /** The configuration files of nodes that reach the others at addresses of their own. */
  readonly configs = new Map<string, string>();
  /** The built `main.js` of nodes whose sidecar is of another version. */
  readonly programs = new Map<string, string>();
  /** Programs that start the sidecar of a node in surroundings of its own, where hosts have other names. */
  readonly starters = new Map<string, string>();

  /** Set by a test that destroys a quorum and forces an election, after which acknowledged commits may be missing. */
  losesCommits = false;

  /** What `destroy` runs before it removes the directory, such as unmounting. */
  readonly beforeRemoval: (() => Promise<void>)[] = [];

  /** The homes of nodes that were added later, each with its own configuration. */
  readonly #homes = new Map<string, DemoHome>();

  private constructor(
    readonly home: DemoHome,
    public plan: ClusterPlan,
  ) {}

  /** Makes the configuration, and starts no sidecar. */
  static async create(nodes = 3, more: Partial<ClusterPlan> = {}, seated: Seated = (planned) => planned) {
    const { binDir } = await clusterBinaries();
    const home = await makeHome(undefined);
    const ports = await freePorts(portsNeeded(nodes));
    const plan: ClusterPlan = {
      password: null,
      cluster: "tested",
      nodes: seated(planNodes(home, nodes, ports)),
      policy: "majority",
      settings: SMALL,
      binDir,
      ...more,
    };
    await writeFile(home.config, configText(plan));
    return new TestCluster(home, plan);
  }

  /** Adds settings of Postgres. Call this before any sidecar runs. */
  async configure(settings: Readonly<Record<string, string>>): Promise<void> {
    await writeFile(this.home.config, configText({ ...this.plan, settings: { ...this.plan.settings, ...settings } }));
  }

  static async founded(more: Partial<ClusterPlan> = {}, seated?: Seated): Promise<TestCluster> {
    const cluster = await TestCluster.create(3, more, seated);
    try {
      cluster.startAll();
      await cluster.healed();
      return cluster;
    } catch (error) {
      process.stderr.write(`${cluster.story()}\n`);
      await cluster.destroy();
      throw error;
    }
  }

  /** Adds a node that only its own configuration names, and does not start it. */
  async grow(name?: string, more: Pick<NodePlan, "witness"> = {}): Promise<string> {
    const { nodes } = this.plan;
    const [planned] = planNodes(this.home, nodes.length + 1, [
      ...Array<number>(portsNeeded(nodes.length)).fill(0),
      ...(await freePorts(portsNeeded(1))),
    ]).slice(-1);
    if (planned === undefined) throw new Error("unreachable: one node was planned");
    const seat = { ...planned, ...more };
    const added = name === undefined ? seat : { ...seat, id: name, dataDir: join(this.home.dir, name) };
    this.plan = { ...this.plan, nodes: [...nodes, added] };
    const config = join(this.home.dir, `${added.id}.yaml`);
    const named = this.plan.nodes.filter(({ id }) => !this.#homes.has(id));
    await writeFile(config, configText({ ...this.plan, nodes: named }));
    this.#homes.set(added.id, { ...this.home, config });
    return added.id;
  }

  configOf(id: string): string {
    return (this.#homes.get(id) ?? this.home).config;
  }

  get ids(): readonly string[] {
    return this.plan.nodes.map(({ id }) => id);
  }

  node(id: string): NodePlan {
    const found = this.plan.nodes.find((node) => node.id === id);
    if (found === undefined) throw new Error(`this cluster has no ${id}`);
    return found;
  }

  others(id: string): readonly string[] {
    return this.ids.filter((other) => other !== id);
  }

  start(id: string, more: readonly string[] = []): void {
    if (this.sidecarRuns(id)) throw new Error(`the sidecar of ${id} runs already`);
    const config = this.configs.get(id);
    // If an option is given twice, the last one counts.
    const own = config === undefined ? [] : ["-c", config];
    const home = this.#homes.get(id) ?? this.home;
    // A record is replayed by the version that wrote it, so another version writes none.
    const record = this.programs.has(id) ? [] : ["--record", this.record(id)];
    const program = this.starters.get(id) ?? this.programOf(id);
    this.#sidecars.set(id, startSidecar(home, id, [...record, ...own, ...more], program));
  }

  programOf(id: string): string {
    return this.programs.get(id) ?? quorateCommand();
  }

  /** The file that records what this node's sidecar saw and did, in all its runs. */
  record(id: string): string {
    return join(this.home.dir, `${id}.record.jsonl`);
  }

  startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  /** Runs `quorate run` for this node in the foreground. For a start that must be refused. */
  run(id: string): Promise<CommandResult> {
    return quorate(["run", "-c", this.home.config, "--node", id]);
  }

  sidecarRuns(id: string): boolean {
    return this.#sidecars.get(id)?.exit() === null;
  }

  sidecarOf(id: string): ProcEntry {
    const pid = this.#sidecars.get(id)?.pid;
    const entry = pid === undefined || !this.sidecarRuns(id) ? null : readEntry(pid);
    if (entry === null) throw new Error(`the sidecar of ${id} does not run`);
    const isSidecar = ({ args }: ProcEntry) => args[1] === this.programOf(id);
    // It may be a starter, whose child is the sidecar.
    return isSidecar(entry) ? entry : (this.processesOf(id).find(isSidecar) ?? entry);
  }

  async killSidecar(id: string): Promise<void> {
    await killOne(this.sidecarOf(id));
    await this.#ended(id);
  }

  /** Stops the sidecar, and returns how it ended. SIGTERM leaves its Postgres running, the others do not. */
  async stopSidecar(id: string, signal: "SIGTERM" | "SIGINT" | "SIGHUP" = "SIGTERM"): Promise<string> {
    sendSignal(this.sidecarOf(id), signal);
    return this.#ended(id);
  }

  /** Freezes all processes of a node, as a machine does that hangs. @returns what lets them go on. */
  freezeNode(id: string): () => void {
    const entries = this.processesOf(id);
    for (const entry of entries) sendSignal(entry, "SIGSTOP");
    return () => {
      for (const entry of entries) sendSignal(entry, "SIGCONT");
    };
  }

  /** Kills the postmaster alone. Its children and its sidecar have to notice. */
  async killPostmaster(id: string): Promise<void> {
    const [postmaster] = this.postgresOf(id);
    if (postmaster === undefined) throw new Error(`Postgres of ${id} does not run`);
    await killOne(postmaster);
  }

  /** Kills the sidecar, Postgres and all their children, as a power cut does. */
  async killNode(id: string): Promise<void> {
    await this.killNodes([id]);
  }

  async killNodes(ids: readonly string[]): Promise<void> {
    await killAll(() => ids.flatMap((id) => this.processesOf(id)));
    for (const id of ids) if (this.#sidecars.has(id)) await this.#ended(id);
    // A power cut also frees shared memory. Without this a directory that is made anew would leak it.
    for (const id of ids) {
      const { dataDir } = this.node(id);
      const entries = existsSync(dataDir) ? await readdir(dataDir, { withFileTypes: true }) : [];
      const clusters = entries.filter((entry) => entry.isDirectory() && entry.name.startsWith("pgdata"));
      for (const { name } of clusters) await releaseSharedMemory(join(dataDir, name));
    }
  }

  processesOf(id: string): readonly ProcEntry[] {
    const sidecarPid = this.sidecarRuns(id) ? (this.#sidecars.get(id)?.pid ?? null) : null;
    return listNode({ sidecarPid, dataDir: this.node(id).dataDir });
  }

  postgresOf(id: string): readonly ProcEntry[] {
    return listPostgresOf(this.node(id).dataDir);
  }

  log(id: string): readonly LogEntry[] {
    return readLog(logFile(this.home, id), id);
  }

  logs(): readonly LogEntry[] {
    return this.ids.flatMap((id) => this.log(id));
  }

  marks(id: string, mark: string): readonly LogEntry[] {
    return this.log(id).filter((entry) => entry.mark === mark);
  }

  /** The logs of all sidecars, for the report of a failed test: its directory is about to be removed. */
  story(): string {
    return story(this.logs(), STORY_LINES);
  }

  status(): Promise<DemoStatus | null> {
    return askCluster(this.plan);
  }

  /** Waits until the status of the cluster is as wanted. It may be anything before that. */
  async untilStatus(what: string, wanted: (status: DemoStatus) => boolean): Promise<DemoStatus> {
    let last: DemoStatus | null = null;
    const describe = () => `${what}: ${trouble(last)}`;
    return waitForValue(describe, HEAL_MS, async () => {
      last = await this.status();
      return last !== null && wanted(last) ? last : null;
    });
  }

  /** Waits for an established leader other than these nodes. Followers may not stream yet. */
  async untilLed(except: readonly string[] = []): Promise<string> {
    const { leader } = await this.untilStatus(
      "an established leader",
      ({ leader: id, established }) => id !== null && established && !except.includes(id),
    );
    if (leader === null) throw new Error("unreachable: the leader was waited for");
    return leader;
  }

  /**
   * Waits for an established leader of a later term. A leader that has lost its postmaster may be back in time to win itself.
   */
  async untilLedAfter(term: number | null): Promise<string> {
    const { leader } = await this.untilStatus(
      `a leader after term ${term}`,
      (now) => now.leader !== null && now.established && (now.term ?? 0) > (term ?? 0),
    );
    if (leader === null) throw new Error("unreachable: the leader was waited for");
    return leader;
  }

  /** The leader, once the cluster is healthy. */
  async leader(): Promise<string> {
    return (await this.healed()).leader;
  }

  /**
   * Waits until the cluster is healthy without help, as an operator would ask: `quorate status` exits with 0. Then
   * checks what holds in every healthy cluster: the timeline is the term, all nodes are on it, there is one system
   * identifier, and no two nodes were promoted in one term.
   */
  async healed(): Promise<DemoStatus & { readonly leader: string }> {
    await this.untilStatus("a healthy cluster", isHealthy);
    let last = "";
    // A former leader hands over what it had not archived a minute after the archive refused it.
    const status = await waitForValue(
      () => `\`quorate status\` to end with 0: ${last}`,
      HEAL_MS,
      async () => {
        const { code, stdout, stderr } = await quorate(["status", "-c", this.home.config, "-o", "json"]);
        last = troublesIn(stdout) || stderr || stdout;
        return code === 0 ? (JSON.parse(stdout) as DemoStatus) : null;
      },
    );
    const { leader, term } = status;
    if (leader === null) throw new Error("`quorate status` ended with 0 and names no leader");
    for (const id of this.ids) if (!this.sidecarRuns(id)) throw new Error(`healthy without the sidecar of ${id}`);
    expect(status.nodes.filter(({ role }) => role === "leader").map(({ id }) => id)).toEqual([leader]);
    // A node that was removed gets nothing more.
    const members = status.nodes.filter(({ id }) => status.ruleset?.cohort.includes(id));
    expect(new Set(members.map((node) => node.term))).toEqual(new Set([term]));
    expect(await this.askPostgres(leader, TIMELINE_WRITTEN)).toBe(String(term));
    for (const { id } of members.filter(({ role }) => role !== "witness")) {
      const system = () => this.askPostgres(id, SYSTEM).catch(() => null);
      expect(await waitForValue(`${id} to let clients in`, HEAL_MS, system)).toBe(status.system_identifier);
    }
    this.expectOneLeaderPerTerm();
    return { ...status, leader };
  }

  /** Checks by the logs of all nodes that each term has one promotion: docs/development/protocol.md#i3 */
  expectOneLeaderPerTerm(): void {
    for (const mark of ["promoted", "established"]) {
      const terms = this.logs()
        .filter((entry) => entry.mark === mark)
        .map(({ data }) => data.term);
      expect(terms, `terms of the notes "${mark}"`).toEqual([...new Set(terms)]);
    }
  }

  /** The value that an ordinary client of this node gets. */
  async askPostgres(id: string, sql: string): Promise<string | null> {
    const client = await connect({ host: HOST, port: this.node(id).pgPort }, CONNECT_PATIENTLY_MS);
    try {
      const { rows } = await client.query<[unknown]>({ text: sql, rowMode: "array" });
      const value = rows[0]?.[0];
      return value === null || value === undefined ? null : String(value);
    } finally {
      hangUp(client);
    }
  }

  /** Removes all processes, shared memory and directories. QUORATE_TEST_LOGS names a folder that keeps the logs. */
  async destroy(): Promise<void> {
    // Thaw what a test froze, so that it can end.
    for (const id of this.ids) for (const entry of this.processesOf(id)) sendSignal(entry, "SIGCONT");
    const keep = process.env.QUORATE_TEST_LOGS;
    if (keep) await cp(this.home.logs, join(keep, basename(this.home.dir)), { recursive: true });
    for (const release of this.beforeRemoval) await release();
    expect(await endDemo(this.home)).toEqual([]);
    expect(await stat(this.home.dir).catch(() => null)).toBeNull();
  }

  async #ended(id: string): Promise<string> {
    const sidecar = this.#sidecars.get(id);
    const exit = await waitForValue(`the sidecar of ${id} to end`, HEAL_MS, () => sidecar?.exit() ?? null);
    this.#sidecars.delete(id);
    return exit;
  }
}

/** The timeline is the first eight digits of a segment's name, in hexadecimal. */
const TIMELINE_WRITTEN = "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int";
const SYSTEM = "select system_identifier from pg_control_system()";

/** What the nodes tell of in the JSON of `quorate status`; empty if they tell of nothing. */
function troublesIn(json: string): string {
  const found = [...json.matchAll(/"text": *("(?:[^"\\]|\\.)*")/g)].map(
    ([, text = '""']) => JSON.parse(text) as string,
  );
  return found.join("; ");
}
