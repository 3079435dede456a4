/**
 * Looks whether this node could follow each of the others. A port that a firewall closes, or a line in the hba file that is
 * missing, would else show only when that node leads, and then no election helps.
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
/** One refusal may be a restart, or a host that is busy. */
const AGAIN_MS = 10_000;
const TIMES = 3;
const CONNECT_MS = 5_000;
/** Starting up, shutting down, too many connections: Postgres can be reached, and that passes. */
const PASSES = new Set(["57P01", "57P02", "57P03", "53300"]);
const REJECTED_BY_HBA = "28000";

interface ReachOptions extends Pick<LocalPostgresOptions, "report" | "troubles"> {
  /** The other nodes whose sidecars say that their Postgres runs. */
  readonly others: () => readonly NodeId[];
  /** Rejects if this node could not stream from there. */
  readonly tryOut: (node: NodeId) => Promise<unknown>;
}

export class ReachLook {
  private readonly failed = new Map<NodeId, Refusal & { readonly times: number }>();
  private told = "";

  constructor(
    private readonly options: ReachOptions,
    private readonly ending: AbortSignal,
  ) {}

  /** Looks from now on, until the sidecar ends. */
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
      // Its Postgres may have ended meanwhile.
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
        text: `this node could not follow ${node} if that led: its Postgres does not let it in (${why})`,
        next: byServer
          ? `check the PostgreSQL log of ${node} for this error`
          : `open the port of Postgres on ${node} for this host, in its firewall and its hba file`,
      })),
    );
    const unreached = lasting.map(([node]) => node).sort();
    if (unreached.join() !== this.told) this.options.report({ kind: "reach_seen", unreached });
    this.told = unreached.join();
  }
}

interface Refusal {
  readonly why: string;
  /** The server was reached, and its hba file is not the cause. */
  readonly byServer: boolean;
}

function whyNot(error: unknown): Refusal | null {
  if (!(error instanceof DatabaseError)) return { why: explain(error), byServer: false };
  return PASSES.has(error.code ?? "") ? null : { why: explain(error), byServer: error.code !== REJECTED_BY_HBA };
}

/** Logs in as a follower does, and out again. */
export async function logInAt(node: NodeId, sources: Sources, as: { self: NodeId; user: string }): Promise<void> {
  const { replicationPassword } = sources.credentials();
  const { client } = await reach(sources.place(node), (target) =>
    replicationClient({
      ...target,
      user: as.user,
      password: replicationPassword,
      // No follower has this name, so no commit counts the connection.
      applicationName: `${as.self}-looks`,
      connectTimeoutMs: CONNECT_MS,
    }),
  );
  await client.end();
}
