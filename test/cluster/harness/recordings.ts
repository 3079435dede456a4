import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { replayFiles } from "../../simulation/replay/replay.js";
import { CACHE } from "./binaries.js";
import type { TestCluster } from "./cluster.js";

/**
 * Replays the recordings of all sidecars through the core and checks the invariants across them. On failure the
 * recordings are saved, because their directory is about to be removed.
 */
export async function expectReplayed(cluster: TestCluster): Promise<void> {
  const files = cluster.ids.map((id) => cluster.recording(id)).filter(existsSync);
  const { problems, steps } = await replayFiles(files);
  const isLoss = (problem: string) => cluster.losesCommits && problem.startsWith("I1:");
  const unexpected = problems.filter((problem) => !isLoss(problem) && !(cluster.forks && problem.startsWith("I3:")));
  const failures = [...unexpected, ...(await passwordsIn(cluster, files))];
  if (steps === 0) failures.push("the recordings contain no steps");
  if (failures.length === 0) return;
  await mkdir(CACHE, { recursive: true });
  const savedDir = await mkdtemp(join(CACHE, "records-"));
  for (const file of files) await cp(file, join(savedDir, basename(file)));
  throw new Error(`replay check failed (recordings saved in ${savedDir}):\n${failures.join("\n")}`);
}

/**
 * Reports a failure if a recording contains a password. Passwords are transferred separately from protocol messages.
 */
async function passwordsIn(cluster: TestCluster, files: readonly string[]): Promise<readonly string[]> {
  const passwords = new Set<string>();
  for (const id of cluster.ids) {
    const text = await readFile(join(cluster.node(id).dataDir, "state", "credentials.json"), "utf8").catch(() => "{}");
    for (const value of Object.values(JSON.parse(text) as Record<string, unknown>)) passwords.add(String(value));
  }
  const texts = await Promise.all(files.map((file) => readFile(file, "utf8")));
  return [...passwords].some((password) => texts.some((text) => text.includes(password)))
    ? ["a recording contains a password"]
    : [];
}
