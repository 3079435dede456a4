import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import type { ClusterPlan, NodePlan } from "../../../../../src/local_cluster/plan.js";

/** A: asynchronous standby region. B: two eligible regions. C: a witness at a third site. */
export type Topology = "A" | "B" | "C";

export const EXAMPLE_FILES: Readonly<Record<Topology, string>> = {
  A: "standby-region.yaml",
  B: "two-regions.yaml",
  C: "witness-site.yaml",
};

export type NodeLayout = Pick<NodePlan, "id" | "region" | "witness" | "keys">;

interface ExampleNode {
  readonly host: string;
  readonly labels: { readonly region: string };
  readonly witness?: true;
}

interface ExampleFile extends Pick<ClusterPlan, "cluster" | "policy"> {
  readonly nodes: Readonly<Record<string, ExampleNode>>;
  readonly tls: unknown;
}

/** Reads a file of deploy/examples/regions. Only the addresses and the certificate paths are replaced. */
export async function readExample(topology: Topology) {
  const file = new URL(`../../../../../deploy/examples/regions/${EXAMPLE_FILES[topology]}`, import.meta.url);
  const { cluster, nodes, policy, tls: _paths, ...sections } = parse(await readFile(file, "utf8")) as ExampleFile;
  const layout = Object.entries(nodes).map(([id, { host: _address, ...keys }]): NodeLayout => {
    const node = { id, region: keys.labels.region, keys };
    return keys.witness ? { ...node, witness: true } : node;
  });
  return { layout, plan: { cluster, policy, sections, tls: true } };
}

/** Gives the planned nodes the names and properties of a layout with as many nodes. */
export function withLayout(planned: readonly NodePlan[], layout: readonly NodeLayout[]): readonly NodePlan[] {
  return planned.map((node, index) => {
    const named = { ...node, ...layout[index] };
    return { ...named, dataDir: join(dirname(node.dataDir), named.id) };
  });
}
