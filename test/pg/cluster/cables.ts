import { writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { configText, HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";

interface Pair {
  readonly near: Socket;
  readonly far: Socket;
}

/**
 * A TCP proxy through which one node reaches one port of another. While it is cut, no data passes and no error is
 * raised, as in a network partition.
 */
export class Cable {
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  #cut = false;

  private constructor(
    readonly ends: readonly [string, string],
    readonly to: number,
  ) {
    // Allow half-open connections: neither end may notice a close while the link is cut.
    this.#server = createServer({ allowHalfOpen: true }, (near) => this.#join(near, to));
  }

  static async lay(ends: readonly [string, string], to: number): Promise<Cable> {
    const cable = new Cable(ends, to);
    await new Promise<void>((resolve) => cable.#server.listen(0, HOST, resolve));
    return cable;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  set cut(cut: boolean) {
    this.#cut = cut;
    for (const pair of this.#pairs) this.#flow(pair);
  }

  async close(): Promise<void> {
    for (const { near, far } of this.#pairs) for (const socket of [near, far]) socket.destroy();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  #join(near: Socket, to: number): void {
    const far = connect({ host: HOST, port: to, allowHalfOpen: true });
    const pair: Pair = { near, far };
    this.#pairs.add(pair);
    for (const [from, other] of [
      [near, far],
      [far, near],
    ] as const) {
      from.setNoDelay(true);
      from.on("data", (bytes) => other.write(bytes));
      from.on("end", () => other.end());
      // Without this listener, a socket error would terminate the test process. The close event follows the error.
      from.on("error", () => other.destroy());
      from.on("close", () => this.#pairs.delete(pair));
    }
    this.#flow(pair);
  }

  #flow({ near, far }: Pair): void {
    for (const socket of [near, far]) {
      if (this.#cut) socket.pause();
      else socket.resume();
    }
  }
}

/** Proxies all traffic between the nodes of a cluster. Clients and commands connect directly. */
export class Cables {
  readonly #cables: readonly Cable[];

  private constructor(cables: readonly Cable[]) {
    this.#cables = cables;
  }

  /**
   * Call this before the first start. Each node gets its own configuration, which has proxy ports for the other nodes.
   */
  static async lay(cluster: TestCluster): Promise<Cables> {
    const { plan, home } = cluster;
    const cables: Cable[] = [];
    for (const self of plan.nodes) {
      const nodes = [];
      for (const node of plan.nodes) {
        if (node.id === self.id) {
          nodes.push(node);
          continue;
        }
        const port = await Cable.lay([self.id, node.id], node.port);
        const pgPort = await Cable.lay([self.id, node.id], node.pgPort);
        cables.push(port, pgPort);
        nodes.push({ ...node, port: port.port, pgPort: pgPort.port });
      }
      const file = join(home.dir, `as-${self.id}-sees-it.yaml`);
      await writeFile(file, configText({ ...plan, nodes }));
      cluster.configs.set(self.id, file);
    }
    return new Cables(cables);
  }

  /** Partitions this node from all others, in both directions. */
  isolate(id: string): void {
    for (const cable of this.#cables) if (cable.ends.includes(id)) cable.cut = true;
  }

  /** Blocks connections from `from` to the PostgreSQL port of the given node, as a firewall would. */
  closePostgres(from: string, { id, pgPort }: { readonly id: string; readonly pgPort: number }): void {
    for (const cable of this.#cables)
      if (cable.ends[0] === from && cable.ends[1] === id && cable.to === pgPort) cable.cut = true;
  }

  mend(): void {
    for (const cable of this.#cables) cable.cut = false;
  }

  async close(): Promise<void> {
    await Promise.all(this.#cables.map((cable) => cable.close()));
  }
}
