import { longestPause } from "../../../bench/statistics.js";
import type { ConnectTarget } from "../../../src/local_cluster/client.js";
import { HOST, type NodePlan } from "../../../src/local_cluster/plan.js";
import { readAllNodes, verifyRows } from "../../../src/local_cluster/verify.js";
import { wallMs } from "../../../src/local_cluster/waiting.js";
import { Writer } from "../../../src/local_cluster/writer.js";
import { ADMINISTRATOR, singleLine, type YearCluster } from "./cluster.js";

const CLIENTS = 4;
/** The clients pause between writes, to leave CPU time to the nodes. */
const PAUSE_MS = 8;
const READ_MS = 40_000;

/** The application: clients with their own role and password that write throughout the run and record each outcome. */
export class YearLoad {
  readonly #cluster: YearCluster;
  readonly #addresses: ConnectTarget[] = [];
  readonly #writer: Writer;

  constructor(cluster: YearCluster) {
    this.#cluster = cluster;
    for (const node of cluster.tested.plan.nodes) this.addHost(node);
    this.#writer = new Writer({
      targets: this.#addresses,
      clients: CLIENTS,
      pauseMs: PAUSE_MS,
    });
  }

  /** Adds a node to the application's host list. */
  addHost({ pgPort }: NodePlan): void {
    const { application } = this.#cluster;
    this.#addresses.push({
      host: HOST,
      port: pgPort,
      user: application.user,
      database: application.database,
      // Read for each connection, because a scenario may change the password.
      get password() {
        return application.password;
      },
    });
  }

  async start(): Promise<void> {
    this.#writer.start();
    await this.waitForWrites();
  }

  /** Waits until writes that start after this call are acknowledged. */
  waitForWrites(): Promise<void> {
    return this.#writer.waitForWrites(READ_MS);
  }

  /** Waits until a write is acknowledged on a connection that was opened after `sinceMs`. */
  async waitForWritesOnNewConnection(sinceMs: number, deadlineMs: number): Promise<void> {
    try {
      await this.#writer.firstAckSince(sinceMs, AbortSignal.timeout(deadlineMs));
    } catch (error) {
      const statusText = singleLine((await this.#cluster.status()).text);
      throw new Error(`no write was acknowledged for ${deadlineMs / 1000} s; quorate status: ${statusText}`, {
        cause: error,
      });
    }
  }

  /** Runs `work`, and measures the longest write downtime meanwhile. */
  async outageDuring<T>(work: () => Promise<T>): Promise<{ readonly outageMs: number; readonly result: T }> {
    const fromMs = wallMs();
    const result = await work();
    const nowMs = wallMs();
    // A gap that is still in progress counts too.
    const times = [...this.#writer.ledger.ackTimesMs, nowMs];
    return { outageMs: Math.round(longestPause(times, fromMs, nowMs)), result };
  }

  /** Compares the recorded outcomes with the rows of every node. @returns the discrepancies. */
  async discrepancies(leader: string): Promise<readonly string[]> {
    const recorded = this.#writer.ledger.snapshot();
    const { nodes } = this.#cluster.tested.plan;
    const read = await readAllNodes(nodes, leader, AbortSignal.timeout(READ_MS), ADMINISTRATOR);
    const { lost, duplicated, phantom } = verifyRows(recorded, read);
    const counted = [
      [lost, "acknowledged rows are lost"],
      [duplicated, "rows are duplicated"],
      [phantom, "refused rows are present"],
    ] as const;
    return counted.flatMap(([number, what]) => (number === 0 ? [] : [`${number} ${what}`]));
  }

  stop(): Promise<void> {
    return this.#writer.abort();
  }
}
