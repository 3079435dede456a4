import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, disconnect } from "../../src/local_cluster/client.js";
import { Ledger, type Outcome } from "../../src/local_cluster/ledger.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { readAllNodes, type VerificationResult, verifyRows } from "../../src/local_cluster/verify.js";
import { wallMs } from "../../src/local_cluster/waiting.js";
import { Writer } from "../../src/local_cluster/writer.js";
import type { ContainerCluster } from "./cluster.js";

const CLIENTS = 3;
/** The clients pause between writes, to leave CPU time to the containers. */
const PAUSE_MS = 5;
const WRITES_MS = 60_000;

/** Clients that write through the published ports, from the first scenario to the last. */
export class ContainerLoad {
  readonly #dir = mkdtempSync(join(tmpdir(), "quorate-test-containers-"));
  readonly #ledger = new Ledger(join(this.#dir, "ledger.jsonl"));
  readonly #writer: Writer;

  private constructor(
    private readonly cluster: ContainerCluster,
    private readonly password: string,
  ) {
    const addresses = cluster.nodes.map(({ pgPort }) => ({ host: HOST, port: pgPort, password }));
    this.#writer = new Writer({ targets: addresses, ledger: this.#ledger, clients: CLIENTS, pauseMs: PAUSE_MS });
  }

  static async start(cluster: ContainerCluster, leader: string, password: string): Promise<ContainerLoad> {
    const port = cluster.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
    const client = await connect({ host: HOST, port, password }, WRITES_MS);
    await client.query("create table public.demo_ledger (n bigint primary key)");
    disconnect(client);
    const load = new ContainerLoad(cluster, password);
    load.#writer.start();
    await load.waitForWrites();
    return load;
  }

  /** Waits until a write that started after this call is acknowledged, on any connection. */
  async waitForWrites(): Promise<void> {
    const since = wallMs();
    const acked = this.#ledger.get("acked").length;
    while (this.#ledger.get("acked").length <= acked + CLIENTS) {
      if (wallMs() > since + WRITES_MS) throw new Error(`no write was acknowledged for ${WRITES_MS / 1000} s`);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  /** Compares the rows of every node with the outcomes so far, while the clients keep writing. */
  async verify(leader: string): Promise<VerificationResult & { readonly acked: number }> {
    const outcomesOf = (outcome: Outcome) => [...this.#ledger.get(outcome)];
    const snapshot = { acked: outcomesOf("acked"), refused: outcomesOf("refused"), unknown: outcomesOf("unknown") };
    const login = { password: this.password };
    const rows = await readAllNodes(this.cluster.nodes, leader, AbortSignal.timeout(WRITES_MS), login);
    return { ...verifyRows({ get: (outcome) => snapshot[outcome] }, rows), acked: snapshot.acked.length };
  }

  async stop(): Promise<void> {
    await this.#writer.abort();
    await this.#ledger.close();
    rmSync(this.#dir, { recursive: true, force: true });
  }
}
