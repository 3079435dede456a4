import { join } from "node:path";
import type { Place } from "../../src/local_cluster/client.js";
import type { Outcome } from "../../src/local_cluster/ledger.js";
import { HOST, type NodePlan } from "../../src/local_cluster/plan.js";
import { judge, readAllNodes } from "../../src/local_cluster/verify.js";
import { wallMs } from "../../src/local_cluster/waiting.js";
import { Writer } from "../../src/local_cluster/writer.js";
import { Acknowledgements } from "./acknowledgements.js";
import { ADMINISTRATOR, troubleIn, type YearCluster } from "./cluster.js";

const CLIENTS = 4;
/** The clients pause between writes, to leave CPU time to the nodes. */
const PAUSE_MS = 8;
const READ_MS = 40_000;

/** The application: clients with their own role and password that write throughout the run and record each outcome. */
export class YearLoad {
  readonly acknowledgements: Acknowledgements;
  readonly #cluster: YearCluster;
  readonly #places: Place[] = [];
  readonly #writer: Writer;
  #stopped = false;

  constructor(cluster: YearCluster) {
    this.#cluster = cluster;
    this.acknowledgements = new Acknowledgements(join(cluster.tested.home.dir, "year-ledger.jsonl"));
    for (const node of cluster.tested.plan.nodes) this.learn(node);
    this.#writer = new Writer({
      places: this.#places,
      ledger: this.acknowledgements,
      clients: CLIENTS,
      pauseMs: PAUSE_MS,
    });
  }

  /** Adds a node to the application's host list. */
  learn({ pgPort }: NodePlan): void {
    const { application } = this.#cluster;
    this.#places.push({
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
    await this.goesOn();
  }

  /** Waits until writes that start after this call are acknowledged. */
  async goesOn(deadlineMs = READ_MS): Promise<void> {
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
  async goesOnAnew(sinceMs: number, deadlineMs: number): Promise<void> {
    try {
      await this.#writer.firstAckSince(sinceMs, AbortSignal.timeout(deadlineMs));
    } catch (error) {
      const said = troubleIn((await this.#cluster.status()).text);
      throw new Error(`no write was acknowledged for ${deadlineMs / 1000} s; quorate status: ${said}`, {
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
  async faults(leader: string): Promise<readonly string[]> {
    const outcomes: readonly Outcome[] = ["acked", "refused", "unknown"];
    const told = new Map(outcomes.map((outcome) => [outcome, [...this.acknowledgements.get(outcome)]]));
    const { nodes } = this.#cluster.tested.plan;
    const read = await readAllNodes(nodes, leader, AbortSignal.timeout(READ_MS), ADMINISTRATOR);
    const { lost, duplicated, phantom } = judge({ get: (outcome) => told.get(outcome) ?? [] }, read);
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
