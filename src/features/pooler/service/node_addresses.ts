/** Recognizes the address of a node in a database line, whichever name the line uses for its host. */
import { networkInterfaces } from "node:os";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { hostResolver } from "../../../platform/host_resolver.js";
import type { HostPort } from "../decide/node_view.js";

export interface NodeAddress extends HostPort {
  readonly node: string;
}

/** @param from the standalone source of a migration. */
export function nodesOfClusters(
  clusters: readonly ClusterConfig[],
  from: HostPort | undefined,
): readonly NodeAddress[] {
  const nodes = clusters.flatMap(({ cluster, nodes }) =>
    nodes
      .filter(({ witness }) => !witness)
      .map(({ id, host, postgres }) => ({ node: `node ${id} of cluster ${cluster}`, host, port: postgres.port })),
  );
  return from === undefined ? nodes : [...nodes, { ...from, node: "the source of the migration" }];
}

const CACHE_MS = 60_000;
/** Stands for the Unix sockets and all addresses of this host. */
const THIS_HOST = "";

export class NodeAddresses {
  private readonly cache = new Map<string, { readonly atMs: number; readonly addresses: Promise<readonly string[]> }>();

  /** @returns the node that one of the line's hosts is, if any. */
  async find({ host, port }: HostPort, nodes: readonly NodeAddress[]): Promise<NodeAddress | undefined> {
    const candidates = nodes.filter((node) => node.port === port);
    if (candidates.length === 0) return undefined;
    const addresses = (await Promise.all(host.split(",").map((each) => this.resolve(each.trim())))).flat();
    for (const node of candidates)
      if ((await this.resolve(node.host)).some((address) => addresses.includes(address))) return node;
    return undefined;
  }

  private resolve(host: string): Promise<readonly string[]> {
    const known = this.cache.get(host);
    if (known !== undefined && performance.now() - known.atMs < CACHE_MS) return known.addresses;
    const addresses = addressesOf(host);
    this.cache.set(host, { atMs: performance.now(), addresses });
    return addresses;
  }
}

/** A name that does not resolve is compared as text. */
async function addressesOf(host: string): Promise<readonly string[]> {
  if (/^([/@]|$)/.test(host)) return [THIS_HOST];
  const resolved = await hostResolver.resolve(host).catch((): readonly string[] => []);
  const local = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return [
    host.toLowerCase(),
    ...resolved,
    ...(local.some(({ address }) => resolved.includes(address)) ? [THIS_HOST] : []),
  ];
}
