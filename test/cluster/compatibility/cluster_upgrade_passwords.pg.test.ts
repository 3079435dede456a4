/** Version 0.5.0 normalized every password: design/sessions.md#password-normalization */
import { Client } from "pg";
import { expect, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { openSession, WRONG_PASSWORD } from "../../../src/postgres/session/logical_session.js";
import { forceRemove } from "../features/quorum_loss/harness/last_copy.js";
import type { TestCluster } from "../harness/cluster.js";
import { paste, untilAdvised } from "../harness/hints.js";
import { PROTECTED_DATABASE } from "./samples/passwords.js";
import { NEEDS_RESETWAL, restoreSample, startAndResume } from "./samples/restore.js";
import { readSample } from "./samples/sample_file.js";

const SAMPLE = await readSample("0.5.0");
const PASSWORDS = SAMPLE.passwords ?? expect.unreachable();

const uriOf = (cluster: TestCluster, id: string, password: string) =>
  `postgresql://postgres:${encodeURIComponent(password)}@${HOST}:${cluster.node(id).pgPort}/${PROTECTED_DATABASE}?`;

/** As `quorate migrate` and `quorate feed` do, with a stored password and with one in the URI. */
async function logInAsCommand(cluster: TestCluster, id: string, password = PASSWORDS.superuser): Promise<void> {
  for (const logins of [async () => [{ user: null, password }], null])
    await (await openSession({ uri: uriOf(cluster, id, password), logins }, "test", "sql")).end();
}

async function logInWithNodePostgres(cluster: TestCluster, id: string): Promise<void> {
  const client = new Client(uriOf(cluster, id, PASSWORDS.superuser));
  await client.connect().finally(() => client.end());
}

test("non-ASCII passwords keep working after an upgrade from 0.5.0", NEEDS_RESETWAL, async (context) => {
  const cluster = await restoreSample(context, SAMPLE);
  await startAndResume(cluster);
  await cluster.untilHealthy();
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
