/**
 * Checks that this node could replicate from each other node. Otherwise a firewall rule or missing pg_hba.conf line
 * would surface only when that node becomes leader, and no election could fix it.
 */
import { DatabaseError } from "pg";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { explain } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { replicationClient } from "../replication/connection.js";
import { reach } from "../session/reach.js";
import type { Sources } from "../session/sources.js";

const FIRST_MS = 15_000;
const EVERY_MS = 60_000;
/** A single failure may be a restart or a busy host. */
const AGAIN_MS = 10_000;
const TIMES = 3;
const CONNECT_MS = 5_000;
/** Transient errors from a reachable server: starting up, shutting down, too many connections. */
const PASSES = new Set(["57P01", "57P02", "57P03", "53300"]);
const REJECTED_BY_HBA = "28000";

interface ReachOptions extends Pick<LocalPostgresOptions, "report" | "troubles"> {
  /** The other nodes whose sidecars report a running server. */
  readonly others: () => readonly NodeId[];
  /** Rejects if this node could not stream from that node. */
  readonly tryOut: (node: NodeId) => Promise<unknown>;
}

export class ReachLook {
  private readonly failed = new Map<NodeId, Refusal & { readonly times: number }>();
  private told = "";

  constructor(
    private readonly options: ReachOptions,
    private readonly ending: AbortSignal,
  ) {}

  /** Checks periodically until the sidecar shuts down. */
  start(afterMs = FIRST_MS): void {
    setTimeout(() => {
      void this.look().then(() => {
        const unsure = [...this.failed.values()].some(({ times }) => times < TIMES);
        if (!this.ending.aborted) this.start(unsure ? AGAIN_MS : EVERY_MS);
      });
    }, afterMs).unref();
  }

  async look(): Promise<void> {
    const others = this.options.others();
    for (const node of this.failed.keys()) if (!others.includes(node)) this.failed.delete(node);
    for (const node of others) {
      if (this.ending.aborted) return;
      const refusal = await this.options.tryOut(node).then(() => null, whyNot);
      // The other server may have stopped in the meantime.
      if (refusal === null || !this.options.others().includes(node)) this.failed.delete(node);
      else this.failed.set(node, { times: (this.failed.get(node)?.times ?? 0) + 1, ...refusal });
    }
    this.tell();
  }

  private tell(): void {
    const lasting = [...this.failed].filter(([, { times }]) => times >= TIMES);
    this.options.troubles(
      "reach",
      lasting.map(([node, { why, byServer }]) => ({
        code: "could_not_follow",
        text:
          `could not open a replication connection to ${node}, so this node could not follow it after a failover ` +
          `(${why})`,
        next: byServer
          ? `check the PostgreSQL log of ${node} for this error`
          : `allow connections from this host to PostgreSQL on ${node}, in its firewall and pg_hba.conf`,
      })),
    );
    const unreached = lasting.map(([node]) => node).sort();
    if (unreached.join() !== this.told) this.options.report({ kind: "reach_seen", unreached });
    this.told = unreached.join();
  }
}

interface Refusal {
  readonly why: string;
  /** The server was reached, and pg_hba.conf is not the cause. */
  readonly byServer: boolean;
}

function whyNot(error: unknown): Refusal | null {
  if (!(error instanceof DatabaseError)) return { why: explain(error), byServer: false };
  return PASSES.has(error.code ?? "") ? null : { why: explain(error), byServer: error.code !== REJECTED_BY_HBA };
}

/** Opens and closes a replication connection as a follower would. */
export async function logInAt(node: NodeId, sources: Sources, as: { self: NodeId; user: string }): Promise<void> {
  const { replicationPassword } = sources.credentials();
  const { client } = await reach(sources.place(node), (target) =>
    replicationClient({
      ...target,
      user: as.user,
      password: replicationPassword,
      // No follower has this name, so the connection never counts toward a quorum.
      applicationName: `${as.self}-looks`,
      connectTimeoutMs: CONNECT_MS,
    }),
  );
  await client.end();
}
