import { existsSync } from "node:fs";
import { cp, readdir, stat, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { expect } from "vitest";
import { registerStatus } from "../../../src/commands/status.js";
import { destroyLocalCluster } from "../../../src/local_cluster/cleanup.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { type ClusterPaths, createClusterDir } from "../../../src/local_cluster/cluster_dir.js";
import {
  describeProblem,
  isHealthy,
  type LocalStatus,
  pollClusterStatus,
} from "../../../src/local_cluster/cluster_status.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import {
  type ClusterPlan,
  configText,
  dataNodes,
  HOST,
  LOW_MEMORY_SETTINGS,
  type NodePlan,
  planNodes,
  portsNeeded,
} from "../../../src/local_cluster/plan.js";
import { type ProcEntry, readEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { logFile, quorateCommand, type Sidecar, startSidecar } from "../../../src/local_cluster/sidecars.js";
import type { TlsMaterial } from "../../../src/platform/tls/material.js";
import { releaseSharedMemory } from "../../../src/postgres/server/fence.js";
import { probe } from "../../../src/postgres/session/startup_probe.js";
import { cli } from "../../unit/cli/cli_run.js";
import { clusterBinaries } from "./binaries.js";
import { fetchClusterStatus } from "./cluster_status.js";
import { type CommandResult, quorate } from "./command.js";
import { formatLogTail, type LogEntry, lastWarnings, readLog, readPlainLines } from "./log_reader.js";
import { killAll, killOne, listNode, listPostgresOf } from "./processes.js";
import { TEST_TIMINGS } from "./timings.js";
import { ADMINISTRATOR, Certificates } from "./tls.js";
import { waitForValue } from "./waiting.js";

/** Adds properties such as labels to the planned nodes, which have only names and ports. */
export type CustomizeNodes = (planned: readonly NodePlan[]) => readonly NodePlan[];

/** Far longer than any step takes. The deadline only detects a hang. */
export const HEAL_MS = 180_000;
const QUERY_TIMEOUT_MS = 60_000;
const PROBE_TIMEOUT_MS = 5_000;
const STATUS_INTERVAL_MS = 200;
const LOG_TAIL_LINES = 80;
const PLAIN_TAIL_LINES = 10;

function freeze(entries: readonly ProcEntry[]): () => void {
  for (const entry of entries) sendSignal(entry, "SIGSTOP");
  return () => {
    for (const entry of entries) sendSignal(entry, "SIGCONT");
  };
}

/**
 * A cluster in a temporary directory, with real sidecars (the built command) and real PostgreSQL servers. It has TLS
 * unless the plan has `tls: false`, and commands present the certificate of a running data member, as on its host.
 */
export class TestCluster {
  readonly #sidecars = new Map<string, Sidecar>();
  /** Configuration files of nodes that reach the other nodes at different addresses. */
  readonly configs = new Map<string, string>();
  /** The built `main.js` for nodes that run another version of the sidecar. */
  readonly entryPoints = new Map<string, string>();
  /** Wrapper scripts that start a node's sidecar in its own mount namespace. */
  readonly wrappers = new Map<string, string>();

  /** The certificate for the harness's own requests, if the cluster has `tls`. */
  adminTls: TlsMaterial | null = null;
  readonly certificates: Certificates;
  /** Set by `runCommandsOn`. */
  #commandHost: string | null = null;
  /** As of the last status that had a ruleset. */
  #members: readonly string[] | null = null;

  #isDestroyed = false;

  /** Set by a test that destroys a quorum and forces an election, after which acknowledged commits may be missing. */
  losesCommits = false;

  /** Set by a test in which both sides of a forced removal elect a leader of one term. */
  forks = false;

  /** Callbacks that `destroy` runs before it removes the directory, for example to unmount a disk. */
  readonly beforeRemoval: (() => Promise<void>)[] = [];

  /** The paths of nodes that were added later. Each has its own configuration file. */
  readonly #homes = new Map<string, ClusterPaths>();

  private constructor(
    readonly home: ClusterPaths,
    public plan: ClusterPlan,
  ) {
    this.certificates = new Certificates(home.dir);
  }

  /** Writes the configuration without starting a sidecar. */
  static async create(
    nodes = 3,
    overrides: Partial<ClusterPlan> = {},
    customizeNodes: CustomizeNodes = (planned) => planned,
    dir?: string,
  ) {
    const { binDir } = await clusterBinaries();
    const home = await createClusterDir(dir);
    const ports = await freePorts(portsNeeded(nodes));
    const plan: ClusterPlan = {
      password: null,
      cluster: "tested",
      nodes: customizeNodes(planNodes(home, nodes, ports)),
      policy: "majority",
      binDir,
      tls: true,
      // The module needs a compiler, and each node would test it.
      commitGuard: false,
      ...TEST_TIMINGS,
      ...overrides,
      settings: { ...LOW_MEMORY_SETTINGS, ...overrides.settings },
    };
    await writeFile(home.config, configText(plan));
    const cluster = new TestCluster(home, plan);
    await cluster.issueCertificates();
    return cluster;
  }

  /** Creates the missing certificates. Call this after adding or renaming nodes in `plan`. */
  async issueCertificates(): Promise<void> {
    if (!this.plan.tls) return;
    this.adminTls = await this.certificates.issue(this.plan);
    this.#selectCertificate();
  }

  /**
   * Makes commands present the certificate of this node or of `ADMINISTRATOR`, or by default with null.
   * @returns the previous choice.
   */
  runCommandsOn(host: string | null): string | null {
    const previous = this.#commandHost;
    this.#commandHost = host;
    this.#selectCertificate();
    return previous;
  }

  /** Adds PostgreSQL settings. Call this before starting a sidecar. */
  async configure(settings: Readonly<Record<string, string>>): Promise<void> {
    await writeFile(this.home.config, configText({ ...this.plan, settings: { ...this.plan.settings, ...settings } }));
  }

  static async bootstrap(more: Partial<ClusterPlan> = {}, customizeNodes?: CustomizeNodes): Promise<TestCluster> {
    const cluster = await TestCluster.create(3, more, customizeNodes);
    try {
      cluster.startAll();
      await cluster.untilHealthy();
      return cluster;
    } catch (error) {
      process.stderr.write(`${cluster.logTail()}\n`);
      await cluster.destroy();
      throw error;
    }
  }

  /** Adds a node that appears only in its own configuration file. The node is not started. */
  async addNode(name?: string, more: Pick<NodePlan, "witness"> = {}): Promise<string> {
    const { nodes } = this.plan;
    const [planned] = planNodes(this.home, nodes.length + 1, [
      ...Array<number>(portsNeeded(nodes.length)).fill(0),
      ...(await freePorts(portsNeeded(1))),
    ]).slice(-1);
    if (planned === undefined) throw new Error("unreachable: one node was planned");
    const nodePlan = { ...planned, ...more };
    const added = name === undefined ? nodePlan : { ...nodePlan, id: name, dataDir: join(this.home.dir, name) };
    this.plan = { ...this.plan, nodes: [...nodes, added] };
    const config = join(this.home.dir, `${added.id}.yaml`);
    const named = this.plan.nodes.filter(({ id }) => !this.#homes.has(id));
    await writeFile(config, configText({ ...this.plan, nodes: named }));
    this.#homes.set(added.id, { ...this.home, config });
    await this.issueCertificates();
    return added.id;
  }

  configOf(id: string): string {
    return (this.#homes.get(id) ?? this.home).config;
  }

  get ids(): readonly string[] {
    return this.plan.nodes.map(({ id }) => id);
  }

  node(id: string): NodePlan {
    const matching = this.plan.nodes.find((node) => node.id === id);
    if (matching === undefined) throw new Error(`cluster has no node ${id}`);
    return matching;
  }

  others(id: string): readonly string[] {
    return this.ids.filter((other) => other !== id);
  }

  start(id: string, extraArgs: readonly string[] = []): void {
    if (this.sidecarRuns(id)) throw new Error(`sidecar of ${id} is already running`);
    const config = this.configs.get(id);
    // If an option is given twice, the last one wins.
    const configArgs = config === undefined ? [] : ["-c", config];
    const home = this.#homes.get(id) ?? this.home;
    // A recording can only be replayed by the version that wrote it, so other versions do not record.
    const recording = this.entryPoints.has(id) ? [] : ["--record", this.recording(id)];
    const entryPoint = this.wrappers.get(id) ?? this.entryPointOf(id);
    this.#sidecars.set(id, startSidecar(home, id, [...recording, ...configArgs, ...extraArgs], entryPoint));
    this.#selectCertificate();
  }

  entryPointOf(id: string): string {
    return this.entryPoints.get(id) ?? quorateCommand();
  }

  /** The file that records the inputs and outputs of this node's sidecar, across restarts. */
  recording(id: string): string {
    return join(this.home.dir, `${id}.record.jsonl`);
  }

  startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  /** Runs `quorate run` for this node in the foreground, for a start that is expected to fail. */
  run(id: string): Promise<CommandResult> {
    return quorate(["run", "-c", this.home.config, "--node", id]);
  }

  sidecarRuns(id: string): boolean {
    return this.#sidecars.get(id)?.exit() === null;
  }

  sidecarOf(id: string): ProcEntry {
    const pid = this.#sidecars.get(id)?.pid;
    const entry = pid === undefined || !this.sidecarRuns(id) ? null : readEntry(pid);
    if (entry === null) throw new Error(`sidecar of ${id} is not running`);
    const isSidecar = ({ args }: ProcEntry) => args[1] === this.entryPointOf(id);
    // The process may be a wrapper script whose child is the sidecar.
    return isSidecar(entry) ? entry : (this.processesOf(id).find(isSidecar) ?? entry);
  }

  async killSidecar(id: string): Promise<void> {
    await killOne(this.sidecarOf(id));
    await this.#untilExited(id);
  }

  /** Includes those of earlier sidecars, which exit a few seconds after they have been replaced. */
  failsafesOf(id: string): readonly ProcEntry[] {
    return this.processesOf(id).filter(({ args }) => args.includes("quorate-failsafe"));
  }

  /** Kills the sidecar and its failsafe process, so that the fencing watchdog stops PostgreSQL. */
  async killSidecarAndFailsafe(id: string): Promise<void> {
    const sidecar = this.sidecarOf(id);
    await killAll(() => [sidecar, ...this.failsafesOf(id)]);
    await this.#untilExited(id);
  }

  /** Freezes the sidecar and its failsafe process. @returns a function that resumes them. */
  freezeSidecarAndFailsafe(id: string): () => void {
    return freeze([this.sidecarOf(id), ...this.failsafesOf(id)]);
  }

  /** Stops the sidecar and returns its exit status. Only SIGTERM leaves PostgreSQL running. */
  async stopSidecar(id: string, signal: "SIGTERM" | "SIGINT" | "SIGHUP" = "SIGTERM"): Promise<string> {
    sendSignal(this.sidecarOf(id), signal);
    return this.#untilExited(id);
  }

  /** Restarts a sidecar with the entry point of another version, or with null the current one. PostgreSQL keeps running. */
  async restartSidecarWith(id: string, entryPoint: string | null): Promise<void> {
    expect(await this.stopSidecar(id)).toBe("exit code 0");
    if (entryPoint === null) this.entryPoints.delete(id);
    else this.entryPoints.set(id, entryPoint);
    this.start(id);
  }

  /** Freezes all processes of a node to simulate a hung host. @returns a function that resumes them. */
  freezeNode(id: string): () => void {
    return freeze(this.processesOf(id));
  }

  /** Kills only the postmaster. Its children and the sidecar must detect that. */
  async killPostmaster(id: string): Promise<void> {
    const [postmaster] = this.postgresOf(id);
    if (postmaster === undefined) throw new Error(`PostgreSQL is not running on ${id}`);
    await killOne(postmaster);
  }

  /** Kills the sidecar, PostgreSQL and all their children, as a power failure would. */
  async killNode(id: string): Promise<void> {
    await this.killNodes([id]);
  }

  async killNodes(ids: readonly string[]): Promise<void> {
    await killAll(() => ids.flatMap((id) => this.processesOf(id)));
    for (const id of ids) if (this.#sidecars.has(id)) await this.#untilExited(id);
    // A power failure also frees shared memory. Otherwise the segment would leak when the directory is reinitialized.
    for (const id of ids) {
      const { dataDir } = this.node(id);
      const entries = existsSync(dataDir) ? await readdir(dataDir, { withFileTypes: true }) : [];
      // The next initdb needs the segment of an interrupted one to find its POSIX segments.
      const clusters = entries.filter((entry) => entry.isDirectory() && /^pgdata(?!\.initdb-)/.test(entry.name));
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

  logEvents(id: string, mark: string): readonly LogEntry[] {
    return this.log(id).filter((entry) => entry.mark === mark);
  }

  /** The merged log tail of all sidecars. A failed test prints it, because the directory is about to be removed. */
  logTail(): string {
    const plain = this.ids.flatMap((id) =>
      readPlainLines(logFile(this.home, id))
        .slice(-PLAIN_TAIL_LINES)
        .map((line) => `${id} ${line}`),
    );
    return [formatLogTail(this.logs(), LOG_TAIL_LINES), ...plain].join("\n");
  }

  async status(): Promise<LocalStatus | null> {
    return this.#observe(await fetchClusterStatus(this.plan, this.adminTls));
  }

  /** Waits until the cluster status satisfies the predicate. Intermediate states are not checked. */
  async untilStatus(what: string, predicate: (status: LocalStatus) => boolean): Promise<LocalStatus> {
    let last: LocalStatus | null = null;
    const describe = () => `${what}: ${describeProblem(last)}${this.#warnings()}`;
    return pollClusterStatus(this.plan, this.adminTls, (fetch) => {
      const matching = async () => {
        last = this.#observe(await fetch());
        return last !== null && predicate(last) ? last : null;
      };
      return waitForValue(describe, HEAL_MS, matching, STATUS_INTERVAL_MS);
    });
  }

  /** Waits for a leader that accepts clients and is not in `except`. Followers may not be streaming yet. */
  untilLeader(except: readonly string[] = []): Promise<string> {
    return this.#untilServing("an established leader", ({ leader }) => !except.includes(leader ?? ""));
  }

  /** Waits for a leader of a later term. A leader that lost its postmaster may recover in time to be reelected. */
  untilLeaderAfter(term: number | null): Promise<string> {
    return this.#untilServing(`a leader after term ${term}`, (now) => (now.term ?? 0) > (term ?? 0));
  }

  /** Kills the leader's postmaster, again if that node is reelected, and returns the other node that takes over. */
  async crashLeader(id: string): Promise<string> {
    for (;;) {
      const { term } = await this.untilStatus(`${id} to be the leader`, (now) => now.leader === id && now.established);
      await this.killPostmaster(id);
      const next = await this.untilLeaderAfter(term);
      if (next !== id) return next;
    }
  }

  /** Waits until the cluster is healthy and returns its leader. */
  async leader(): Promise<string> {
    return (await this.untilHealthy()).leader;
  }

  /**
   * Waits until `quorate status` exits with 0, without intervening. Then checks the invariants of a healthy cluster:
   * the timeline equals the term, all nodes are in that term and have the same system identifier, and no term had two
   * promotions.
   */
  async untilHealthy(): Promise<LocalStatus & { readonly leader: string }> {
    await this.untilStatus("a healthy cluster", isHealthy);
    let last = "";
    // A former leader retries its unarchived WAL one minute after the archive rejected it.
    const status = await waitForValue(
      () => `\`quorate status\` to exit with 0: ${last}${this.#warnings()}`,
      HEAL_MS,
      async () => {
        // In this process, because starting one costs far more than the command.
        const { code, stdout, stderr } = await cli(["status", "-c", this.home.config, "-o", "json"], [registerStatus]);
        last = problemsIn(stdout) || stderr || stdout;
        return code === 0 ? (JSON.parse(stdout) as LocalStatus) : null;
      },
      2 * STATUS_INTERVAL_MS,
    );
    const { leader, term } = status;
    if (leader === null) throw new Error("`quorate status` exited with 0 but reported no leader");
    for (const id of this.ids)
      if (!this.sidecarRuns(id))
        throw new Error(`cluster is reported healthy, but the sidecar of ${id} is not running`);
    expect(status.nodes.filter(({ role }) => role === "leader").map(({ id }) => id)).toEqual([leader]);
    // A removed node no longer receives WAL.
    const members = status.nodes.filter(({ id }) => status.ruleset?.cohort.includes(id));
    expect(new Set(members.map((node) => node.term))).toEqual(new Set([term]));
    expect(await this.queryValue(leader, CURRENT_TIMELINE)).toBe(String(term));
    for (const { id } of members.filter(({ role }) => role !== "witness")) {
      const system = () => this.queryValue(id, SYSTEM_IDENTIFIER).catch(() => null);
      expect(await waitForValue(`${id} to accept client connections`, HEAL_MS, system)).toBe(status.system_identifier);
    }
    this.expectOneLeaderPerTerm();
    return { ...status, leader };
  }

  /** Checks in the logs of all nodes that no term had two promotions: design/invariants.md#i3 */
  expectOneLeaderPerTerm(): void {
    for (const mark of ["promoted", "established"]) {
      const terms = this.logs()
        .filter((entry) => entry.mark === mark)
        .map(({ data }) => data.term);
      expect(terms, `terms of the "${mark}" log events`).toEqual([...new Set(terms)]);
    }
  }

  /** Runs a query as an ordinary client of this node and returns the first value. */
  async queryValue(id: string, sql: string): Promise<string | null> {
    const client = await connect({ host: HOST, port: this.node(id).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    try {
      const query = { text: sql, rowMode: "array" as const, query_timeout: QUERY_TIMEOUT_MS };
      // A multi-statement query returns several results.
      const results = [await client.query<[unknown]>(query)].flat();
      const value = results.at(-1)?.rows[0]?.[0];
      return value === null || value === undefined ? null : String(value);
    } finally {
      disconnect(client);
    }
  }

  /** Removes all processes, shared memory and directories. The logs are copied to QUORATE_TEST_LOGS if that is set. */
  async destroy(): Promise<void> {
    this.#isDestroyed = true;
    // Resume frozen processes so that they can exit.
    for (const id of this.ids) for (const entry of this.processesOf(id)) sendSignal(entry, "SIGCONT");
    const logCopyDir = process.env.QUORATE_TEST_LOGS;
    if (logCopyDir) await cp(this.home.logs, join(logCopyDir, basename(this.home.dir)), { recursive: true });
    for (const release of this.beforeRemoval) await release();
    expect(await destroyLocalCluster(this.home)).toEqual([]);
    expect(await stat(this.home.dir).catch(() => null)).toBeNull();
  }

  #observe(status: LocalStatus | null): LocalStatus | null {
    this.#members = status?.ruleset?.cohort ?? this.#members;
    this.#selectCertificate();
    return status;
  }

  /** An operator stays on one host until it fails or leaves the cluster. */
  #selectCertificate(): void {
    if (!this.plan.tls || this.#isDestroyed) return;
    const { certificates } = this;
    const rank = ({ id, keys }: NodePlan) =>
      (this.sidecarRuns(id) ? 4 : 0) +
      ((this.#members?.includes(id) ?? keys?.observer !== true) ? 2 : 0) +
      (id === certificates.selected ? 1 : 0);
    const [best] = dataNodes(this.plan.nodes).toSorted((a, b) => rank(b) - rank(a));
    certificates.select(this.#commandHost ?? best?.id ?? ADMINISTRATOR);
  }

  /** For the error of a failed wait, since CI may keep nothing else. */
  #warnings(): string {
    const entries = this.ids.flatMap((id) => lastWarnings(this.log(id)));
    return `\nlast warnings of the sidecars:\n${formatLogTail(entries, entries.length)}`;
  }

  /** Client access opens only after the leader is established, so the status alone is not sufficient. */
  #untilServing(what: string, predicate: (status: LocalStatus) => boolean): Promise<string> {
    const isEstablished = (now: LocalStatus) => now.leader !== null && now.established && predicate(now);
    const describe = () => `${what} to accept clients${this.#warnings()}`;
    return waitForValue(describe, HEAL_MS, async () => {
      const { id, pgPort } = this.node((await this.untilStatus(what, isEstablished)).leader ?? "");
      const { kind } = await probe({ host: HOST, port: pgPort }, PROBE_TIMEOUT_MS);
      return kind === "closed" ? null : id;
    });
  }

  async #untilExited(id: string): Promise<string> {
    const sidecar = this.#sidecars.get(id);
    const exit = await waitForValue(`the sidecar of ${id} to exit`, HEAL_MS, () => sidecar?.exit() ?? null);
    this.#sidecars.delete(id);
    this.#selectCertificate();
    return exit;
  }
}

/** The timeline is the first eight hexadecimal digits of a WAL segment name. */
const CURRENT_TIMELINE = "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int";
const SYSTEM_IDENTIFIER = "select system_identifier from pg_control_system()";

/** The problem texts in the JSON output of `quorate status`, or an empty string if there are none. */
function problemsIn(json: string): string {
  const matching = [...json.matchAll(/"text": *("(?:[^"\\]|\\.)*")/g)].map(
    ([, text = '""']) => JSON.parse(text) as string,
  );
  return matching.join("; ");
}
