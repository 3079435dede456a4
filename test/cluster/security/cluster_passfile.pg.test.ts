import { chmod, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { passfilePath } from "../../../src/postgres/server/passfile.js";
import { serverPaths } from "../../../src/postgres/server/start_options.js";
import { HEAL_MS } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

test("the replication password reaches no log, and an unusable password file is repaired", async (context) => {
  vi.stubEnv("QUORATE_REPLICATION_PASSWORD", String.raw`a:b\c 'd' #sesame`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = await dedicatedCluster(context);
  const stateDirOf = (id: string) => join(cluster.node(id).dataDir, "state");
  cluster.startAll();
  await cluster.crashLeader((await cluster.untilHealthy()).leader);
  const { leader, term } = await cluster.untilHealthy();

  const [follower = ""] = cluster.others(leader);
  const passfile = passfilePath({ stateDir: stateDirOf(follower) });
  const receiver = () =>
    cluster.queryValue(follower, "select max(pid) from pg_stat_wal_receiver where sender_port is not null");
  for (const damage of [() => rm(passfile), () => chmod(passfile, 0o660)]) {
    const before = await receiver();
    await damage();
    await cluster.queryValue(
      leader,
      `select pg_terminate_backend(pid) from pg_stat_replication where application_name like '${follower}@%'`,
    );
    await waitFor("a new walreceiver", HEAL_MS, async () => ![null, before].includes(await receiver()));
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  }

  const logs = await Promise.all(cluster.ids.map((id) => readFile(serverPaths(stateDirOf(id)).logFile, "utf8")));
  expect(logs.join()).toContain(passfile);
  expect(logs.join() + JSON.stringify(cluster.logs())).not.toMatch(/sesame|SCRAM-SHA-256\$/);
});
