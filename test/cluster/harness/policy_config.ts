import { readFile, writeFile } from "node:fs/promises";
import { parseDocument } from "yaml";
import type { TestCluster } from "./cluster.js";

/** Writes a policy and additional node keys to the configuration file. Call this before starting a sidecar. */
export async function writePolicy(
  cluster: TestCluster,
  policy: unknown,
  nodes: Readonly<Record<string, Readonly<Record<string, unknown>>>>,
): Promise<void> {
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  document.set("policy", policy);
  for (const [id, keys] of Object.entries(nodes))
    for (const [key, value] of Object.entries(keys)) document.setIn(["nodes", id, key], value);
  await writeFile(cluster.home.config, document.toString());
}

/** `zonesOf("abbcc")` puts n1 in zone a, n2 and n3 in zone b, and n4 and n5 in zone c. */
export function zonesOf(zones: string): Record<string, { labels: { zone: string } }> {
  return Object.fromEntries([...zones].map((zone, i) => [`n${i + 1}`, { labels: { zone } }]));
}

/** Strips the term suffixes and the punctuation from a value of `synchronous_standby_names`. */
export function plainStandbyNames(names: string | undefined): string {
  return (names ?? "").replace(/@\d+/g, "").replace(/[(),"]/g, "");
}
