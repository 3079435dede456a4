import { join } from "node:path";
import type { ConnectTarget } from "../../src/local_cluster/client.js";
import type { Outcome } from "../../src/local_cluster/ledger.js";
import { HOST, type NodePlan } from "../../src/local_cluster/plan.js";
import { readAllNodes, verifyRows } from "../../src/local_cluster/verify.js";
import { wallMs } from "../../src/local_cluster/waiting.js";
import { Writer } from "../../src/local_cluster/writer.js";
import { Acknowledgements } from "./acknowledgements.js";
import { ADMINISTRATOR, singleLine, type YearCluster } from "./cluster.js";

const CLIENTS = 4;
/** The clients pause between writes, to leave CPU time to the nodes. */
const PAUSE_MS = 8;
const READ_MS = 40_000;

/** The application: clients with their own role and password that write throughout the run and record each outcome. */
export class YearLoad {
  readonly acknowledgements: Acknowledgements;
  readonly #cluster: YearCluster;
  readonly #addresses: ConnectTarget[] = [];
  readonly #writer: Writer;
  #stopped = false;

  constructor(cluster: YearCluster) {
    this.#cluster = cluster;
    this.acknowledgements = new Acknowledgements(join(cluster.tested.home.dir, "year-ledger.jsonl"));
    for (const node of cluster.tested.plan.nodes) this.addHost(node);
    this.#writer = new Writer({
      targets: this.#addresses,
      ledger: this.acknowledgements,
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
  async waitForWrites(deadlineMs = READ_MS): Promise<void> {
    const { acknowledgements } = this;
    const before = acknowledgements.get("acked").length;
    const deadline = performance.now() + deadlineMs;
    // Each client may have one write that started earlier.
    while (acknowledgements.get("acked").length <= before + CLIENTS) {
      if (performance.now() > deadline)
        throw new Error(`timed out after ${deadlineMs / 1000} s waiting for writes to be acknowledged`);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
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
    this.acknowledgements.beginMeasuring();
    const result = await work();
    return { outageMs: this.acknowledgements.longestGapMs(wallMs()), result };
  }

  /** Compares the recorded outcomes with the rows of every node. @returns the discrepancies. */
  async discrepancies(leader: string): Promise<readonly string[]> {
    const outcomes: readonly Outcome[] = ["acked", "refused", "unknown"];
    const recorded = new Map(outcomes.map((outcome) => [outcome, [...this.acknowledgements.get(outcome)]]));
    const { nodes } = this.#cluster.tested.plan;
    const read = await readAllNodes(nodes, leader, AbortSignal.timeout(READ_MS), ADMINISTRATOR);
    const { lost, duplicated, phantom } = verifyRows({ get: (outcome) => recorded.get(outcome) ?? [] }, read);
    const counted = [
      [lost, "acknowledged rows are lost"],
      [duplicated, "rows are duplicated"],
      [phantom, "refused rows are present"],
    ] as const;
    return counted.flatMap(([number, what]) => (number === 0 ? [] : [`${number} ${what}`]));
  }

  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    await this.#writer.abort();
    await this.acknowledgements.close();
  }
}
