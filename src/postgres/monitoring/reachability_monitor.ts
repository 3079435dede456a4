/**
 * Checks that this node could replicate from each other node. Otherwise a firewall rule or missing pg_hba.conf line
 * would surface only when that node becomes leader, and no election could fix it.
 */
import { DatabaseError } from "pg";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { replicationClient } from "../replication/connection.js";
import { connectRemote } from "../session/connect_remote.js";
import type { Sources } from "../session/sources.js";

const FIRST_CHECK_DELAY_MS = 15_000;
const CHECK_INTERVAL_MS = 60_000;
/** A single failure may be a restart or a busy host. */
const RETRY_INTERVAL_MS = 10_000;
const FAILURES_BEFORE_REPORT = 3;
const CONNECT_MS = 5_000;
/** Transient errors from a reachable server: starting up, shutting down, too many connections. */
const TRANSIENT_SQLSTATES = new Set(["57P01", "57P02", "57P03", "53300"]);
const REJECTED_BY_HBA = "28000";

interface ReachabilityOptions extends Pick<LocalPostgresOptions, "report" | "reportProblems" | "duties"> {
  /** The other nodes whose sidecars report a running server. */
  readonly others: () => readonly NodeId[];
  /** Rejects if this node could not stream from that node. */
  readonly tryConnect: (node: NodeId) => Promise<unknown>;
}

export class ReachabilityMonitor {
  private readonly failed = new Map<NodeId, ConnectFailure & { readonly times: number }>();
  private lastReported = "";
  /** False until a check is conclusive; inherited problems remain meanwhile. */
  private hasResult = false;

  constructor(
    private readonly options: ReachabilityOptions,
    private readonly shutdownSignal: AbortSignal,
  ) {}

  /** Checks periodically until the sidecar shuts down. */
  start(): void {
    let pauseMs = FIRST_CHECK_DELAY_MS;
    const pass = async () => {
      await this.check();
      const unsure = [...this.failed.values()].some(({ times }) => times < FAILURES_BEFORE_REPORT);
      pauseMs = unsure ? RETRY_INTERVAL_MS : CHECK_INTERVAL_MS;
    };
    const duty = this.options.duties.add("reachability");
    new Periodic(pass, { pauseMs: () => pauseMs, signal: this.shutdownSignal, duty }).start();
  }

  async check(): Promise<void> {
    const others = this.options.others();
    for (const node of this.failed.keys()) if (!others.includes(node)) this.failed.delete(node);
    for (const node of others) {
      if (this.shutdownSignal.aborted) return;
      const failure = await this.options.tryConnect(node).then(() => null, classifyFailure);
      // The other server may have stopped in the meantime.
      if (failure === null || !this.options.others().includes(node)) this.failed.delete(node);
      else this.failed.set(node, { times: (this.failed.get(node)?.times ?? 0) + 1, ...failure });
    }
    this.reportResults();
  }

  private reportResults(): void {
    const persistent = [...this.failed].filter(([, { times }]) => times >= FAILURES_BEFORE_REPORT);
    this.hasResult ||= persistent.length > 0 || this.failed.size === 0;
    if (!this.hasResult) return;
    this.options.reportProblems(
      "reach",
      persistent.map(([node, { reason, byServer }]) => ({
        code: "could_not_follow",
        text:
          `could not open a replication connection to ${node}, so this node could not follow it after a failover ` +
          `(${reason})`,
        next: byServer
          ? `check the PostgreSQL log of ${node} for this error`
          : `allow connections from this host to PostgreSQL on ${node}, in its firewall and pg_hba.conf`,
      })),
    );
    const unreached = persistent.map(([node]) => node).sort();
    if (unreached.join() !== this.lastReported) this.options.report({ kind: "reachability_observed", unreached });
    this.lastReported = unreached.join();
  }
}

interface ConnectFailure {
  readonly reason: string;
  /** The server was reached, and pg_hba.conf is not the cause. */
  readonly byServer: boolean;
}

function classifyFailure(error: unknown): ConnectFailure | null {
  if (!(error instanceof DatabaseError)) return { reason: errorMessage(error), byServer: false };
  return TRANSIENT_SQLSTATES.has(error.code ?? "")
    ? null
    : { reason: errorMessage(error), byServer: error.code !== REJECTED_BY_HBA };
}

/** Opens and closes a replication connection as a follower would. */
export async function testReplicationLogin(
  node: NodeId,
  sources: Sources,
  identity: { self: NodeId; user: string },
): Promise<void> {
  const { replicationPassword } = sources.credentials();
  const { client } = await connectRemote(sources.address(node), (target) =>
    replicationClient({
      ...target,
      user: identity.user,
      password: replicationPassword,
      // No follower has this name, so the connection never counts toward a quorum.
      applicationName: `${identity.self}-looks`,
      connectTimeoutMs: CONNECT_MS,
    }),
  );
  await client.end();
}

export function createReachabilityMonitor(options: LocalPostgresOptions, sources: Sources, closing: AbortSignal) {
  const { self, start, credentials, report, reportProblems, duties } = options;
  // A node has no credentials until it has joined.
  const others = () => (credentials.current() === null ? [] : (options.running?.() ?? []));
  const tryConnect = (node: NodeId) => testReplicationLogin(node, sources, { self, user: start.hba.replicationUser });
  return new ReachabilityMonitor({ report, reportProblems, duties, others, tryConnect }, closing);
}
