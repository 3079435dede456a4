import { dataNodes, HOST } from "../../../src/local_cluster/plan.js";
import { wallMs } from "../../../src/local_cluster/waiting.js";
import { Writer } from "../../../src/local_cluster/writer.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";

/** Below the rows of all other clients. */
const FIRST_ROW = -1_000_000_000;
/** At the end of a test, the session may still wait for a frozen node. */
const LAST_COMMIT_MS = 10_000;

/**
 * The connection that every real application has: it is opened before the fault, commits a row per second, and has no
 * timeout. It reconnects only after an error. Its commits must not keep a failed primary from being replaced.
 */
export class OldSession extends Writer {
  constructor(cluster: TestCluster, table = "public.demo_ledger") {
    const targets = dataNodes(cluster.plan.nodes).map(({ pgPort }) => ({
      host: HOST,
      port: pgPort,
      queryTimeoutMs: 0,
    }));
    super({ targets, table, clients: 1, firstRow: FIRST_ROW, pauseMs: 1_000, retryMs: 250 });
  }

  /** Returns after the first commit. */
  async open(): Promise<void> {
    const committed = this.firstAckSince(wallMs(), AbortSignal.timeout(HEAL_MS));
    this.start();
    await committed;
  }

  async close(): Promise<void> {
    const timer = setTimeout(() => void this.abort(), LAST_COMMIT_MS);
    await this.stop();
    clearTimeout(timer);
  }
}
