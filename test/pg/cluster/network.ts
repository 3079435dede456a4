import { writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { configText, HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";

interface SocketPair {
  readonly inbound: Socket;
  readonly outbound: Socket;
}

/**
 * A TCP proxy through which one node reaches one port of another. While it is cut, no data passes and no error is
 * raised, as in a network partition.
 */
export class NetworkLink {
  readonly #server: Server;
  readonly #pairs = new Set<SocketPair>();
  #cut = false;

  private constructor(
    readonly ends: readonly [string, string],
    readonly to: number,
  ) {
    // Allow half-open connections: neither end may notice a close while the link is cut.
    this.#server = createServer({ allowHalfOpen: true }, (inbound) => this.#accept(inbound, to));
  }

  static async create(ends: readonly [string, string], to: number): Promise<NetworkLink> {
    const link = new NetworkLink(ends, to);
    await new Promise<void>((resolve) => link.#server.listen(0, HOST, resolve));
    return link;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  set cut(cut: boolean) {
    this.#cut = cut;
    for (const pair of this.#pairs) this.#updateFlow(pair);
  }

  async close(): Promise<void> {
    for (const { inbound, outbound } of this.#pairs) for (const socket of [inbound, outbound]) socket.destroy();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  #accept(inbound: Socket, to: number): void {
    const outbound = connect({ host: HOST, port: to, allowHalfOpen: true });
    const pair: SocketPair = { inbound, outbound };
    this.#pairs.add(pair);
    for (const [from, other] of [
      [inbound, outbound],
      [outbound, inbound],
    ] as const) {
      from.setNoDelay(true);
      from.on("data", (bytes) => other.write(bytes));
      from.on("end", () => other.end());
      // Without this listener, a socket error would terminate the test process. The close event follows the error.
      from.on("error", () => other.destroy());
      from.on("close", () => this.#pairs.delete(pair));
    }
    this.#updateFlow(pair);
  }

  #updateFlow({ inbound, outbound }: SocketPair): void {
    for (const socket of [inbound, outbound]) {
      if (this.#cut) socket.pause();
      else socket.resume();
    }
  }
}

/** Proxies all traffic between the nodes of a cluster. Clients and commands connect directly. */
export class TestNetwork {
  readonly #links: readonly NetworkLink[];

  private constructor(links: readonly NetworkLink[]) {
    this.#links = links;
  }

  /**
   * Call this before the first start. Each node gets its own configuration, which has proxy ports for the other nodes.
   */
  static async create(cluster: TestCluster): Promise<TestNetwork> {
    const { plan, home } = cluster;
    const links: NetworkLink[] = [];
    for (const self of plan.nodes) {
      const nodes = [];
      for (const node of plan.nodes) {
        if (node.id === self.id) {
          nodes.push(node);
          continue;
        }
        const port = await NetworkLink.create([self.id, node.id], node.port);
        const pgPort = await NetworkLink.create([self.id, node.id], node.pgPort);
        links.push(port, pgPort);
        nodes.push({ ...node, port: port.port, pgPort: pgPort.port });
      }
      const file = join(home.dir, `as-${self.id}-sees-it.yaml`);
      await writeFile(file, configText({ ...plan, nodes }));
      cluster.configs.set(self.id, file);
    }
    return new TestNetwork(links);
  }

  /** Partitions this node from all others, in both directions. */
  isolate(id: string): void {
    for (const link of this.#links) if (link.ends.includes(id)) link.cut = true;
  }

  /** Cuts the links between two groups of nodes, in both directions. */
  partition(one: readonly string[], other: readonly string[]): void {
    for (const link of this.#links)
      if (link.ends.some((id) => one.includes(id)) && link.ends.some((id) => other.includes(id))) link.cut = true;
  }

  /** Blocks connections from `from` to the PostgreSQL port of the given node, as a firewall would. */
  blockPostgresPort(from: string, { id, pgPort }: { readonly id: string; readonly pgPort: number }): void {
    for (const link of this.#links)
      if (link.ends[0] === from && link.ends[1] === id && link.to === pgPort) link.cut = true;
  }

  heal(): void {
    for (const link of this.#links) link.cut = false;
  }

  async close(): Promise<void> {
    await Promise.all(this.#links.map((link) => link.close()));
  }
}
