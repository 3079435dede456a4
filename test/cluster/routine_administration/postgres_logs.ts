import { copyFile, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { TestCluster } from "../harness/cluster.js";

/** Copies the PostgreSQL logs next to the sidecar logs, which `QUORATE_TEST_LOGS` preserves. */
export async function keepPostgresLogs({ home, plan }: TestCluster): Promise<void> {
  if (!process.env.QUORATE_TEST_LOGS) return;
  for (const { id, dataDir } of plan.nodes) {
    const dir = join(dataDir, "state", "postgres");
    const files = (await readdir(dir).catch(() => [])).filter((name) => name.includes(".log"));
    for (const name of files) await copyFile(join(dir, name), join(home.logs, `${id}-${name}`));
  }
}
