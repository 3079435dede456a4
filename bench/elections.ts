import { readFile } from "node:fs/promises";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { logFile } from "../src/local_cluster/sidecars.js";

/** A sidecar log event about an election or its cause. */
export interface ElectionEvent {
  readonly atMs: number;
  readonly node: string;
  readonly mark: string;
  readonly text: string;
}

const EVENT_NAMES = new Set([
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
export async function electionEventsSince(
  { plan, paths }: LocalCluster,
  fromMs: number,
): Promise<readonly ElectionEvent[]> {
  const logs = await Promise.all(
    plan.nodes.map(async ({ id }) => {
      const text = await readFile(logFile(paths, id), "utf8");
      return text.split("\n").flatMap((line) => parseLine(id, line) ?? []);
    }),
  );
  return logs
    .flat()
    .filter(({ atMs, mark }) => atMs >= fromMs && EVENT_NAMES.has(mark))
    .sort((a, b) => a.atMs - b.atMs);
}

function parseLine(node: string, line: string): ElectionEvent | null {
  // PostgreSQL and Node.js write plain text lines.
  if (!line.startsWith("{") || !line.endsWith("}")) return null;
  const { time, mark, msg } = JSON.parse(line) as { readonly [name: string]: unknown };
  return { atMs: Date.parse(String(time)), node, mark: String(mark), text: String(msg) };
}
