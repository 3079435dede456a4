import type { Rng } from "../../../simulation/world/prng.js";
import type { Names, Part } from "../part.js";

/** Valid in PostgreSQL as quoted identifiers. */
const UNUSUAL_NAMES = [
  "Käse & Brot",
  "shop 2",
  "ТЕСТ",
  "select",
  "o'brien",
  'say "hi"',
  "MixedCase",
  "a.b",
  "100%",
  "%s %d",
  "back\\slash",
  "日本語",
  "$user",
  "-c",
  "a,b",
  "{x}",
  "#1",
  "tab\there",
  "user@host",
  "a=b",
  "a/b?c=d",
  " leading",
  "x".repeat(63),
  "ß".repeat(31),
  "🐘",
  "public",
  "template",
  "all",
  "replication",
  "sameuser",
];
/**
 * Valid directory names without double quotes or dollar signs, because pg_ctl passes paths to a shell in double quotes.
 */
const DIRECTORIES = [
  "Program Files (x86)",
  "Größe",
  "o'brien",
  "a,b",
  "100%",
  "a=b",
  "-d",
  "日本語",
  "#1",
  "a;b&c",
  "*",
];
const CLUSTERS = ["Shop.EU-1", "shop_2", "2nd", "a".repeat(63), "postgres", "shop-", "all", "SHOP"];
const NODES: readonly Names["nodes"][] = [
  ["DB1.example.org", "DB2.example.org", "DB3.example.org"],
  ["pg_node_1", "pg_node_2", "pg_node_3"],
  ["all", "none", "any"],
  ["Leader", "Follower", "Quorum"],
  ["first", "FIRST-2", "f"],
  ["a".repeat(40), "b".repeat(40), "c".repeat(40)],
  ["n10", "n1", "n100"],
  ["patroni1", "patroni2", "patroni3"],
  ["local", "localhost", "on"],
];
const KINDS = ["database", "role", "schema", "table", "cluster", "nodes", "directory"] as const;

export function drawNames(rng: Rng, count: number): readonly Part[] {
  const kinds = new Set(Array.from({ length: count }, () => rng.pick(KINDS)));
  return [...kinds].map((kind) => {
    const names = namesOf(rng, kind);
    return { description: `the ${kind} is called ${JSON.stringify(names[kind])}`, names };
  });
}

function namesOf(rng: Rng, kind: (typeof KINDS)[number]): Partial<Names> {
  if (kind === "cluster") return { cluster: rng.pick(CLUSTERS) };
  if (kind === "nodes") return { nodes: rng.pick(NODES) };
  if (kind === "directory") return { directory: rng.pick(DIRECTORIES) };
  return { [kind]: rng.pick(UNUSUAL_NAMES) };
}
