/** Short disturbances with the default timings. `npm run bench:transients` adds dropped packets and both proxies. */
import { expect, onTestFinished, test } from "vitest";
import { coreTimings, DETECT_DEFAULT_MS } from "../../../src/config/derive.js";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { deadlineAfter } from "../../../src/platform/polling.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { buildLastRelease, needsLastRelease } from "../harness/released.js";
import { dedicatedCluster, loadOn, sharedCluster } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { waitFor } from "../harness/waiting.js";
import { openTransactions, untilSuspended } from "./suspension.js";

const NEEDS_RELEASED = await needsLastRelease();
const shared = sharedCluster(DEFAULT_TIMINGS);
const GATE = { tags: ["gate"] };

function freezeOthers(cluster: TestCluster, id: string): () => void {
  const thaws = cluster.others(id).map((other) => cluster.freezeNode(other));
  const thaw = () => {
    for (const each of thaws.splice(0)) each();
  };
  onTestFinished(thaw);
  return thaw;
}

const get = (cluster: TestCluster, id: string, path: string, haproxy?: string) =>
  fetch(`http://${HOST}:${cluster.node(id).httpPort}${path}`, {
    headers: haproxy === undefined ? {} : { "X-Haproxy-Server-State": `UP; name=pg/${id}; weight=${haproxy}; qcur=0` },
  });

async function run(cluster: TestCluster, ...args: readonly string[]) {
  const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config, "-o", "json"]);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

test("paused standbys suspend the primary, and the log, the metrics and the history show it", GATE, async () => {
  const cluster = shared();
  const { leader, expectKept } = await openTransactions(cluster);
  // A report of a successor does not affect a leader with a lease.
  expect((await get(cluster, leader, "/primary", "1/2")).status).toBe(200);
  const thaw = freezeOthers(cluster, leader);
  await untilSuspended(cluster, leader);
  expect((await get(cluster, leader, "/primary")).status).toBe(503);
  expect((await get(cluster, leader, "/primary", "1/1")).status).toBe(200);
  thaw();
  await expectKept();

  const ended = cluster.logEvents(leader, "suspension_ended").at(-1)?.data;
  expect(ended).toMatchObject({ outcome: "resumed" });
  const metrics = await (await get(cluster, leader, "/metrics")).text();
  expect(metrics).toMatch(/^quorate_suspension_seconds_count\{.*outcome="resumed".*\} [1-9]/m);
  await expect
    .poll(async () => (await run(cluster, "history")).outages, { timeout: HEAL_MS })
    .toContainEqual(expect.objectContaining({ suspended_ms: expect.any(Number) }));
});

test("the watchdog suspends the primary while both other processes stall, and resumes it", GATE, async () => {
  const cluster = shared();
  const { leader, expectKept } = await openTransactions(cluster);
  const thaw = cluster.freezeSidecarAndFailsafe(leader);
  await untilSuspended(cluster, leader);
  await cluster.untilStatus("the heartbeat timeout", ({ nodes }) => nodes.some(({ reachable }) => !reachable));
  thaw();
  await expectKept();
});

test("in a paused cluster, the primary resumes after its followers have restarted beyond the limit", async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const [postmaster] = cluster.postgresOf(leader);
  const clones = () => cluster.logs().filter(({ mark }) => mark === "cloning").length;
  const clonesBefore = clones();
  await run(cluster, "pause");
  await cluster.killNodes(cluster.others(leader));
  await untilSuspended(cluster, leader);
  const limit = deadlineAfter(1.5 * coreTimings(DETECT_DEFAULT_MS).suspendLimitMs);
  do expect((await run(cluster, "history")).outages.at(-1)).toMatchObject({ to_unix_ms: null });
  while (!limit.hasPassed());
  for (const id of cluster.others(leader)) cluster.start(id);
  await waitFor("the primary to resume", HEAL_MS, async () => (await get(cluster, leader, "/primary")).ok);
  await run(cluster, "resume");
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(cluster.postgresOf(leader)[0]?.pid).toBe(postmaster?.pid);
  expect(clones()).toBe(clonesBefore);
});

test("a primary that is fenced while suspended answers no query that was sent meanwhile", async () => {
  const cluster = shared();
  const { leader } = await cluster.untilHealthy();
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS);
  onTestFinished(() => disconnect(client));
  const thaw = freezeOthers(cluster, leader);
  await untilSuspended(cluster, leader);
  const failed = expect(client.query("select 1")).rejects.toThrow();
  expect((await get(cluster, leader, "/primary", "1/2")).status).toBe(503);
  thaw();
  await failed;
  await cluster.untilHealthy();
  expect(cluster.logEvents(leader, "suspension_ended").at(-1)?.data.outcome).toBe("fenced");
});

test("a single node keeps running while its sidecar is stalled", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1, DEFAULT_TIMINGS));
  cluster.startAll();
  const { leader, expectKept } = await openTransactions(cluster);
  const sidecar = cluster.sidecarOf(leader);
  sendSignal(sidecar, "SIGSTOP");
  const watchdog = deadlineAfter(1.5 * coreTimings(DETECT_DEFAULT_MS).fencingWatchdogMs);
  while (!watchdog.hasPassed()) expect(await cluster.queryValue(leader, "select 1 from pg_sleep(0.2)")).toBe("1");
  sendSignal(sidecar, "SIGCONT");
  await expectKept();
});

test(
  "with a follower of the last release, the leader resumes, and either version replaces the other",
  NEEDS_RELEASED,
  async (context) => {
    const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
    const [, old = ""] = cluster.ids;
    cluster.entryPoints.set(old, await buildLastRelease());
    cluster.startAll();
    if ((await cluster.untilHealthy()).leader === old) await run(cluster, "switchover");
    const load = await loadOn(cluster);
    const { leader, expectKept } = await openTransactions(cluster);
    const thaw = freezeOthers(cluster, leader);
    await untilSuspended(cluster, leader);
    thaw();
    await expectKept();

    await cluster.killNode(leader);
    const successor = await cluster.untilLeader([leader]);
    cluster.start(leader);
    await cluster.untilHealthy();
    if (successor !== old) await run(cluster, "switchover", "--to", old);
    await cluster.killNode(old);
    await cluster.untilLeader([old]);
    cluster.start(old);
    await load.stopAndVerify();
  },
);
