import { readFile } from "node:fs/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { logFile } from "../src/local_cluster/sidecars.js";

/** A sidecar log event about an election or its cause. */
export interface Told {
  readonly atMs: number;
  readonly node: string;
  readonly mark: string;
  readonly text: string;
}

const MARKS = new Set([
  "established",
  "suspected",
  "suspected_first_hand",
  "stepped_down",
  "lease_lost",
  "postgres_exited",
  "recruiting",
  "taken_over",
]);

/** Returns the election events of all sidecars since the wall-clock time `fromMs`, in order. */
export async function toldSince({ plan, home }: LocalCluster, fromMs: number): Promise<readonly Told[]> {
  const logs = await Promise.all(
    plan.nodes.map(async ({ id }) => {
      const text = await readFile(logFile(home, id), "utf8");
      return text.split("\n").flatMap((line) => read(id, line) ?? []);
    }),
  );
  return logs
    .flat()
    .filter(({ atMs, mark }) => atMs >= fromMs && MARKS.has(mark))
    .sort((a, b) => a.atMs - b.atMs);
}

function read(node: string, line: string): Told | null {
  // PostgreSQL and Node.js write plain text lines.
  if (!line.startsWith("{") || !line.endsWith("}")) return null;
  const { time, mark, msg } = JSON.parse(line) as { readonly [name: string]: unknown };
  return { atMs: Date.parse(String(time)), node, mark: String(mark), text: String(msg) };
}
