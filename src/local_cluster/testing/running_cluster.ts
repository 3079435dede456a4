import pg from "pg";
import { Failure, withHint } from "../../core/failure.js";
import type { HandoverResult } from "../../core/messages/admin_requests.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { LocalCluster } from "../cluster.js";
import type { ClusterPaths } from "../cluster_dir.js";
import type { LocalStatus, LocalStatusNode } from "../cluster_status.js";
import { leaderOf } from "../failover.js";
import { injectFault } from "../fault.js";
import { type ClusterPlan, HOST } from "../plan.js";
import { sendSignal } from "../proc_files.js";
import { type ClusterProcess, listClusterProcesses } from "../processes.js";
import { logTail } from "../sidecars.js";
import { until } from "../waiting.js";
import type { ClusterNode, Failover, TestCluster } from "./api.js";
import { withKeepAlive } from "./keep_alive.js";
import { POOLER, startPooler } from "./pooler.js";
import type { Supervisor } from "./supervisor.js";

const BOOTSTRAP_MS = 120_000;
const HEAL_MS = 120_000;
const FAILOVER_MS = 60_000;
const SWITCHOVER_MS = 30_000;
const WRITE_MS = 30_000;
const ONE_WRITE_MS = 5_000;
const POOLER_LINES = 10;
/** A commit that waits for the quorum like any other but changes no table. */
const WRITE = "select pg_logical_emit_message(true, 'quorate/testing', '')";

export interface RunningClusterOptions {
  readonly home: ClusterPaths;
  readonly plan: ClusterPlan;
  /** Port of the leader proxy. */
  readonly port: number;
  /** PgBouncer, if requested. */
  readonly pooler: { readonly binary: string; readonly port: number } | null;
  readonly supervisor: Supervisor;
  /** The caller's abort signal. */
  readonly signal: AbortSignal | undefined;
}

export class RunningCluster implements TestCluster {
  readonly uri: string;
  readonly nodesUri: string;
  readonly nodes: readonly ClusterNode[];
  readonly config: string;
  readonly #running: RunningClusterOptions;
  readonly #cluster: LocalCluster;
  readonly #stopping = new AbortController();
  readonly #signal: AbortSignal;
  readonly #dead = new Set<string>();
  readonly #frozen = new Set<LocalStatusNode>();
  /** Operations run one at a time, because each needs a healthy cluster. */
  readonly #operations = new Mutex();
  #stopped: Promise<void> | null = null;

  constructor(running: RunningClusterOptions) {
    const { home: paths, plan, port, signal } = running;
    const uri = (hosts: string, more = "") => `postgresql://postgres:${plan.password}@${hosts}/postgres${more}`;
    this.uri = uri(`${HOST}:${port}`);
    const hosts = plan.nodes.map(({ pgPort }) => `${HOST}:${pgPort}`);
    this.nodesUri = uri(hosts.join(","), "?target_session_attrs=read-write");
    this.nodes = plan.nodes.map(({ id, pgPort }) => ({ id, host: HOST, port: pgPort, uri: uri(`${HOST}:${pgPort}`) }));
    this.config = paths.config;
    this.#running = running;
    this.#signal = AbortSignal.any([this.#stopping.signal, ...(signal === undefined ? [] : [signal])]);
    this.#cluster = new LocalCluster(paths, plan, this.#signal);
  }

  get poolerUri(): string {
    const { pooler, port } = this.#running;
    if (pooler === null)
      throw new Failure("LOCAL_CLUSTER_FAILED", "poolerUri is not available: PgBouncer was not started", {
        hint: "use startCluster({ pooler: true })",
      });
    return this.uri.replace(`${HOST}:${port}`, `${HOST}:${pooler.port}`);
  }

  /**
   * Bootstraps the cluster. Resolves when all followers are streaming and a write has succeeded through the proxy and
   * the pooler.
   */
  async bootstrap(): Promise<void> {
    await this.#cluster.writeConfig();
    this.#cluster.startAll();
    try {
      requireSettings(await this.#untilServing("the cluster to bootstrap", BOOTSTRAP_MS));
      await this.#write();
      await this.#startPooler();
    } catch (error) {
      if (this.#signal.aborted) throw error;
      // Include the logs, because they are about to be removed with the directory.
      const message = `${errorMessage(error)}\nLast log lines:\n${await this.#cluster.logTails()}`;
      throw new Error(message, { cause: error });
    }
  }

  async #startPooler(): Promise<void> {
    const { home: paths, pooler } = this.#running;
    if (pooler === null) return;
    await startPooler(paths, pooler.binary, pooler.port);
    await this.#write(pooler.port).catch(async (error: Error) => {
      throw new Error(`${error.message}\n${POOLER}:\n${await logTail(paths, POOLER, POOLER_LINES)}`, { cause: error });
    });
  }

  killLeader(): Promise<Failover> {
    return this.#serialized(() =>
      this.#failLeader(async (leader) => {
        this.#dead.add(leader.id);
        this.#cluster.expectDeath(leader.id);
        await injectFault("node", this.#running.home, leader, this.#signal);
      }),
    );
  }

  freezeLeader(): Promise<Failover> {
    return this.#serialized(() =>
      this.#failLeader(async (leader) => {
        this.#frozen.add(leader);
        await freeze(this.#running.home, leader, this.#signal);
      }),
    );
  }

  switchover(to?: string): Promise<Failover> {
    if (to !== undefined && !this.nodes.some(({ id }) => id === to)) {
      const ids = this.nodes.map(({ id }) => id).join(", ");
      return Promise.reject(new Failure("LOCAL_CLUSTER_FAILED", `unknown node ${to}`, { hint: `use one of ${ids}` }));
    }
    return this.#serialized(async () => {
      const from = leaderOf(await this.#heal()).id;
      // Otherwise the request would be refused and retried until the timeout.
      if (to === from)
        throw new Failure("LOCAL_CLUSTER_FAILED", `${from} is already the leader`, {
          hint: "specify another node, or omit the argument",
        });
      const leader = await this.#switchOver(from, to ?? null);
      await this.#write();
      return { from, to: leader };
    });
  }

  async heal(): Promise<void> {
    await this.#serialized(() => this.#heal());
  }

  stop(): Promise<void> {
    this.#stopped ??= withKeepAlive(() => this.#stop());
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #serialized<T>(work: () => Promise<T>): Promise<T> {
    return this.#operations.run(() => {
      this.#stopping.signal.throwIfAborted();
      return withKeepAlive(work);
    });
  }

  /** Injects a fault into the leader and waits until a new leader acknowledges a write. */
  async #failLeader(inject: (leader: LocalStatusNode) => Promise<void>): Promise<Failover> {
    const before = await this.#heal();
    const leader = leaderOf(before);
    await inject(leader);
    const isNext = (now: LocalStatus) =>
      now.established && now.leader !== leader.id && (now.term ?? 0) > (before.term ?? 0);
    const after = await this.#cluster.untilStatus(`a new leader to replace ${leader.id}`, FAILOVER_MS, isNext);
    await this.#write();
    return { from: leader.id, to: leaderOf(after).id };
  }

  async #heal(): Promise<LocalStatus> {
    for (const node of this.#frozen) {
      thaw(this.#running.home, node);
      this.#frozen.delete(node);
    }
    for (const id of this.#dead) {
      this.#cluster.start(id);
      this.#dead.delete(id);
    }
    return this.#untilServing("all nodes to stream", HEAL_MS);
  }

  /** A follower accepts clients shortly after it starts to stream, so a healthy status is not enough. */
  async #untilServing(what: string, deadlineMs: number): Promise<LocalStatus> {
    const status = await this.#cluster.untilHealthy(what, deadlineMs);
    const members = this.nodes.filter(({ id }) => status.ruleset?.cohort.includes(id));
    for (const { port } of members) await this.#untilSucceeds("a query", port, "select");
    return status;
  }

  /**
   * Retries while the request is refused, which has no side effects. The leader polls its followers about once a
   * second, so it may not have noticed yet that a healed node is streaming.
   */
  async #switchOver(from: string, to: string | null): Promise<string> {
    let refusal = "";
    return until(
      async () => {
        const result = await this.#requestSwitchover(from, to);
        if (result.kind === "done") return result.leader;
        if (result.kind === "failed")
          throw new Error(`switchover failed and ${result.leader} is the leader: ${result.reason}`);
        if (result.kind === "unknown")
          throw new Failure("LOCAL_CLUSTER_FAILED", `outcome of the switchover is unknown: ${result.reason}`, {
            hint: result.nextStep,
            layout: "open",
          });
        refusal = withHint(result.refusal.reason, result.refusal.nextStep, "open");
        return null;
      },
      { what: () => `${from} to accept the switchover: ${refusal}`, deadlineMs: SWITCHOVER_MS, signal: this.#signal },
    );
  }

  async #requestSwitchover(from: string, to: string | null): Promise<HandoverResult> {
    const { cluster, nodes } = this.#running.plan;
    const port = nodes.find(({ id }) => id === from)?.port ?? 0;
    const reply = await sendAdminRequest(
      { id: from, host: HOST, port, cluster, deadlineMs: 2 * SWITCHOVER_MS, tls: null },
      ADMIN_CALLS.switchover,
      // A test may want to see how its application handles a lost slot.
      { to, deadlineMs: SWITCHOVER_MS, cause: "by quorate/testing", acceptsUnfit: true },
      this.#signal,
    );
    if (reply.ok) return reply.result;
    throw new Error(`${from} did not report the outcome of the switchover: ${reply.reason}`);
  }

  /** Waits until a write succeeds through the port that the application uses. */
  #write(port: number = this.#running.port): Promise<void> {
    return this.#untilSucceeds("a write", port, WRITE);
  }

  async #untilSucceeds(what: string, port: number, statement: string): Promise<void> {
    let last = "no response";
    await until(
      async () => {
        try {
          await this.#query(port, statement);
          return true;
        } catch (error) {
          last = errorMessage(error);
          return null;
        }
      },
      {
        what: () => `${what} through ${HOST}:${port}: ${last}`,
        deadlineMs: WRITE_MS,
        signal: this.#signal,
      },
    );
  }

  async #query(port: number, statement: string): Promise<void> {
    const client = new pg.Client({
      host: HOST,
      port,
      user: "postgres",
      database: "postgres",
      ssl: false,
      password: this.#running.plan.password ?? "",
      application_name: "quorate/testing",
      connectionTimeoutMillis: ONE_WRITE_MS,
      query_timeout: ONE_WRITE_MS,
    });
    client.on("error", () => undefined);
    try {
      await client.connect();
      await client.query(statement);
    } finally {
      client.end().catch(() => undefined);
    }
  }

  async #stop(): Promise<void> {
    this.#stopping.abort(new Error("the cluster was stopped"));
    await this.#operations.idle();
    const left = await this.#running.supervisor.end();
    if (left.length > 0)
      throw new Failure("LOCAL_CLUSTER_FAILED", `could not clean up: ${left.join("; ")}`, {
        hint: "remove these manually",
      });
  }
}

/**
 * A sidecar skips settings that PostgreSQL rejects. Fail instead, so that a test never runs with other settings than it
 * specified.
 */
function requireSettings({ nodes }: LocalStatus): void {
  const refused = nodes.flatMap(({ troubles }) => troubles ?? []).find(({ code }) => code === "setting_refused");
  if (refused !== undefined)
    throw new Failure("LOCAL_CLUSTER_FAILED", `invalid value for settings: ${refused.text}`, {
      hint: refused.next,
      layout: "open",
    });
}

const FROZEN_MS = 5_000;

/** Suspends all processes of a node. The sidecar goes first, so that it cannot notice the others hanging. */
export async function freeze(paths: ClusterPaths, node: LocalStatusNode, signal: AbortSignal): Promise<void> {
  const stopped = new Set<number>();
  await until(
    () => {
      // The next round catches processes that were started in the meantime.
      const running = processesOf(paths, node).filter(({ pid }) => !stopped.has(pid));
      for (const entry of running) {
        sendSignal(entry, "SIGSTOP");
        stopped.add(entry.pid);
      }
      return running.length === 0 ? true : null;
    },
    { what: `all processes of ${node.id} to freeze`, deadlineMs: FROZEN_MS, everyMs: 1, signal },
  );
}

/**
 * Resumes all processes of a node, the sidecar last. PostgreSQL must not serve clients before the fencing watchdog has
 * checked the clock.
 */
export function thaw(paths: ClusterPaths, node: LocalStatusNode): void {
  for (const entry of processesOf(paths, node).reverse()) sendSignal(entry, "SIGCONT");
}

function processesOf(paths: ClusterPaths, { sidecar_pid, data_dir }: LocalStatusNode): ClusterProcess[] {
  const all = listClusterProcesses(paths);
  const descendants = new Set(sidecar_pid === null ? [] : [sidecar_pid]);
  // Two passes find the sidecar's children and grandchildren.
  for (let depth = 0; depth < 2; depth++)
    for (const { pid, parent } of all) if (descendants.has(parent)) descendants.add(pid);
  const matches = all.filter(
    ({ pid, cwd }) => descendants.has(pid) || cwd === data_dir || cwd.startsWith(`${data_dir}/`),
  );
  return matches.sort((a, b) => Number(b.pid === sidecar_pid) - Number(a.pid === sidecar_pid));
}
