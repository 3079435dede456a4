/** What load balancers and callbacks observe while a node has no sidecar. */
import { appendFile, chmod, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { probe } from "../harness/probe.js";
import { dedicatedCluster } from "../harness/scenarios.js";

const POLL = { timeout: HEAL_MS };

async function check(cluster: TestCluster, id: string, path: string) {
  return (await probe(cluster.node(id).httpPort, `OPTIONS ${path}`)).code;
}

test("health checks pass during a restart and a reload, until the watchdog fences and runs the callbacks", async (context) => {
  const cluster = await dedicatedCluster(context);
  const calls = join(cluster.home.dir, "calls");
  await writeFile(calls, "");
  await chmod(calls, 0o666);
  const command = `'echo >>${calls} "$QUORATE_NODE"'`;
  await appendFile(cluster.home.config, `callbacks: { on_role_change: ${command}, on_stop: ${command} }\n`);
  const callsOf = async (id: string) =>
    (await readFile(calls, "utf8")).split("\n").filter((line) => line.startsWith(id));
  const afterFencing = (id: string) => [`${id} on_role_change replica tested`, `${id} on_stop primary tested`];
  const lastCallsOf = async (id: string) => (await callsOf(id)).slice(-2).sort();
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const [follower = ""] = cluster.others(leader);

  for (const [id, passes, fails] of [
    [follower, "/replica?lag=16MB", "/primary"],
    [leader, "/primary", "/replica"],
  ] as const) {
    const statuses = new Set([await check(cluster, id, passes)]);
    let isDone = false;
    const checking = (async () => {
      while (!isDone) statuses.add(await check(cluster, id, passes));
    })();
    try {
      await cluster.stopSidecar(id);
      const results = await Promise.all([passes, fails, "/liveness"].map((path) => check(cluster, id, path)));
      expect(results).toEqual([200, 503, 503]);
      cluster.start(id);
      await expect.poll(() => check(cluster, id, "/liveness"), POLL).toBe(200);
      await cluster.untilHealthy();
      if (id === leader) {
        await appendFile(cluster.home.config, "founded: true\n");
        expect(await quorate(["reload", "--all", "-c", cluster.home.config])).toMatchObject({ code: 0 });
      }
    } finally {
      isDone = true;
      await checking;
    }
    expect(statuses).not.toContain(503);
  }
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(await callsOf(leader)).not.toContain(`${leader} on_stop primary tested`);

  await cluster.stopSidecar(leader);
  const next = await cluster.untilLeader([leader]);
  expect(await check(cluster, leader, "/primary")).not.toBe(200);
  await expect.poll(() => lastCallsOf(leader), POLL).toEqual(afterFencing(leader));
  await expect.poll(() => callsOf(next), POLL).toContain(`${next} on_role_change primary tested`);
  await cluster.killSidecarAndFailsafe(next);
  await expect.poll(() => lastCallsOf(next), POLL).toEqual(afterFencing(next));
});

// Follows sidecar/node/callbacks/callback.ts: reload
test("a failed callback degrades the cluster until a reload repeats it", async (context) => {
  const cluster = await dedicatedCluster(context);
  const broken = join(cluster.home.dir, "broken-");
  await appendFile(
    cluster.home.config,
    `callbacks: { on_role_change: 'test ! -e ${broken}$QUORATE_NODE; exit $?; :' }\n`,
  );
  cluster.startAll();
  const [follower = ""] = cluster.others((await cluster.untilHealthy()).leader);
  // No systemd unit runs these sidecars.
  const reload = () => quorate(["reload", follower, "--in-place", "-c", cluster.home.config]);
  const status = () => quorate(["status", "--json", "-c", cluster.home.config]);
  await writeFile(`${broken}${follower}`, "");
  expect(await reload()).toMatchObject({ code: 0 });
  await expect.poll(status, POLL).toMatchObject({ code: 1, stdout: expect.stringContaining('"callback_failed"') });
  await rm(`${broken}${follower}`);
  expect(await reload()).toMatchObject({ code: 0 });
  await expect.poll(status, POLL).toMatchObject({ code: 0, stdout: expect.not.stringContaining('"callback_failed"') });
});
