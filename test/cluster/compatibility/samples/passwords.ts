import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { HOST } from "../../../../src/local_cluster/plan.js";
import type { TestCluster } from "../../harness/cluster.js";

/** The only database that asks the harness for a password. */
export const PROTECTED_DATABASE = "template1";

/** Adds these password files to the configuration, by role, and protects one database. */
export async function configurePasswords({ home }: TestCluster, passwords: Record<string, string>): Promise<void> {
  const file = parseDocument(await readFile(home.config, "utf8"));
  for (const [role, password] of Object.entries(passwords)) {
    const path = join(home.dir, `${role}.password`);
    await writeFile(path, password, { mode: 0o600 });
    file.setIn(["postgres", role, "password_file"], path);
  }
  const hba = [`host ${PROTECTED_DATABASE} all ${HOST}/32 scram-sha-256`, `host all all ${HOST}/32 trust`];
  file.setIn(["postgres", "hba"], hba);
  await writeFile(home.config, file.toString());
}
