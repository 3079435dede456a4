import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, hangUp } from "../../src/local_cluster/client.js";
import { Ledger, type Outcome } from "../../src/local_cluster/ledger.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { judge, readAllNodes, type Verdict } from "../../src/local_cluster/verify.js";
import { wallMs } from "../../src/local_cluster/waiting.js";
import { Writer } from "../../src/local_cluster/writer.js";
import type { ContainerCluster } from "./cluster.js";

const CLIENTS = 3;
/** The clients pause between writes, to leave CPU time to the containers. */
const PAUSE_MS = 5;
const WRITES_MS = 60_000;

/** Clients that write through the published ports, from the first scenario to the last. */
export class ContainerLoad {
  readonly #folder = mkdtempSync(join(tmpdir(), "quorate-test-containers-"));
  readonly #ledger = new Ledger(join(this.#folder, "ledger.jsonl"));
  readonly #writer: Writer;

  private constructor(
    private readonly cluster: ContainerCluster,
    private readonly password: string,
  ) {
    const places = cluster.nodes.map(({ pgPort }) => ({ host: HOST, port: pgPort, password }));
    this.#writer = new Writer({ places, ledger: this.#ledger, clients: CLIENTS, pauseMs: PAUSE_MS });
  }

  static async start(cluster: ContainerCluster, leader: string, password: string): Promise<ContainerLoad> {
    const port = cluster.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
    const client = await connect({ host: HOST, port, password }, WRITES_MS);
    await client.query("create table public.demo_ledger (n bigint primary key)");
    hangUp(client);
    const load = new ContainerLoad(cluster, password);
    load.#writer.start();
    await load.goesOn();
    return load;
  }

  /** Waits until a write that started after this call is acknowledged, on any connection. */
  async goesOn(): Promise<void> {
    const since = wallMs();
    const acked = this.#ledger.get("acked").length;
    while (this.#ledger.get("acked").length <= acked + CLIENTS) {
      if (wallMs() > since + WRITES_MS) throw new Error(`no write was acknowledged for ${WRITES_MS / 1000} s`);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  /** Compares the rows of every node with the outcomes so far, while the clients keep writing. */
  async verdict(leader: string): Promise<Verdict & { readonly acked: number }> {
    const said = (outcome: Outcome) => [...this.#ledger.get(outcome)];
    const until = { acked: said("acked"), refused: said("refused"), unknown: said("unknown") };
    const login = { password: this.password };
    const rows = await readAllNodes(this.cluster.nodes, leader, AbortSignal.timeout(WRITES_MS), login);
    return { ...judge({ get: (outcome) => until[outcome] }, rows), acked: until.acked.length };
  }

  async stop(): Promise<void> {
    await this.#writer.abort();
    await this.#ledger.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
