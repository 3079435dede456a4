/** Version 0.5.0 normalized every password: docs/development/sessions.md#password-normalization */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Client } from "pg";
import { expect, test } from "vitest";
import { parseDocument } from "yaml";
import { openSession, WRONG_PASSWORD } from "../../../src/features/feed/sessions.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { forceRemove } from "../features/regions/harness/last_copy.js";
import { TestCluster } from "../harness/cluster.js";
import { paste, untilAdvised } from "../harness/hints.js";
import { buildReleased, needsReleasedCommits } from "../harness/released.js";
import { dedicatedCluster } from "../harness/scenarios.js";

/** SASLprep rejects the first. The second has text in both directions only after normalization. */
const PASSWORDS = { superuser: "a²₹", replication: "\u05d0™\u05d1" };

async function configurePasswords({ home }: TestCluster): Promise<void> {
  const file = parseDocument(await readFile(home.config, "utf8"));
  for (const [role, password] of Object.entries(PASSWORDS)) {
    const path = join(home.dir, `${role}.password`);
    await writeFile(path, password, { mode: 0o600 });
    file.setIn(["postgres", role, "password_file"], path);
  }
  file.setIn(["postgres", "hba"], [`host template1 all ${HOST}/32 scram-sha-256`, `host all all ${HOST}/32 trust`]);
  await writeFile(home.config, file.toString());
}

const uriOf = (cluster: TestCluster, id: string, password: string) =>
  `postgresql://postgres:${encodeURIComponent(password)}@${HOST}:${cluster.node(id).pgPort}/template1?`;

/** As `quorate migrate` and `quorate feed` do, with a stored password and with one in the URI. */
async function logInAsCommand(cluster: TestCluster, id: string, password = PASSWORDS.superuser): Promise<void> {
  for (const logins of [async () => [{ user: null, password }], null])
    await (await openSession({ uri: uriOf(cluster, id, password), logins }, "test", "sql")).end();
}

async function logInWithNodePostgres(cluster: TestCluster, id: string): Promise<void> {
  const client = new Client(uriOf(cluster, id, PASSWORDS.superuser));
  await client.connect().finally(() => client.end());
}

test("non-ASCII passwords keep working after an upgrade from 0.5.0", await needsReleasedCommits(), async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "5s" }));
  await configurePasswords(cluster);
  for (const id of cluster.ids) cluster.entryPoints.set(id, await buildReleased("8909ff55"));
  cluster.startAll();
  const first = await cluster.leader();
  await logInWithNodePostgres(cluster, first);
  await logInAsCommand(cluster, first);

  for (const id of [...cluster.others(first), first]) {
    await cluster.restartSidecarWith(id, null);
    await cluster.untilHealthy();
  }
  // The standbys must log in again.
  expect(await paste(cluster, "quorate switchover")).toMatchObject({ code: 0 });
  const leader = await cluster.leader();
  await logInWithNodePostgres(cluster, leader);
  await logInAsCommand(cluster, leader);
  await expect(logInAsCommand(cluster, leader, "b²₹")).rejects.toMatchObject({ code: WRONG_PASSWORD });

  // Like a restore, this resets a superuser password that differs from the stored one.
  await cluster.killNodes(cluster.ids);
  // The replay check does not model the state file that `--keep` writes.
  cluster.start(leader, ["--record", cluster.recording("opened")]);
  await untilAdvised(cluster, "quorate force-remove");
  expect(await forceRemove(cluster, `--keep ${leader} --yes`)).toMatchObject({ ok: true });
  await logInWithNodePostgres(cluster, leader);

  const print = `quorate password --node ${leader}`;
  expect((await paste(cluster, print)).stderr).toContain("quorate password --restore");
  expect(await paste(cluster, `${print} --restore`)).toMatchObject({ code: 0 });
  expect(await paste(cluster, print)).toMatchObject({ code: 0, stderr: "" });
  await logInAsCommand(cluster, leader);
});
