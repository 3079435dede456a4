/** The events that the tests check and the benchmark times. Each throws if the cluster does not respond correctly. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { Client } from "./client.js";
import type { Attempt } from "./client_program.js";
import { eventually } from "./commands.js";
import { listWorkers, type Setting } from "./nodes.js";
import { ALL_PODS, type Pod, TIMEOUT } from "./release.js";
import type { Durations, Leader, Outcome, PoolerPlacement, Testbed } from "./testbed.js";

export interface ClusterEvent {
  readonly name: string;
  /** Whether clients of the pooler must see no error. */
  readonly errorFree: boolean;
  readonly poolers?: PoolerPlacement;
  readonly requires?: readonly Setting[];
  run(testbed: Testbed): Promise<Outcome>;
}

const anyPod = () => true;

/** Selects a node whose loss leaves the writer, a quorum and a pooler. */
function leaderOnExpendableNode(testbed: Testbed, { sharedWithPooler = false } = {}): Promise<Leader> {
  return testbed.placeLeader((pod, all) => {
    const count = (component: string) =>
      all.filter((other) => other.component === component && other.node === pod.node);
    const poolers = count("pooler").length;
    return pod.node !== testbed.writer.node.name && count("database").length === 1 && poolers === +sharedWithPooler;
  });
}

export async function leaderPodDeleted(testbed: Testbed): Promise<Outcome> {
  const { pod } = await testbed.placeLeader(anyPod);
  return testbed.observe(async () => void (await testbed.release.kubectl("delete", "pod", pod.name, TIMEOUT)));
}

async function nodeDrained(testbed: Testbed): Promise<Outcome> {
  const { release, writer, faults } = testbed;
  const { node } = await leaderOnExpendableNode(testbed, { sharedWithPooler: true });
  return testbed.observe(() =>
    faults.cordoned(node, async () => {
      await release.kubectl("drain", node.name, "--pod-selector", ALL_PODS, "--delete-emptydir-data", TIMEOUT);
      await writer.untilAcknowledged(await writer.now());
      return undefined;
    }),
  );
}

/** Kubernetes replaces the highest ordinal first. If that pod leads, no updated successor exists yet. */
async function rollingUpdate(testbed: Testbed, leader: string, changesMax: number): Promise<Outcome> {
  const { release } = testbed;
  await testbed.placeLeader(({ name }) => name === leader);
  const before = await release.untilHealthy();
  return testbed.observe(async () => {
    await release.upgrade({ podAnnotations: { "quorate-test/rollout": `at ${Date.now()}` } });
    await release.untilRolledOut("statefulset/pg", "deployment/pg-pooler");
    const after = await release.untilHealthy();
    const kept = after.pods.filter(
      (pod) => pod.component === "database" && before.pods.some(({ uid }) => uid === pod.uid),
    );
    assert.deepEqual(kept, [], "a pod was not replaced");
    const changes = after.status.term! - before.status.term!;
    assert(changes >= 1 && changes <= changesMax, `the term advanced by ${changes}, expected 1 to ${changesMax}`);
    return undefined;
  });
}

/** Runs an action that must neither replace a pod nor restart a container. */
async function withoutRestarts(testbed: Testbed, action: (pods: readonly Pod[]) => Promise<void>): Promise<Outcome> {
  const identities = (pods: readonly Pod[]) => pods.map(({ name, uid, restarts }) => ({ name, uid, restarts }));
  const { pods } = await testbed.release.untilHealthy();
  const outcome = await testbed.observe(async () => void (await action(pods)));
  assert.deepEqual(identities(await testbed.release.pods()), identities(pods));
  return outcome;
}

/**
 * `untilHealthy` compares the members with `replicas`. A rollback deletes the Services of the surplus pods at once. After
 * an earlier scale-down, the new pods start with old volumes.
 */
function scaledUpAndDown(testbed: Testbed, by: "upgrade" | "rollback"): Promise<Outcome> {
  const { release } = testbed;
  return withoutRestarts(testbed, async () => {
    await release.upgrade({ replicas: 5 });
    await release.untilHealthy();
    await testbed.untilReplicated();
    // The hardest case: the leader itself has to leave.
    await testbed.placeLeader(({ name }) => name === "pg-4");
    await (by === "upgrade" ? release.upgrade({ replicas: 3 }) : release.rollBack());
  });
}

function settingChanged(testbed: Testbed, name: "work_mem" | "shared_buffers"): Promise<Outcome> {
  const { release, writer } = testbed;
  const needsRestart = name === "shared_buffers";
  return withoutRestarts(testbed, async (pods) => {
    const targets = pods.filter(({ component }) => component === "database").map((pod) => release.direct(pod));
    const servers = () => Promise.all(targets.map((target) => writer.server(target)));
    const before = await servers();
    const value = before[0]?.[name] === "40MB" ? "48MB" : "40MB";
    const { settings } = (release.values.postgres ?? {}) as { settings?: object };
    await release.upgrade({ postgres: { settings: { ...settings, [name]: value } } });
    // For the restart, the pods receive the file at different times, as they do in production.
    if (!needsRestart) await release.refreshMounts();
    const after = await eventually(`${name} = ${value} on all nodes`, async () => {
      const now = await servers();
      for (const server of now) assert.equal(server[name], value);
      return now;
    });
    for (const [index, { started }] of after.entries())
      assert.equal(started !== before[index]?.started, needsRestart, "whether PostgreSQL restarted");
  });
}

function certificatesRotated(testbed: Testbed): Promise<Outcome> {
  const { release, writer } = testbed;
  const serialOf = async ({ component }: Pod) => {
    const secret = component === "pooler" ? "pg-pooler-tls" : "pg-tls";
    const pem = await release.kubectl("get", "secret", secret, "-o", "jsonpath={.data.tls\\.crt}");
    return BigInt(`0x${new X509Certificate(Buffer.from(pem, "base64")).serialNumber}`);
  };
  const servedBy = async (pod: Pod) => BigInt(`0x${(await writer.server(release.direct(pod))).serial}`);
  return withoutRestarts(testbed, async (pods) => {
    const before = await Promise.all(pods.map(servedBy));
    const name = `renew-${Date.now()}`;
    const job = JSON.parse(
      await release.kubectl("create", "job", name, "--from=cronjob/pg-secrets", "--dry-run=client", "-o", "json"),
    );
    const [container] = job.spec.template.spec.containers;
    container.args = [...(container.args ?? []), "--renew"];
    await release.apply(job);
    await release.kubectl("wait", `job/${name}`, "--for=condition=Complete", TIMEOUT);
    await release.refreshMounts();
    for (const [index, pod] of pods.entries()) {
      const renewed = await serialOf(pod);
      assert.notEqual(renewed, before[index], `the certificate of ${pod.name} was not renewed`);
      await eventually(`${pod.name} to serve the new certificate`, async () =>
        assert.equal(await servedBy(pod), renewed),
      );
    }
  });
}

/** Waits until another primary acknowledges a row through the pooler, and returns its first on any route. */
async function untilFailedOver({ writer }: Testbed, old: Pod, sinceMs: number): Promise<Attempt> {
  return eventually("a new primary", async () => {
    const attempts = await writer.attemptsSince(sinceMs);
    const acknowledged = attempts.filter(({ server }) => server !== null && server !== old.address);
    const routes = new Set(acknowledged.map(({ route }) => route));
    assert(routes.has("pooler"), `last error: ${attempts.findLast(({ error }) => error !== null)?.error}`);
    return acknowledged[0]!;
  });
}

/** Keeps the leader's node down until all routes work again. A frozen API server returns only after the failover. */
async function nodeLost(testbed: Testbed, { pod, node }: Leader, fault: "poweredOff" | "cutOff", frozen: boolean) {
  const { faults, writer } = testbed;
  const sinceMs = await writer.now();
  const failOver = (thaw?: () => Promise<void>) =>
    faults[fault](node, async () => {
      // The node's boot may need the API server, so it must be thawed first, even after a failure.
      let thawedMs = 0;
      const first = await untilFailedOver(testbed, pod, sinceMs).finally(async () => {
        thawedMs = await writer.now().finally(thaw);
      });
      const { doneMs } = await writer.untilAcknowledged(thawedMs, ["rw"]);
      const durations: Durations = frozen ? { rw_after_thaw: doneMs - thawedMs } : {};
      return { first, durations };
    });
  return frozen ? faults.apiServerFrozen(failOver) : failOver();
}

async function poweredOff(testbed: Testbed, frozen: boolean): Promise<Outcome> {
  const leader = await leaderOnExpendableNode(testbed);
  return testbed.observe(async () => (await nodeLost(testbed, leader, "poweredOff", frozen)).durations);
}

/** A reader on the same node can still reach the old primary. Compares the clocks of two nodes. */
async function cutOff(testbed: Testbed, frozen: boolean): Promise<Outcome> {
  const { release, faults } = testbed;
  const leader = await leaderOnExpendableNode(testbed);
  const timings = { intervalMs: 50, connectTimeoutMs: 2_000, queryTimeoutMs: 2_000 };
  const route = { name: "local", statement: "select", ...release.direct(leader.pod), ...timings } as const;
  const reader = await Client.start(release, faults, "reader", leader.node, [route]);
  try {
    return await testbed.observe(async () => {
      const { first, durations } = await nodeLost(testbed, leader, "cutOff", frozen);
      const reads = await reader.attemptsSince(0);
      const last = reads.findLast(({ error }) => error === null)!;
      const marginMs = first.doneMs - last.sentMs;
      assert(marginMs > 0, `the old primary served a read ${-marginMs} ms after the new one acknowledged a row`);
      assert.notEqual(reads.at(-1), last, "the reader has stopped");
      return { ...durations, fenced_before_first_write: marginMs };
    });
  } finally {
    await reader.stop();
  }
}

/** kube-proxy sends connections to the lost pooler until Kubernetes marks its node as not ready. */
async function poweredOffWithPooler(testbed: Testbed): Promise<Outcome> {
  const { faults, writer } = testbed;
  const { node } = await leaderOnExpendableNode(testbed, { sharedWithPooler: true });
  return testbed.observe(() =>
    faults.poweredOff(node, async () => {
      const sinceMs = await writer.now();
      await writer.untilAcknowledged(sinceMs, ["pooler_short_timeouts", "rw"]);
      await eventually(`${node.name} to be not ready`, async () =>
        assert.equal((await listWorkers()).find(({ name }) => name === node.name)?.ready, false),
      );
      const noticedMs = await writer.now();
      await writer.untilAcknowledged(noticedMs, ["pooler_short_timeouts", "rw"]);
      return { node_not_ready: noticedMs - sinceMs };
    }),
  );
}

async function allPodsDeleted(testbed: Testbed): Promise<Outcome> {
  const { release } = testbed;
  const before = await release.untilHealthy();
  return testbed.observe(async () => {
    await release.kubectl("delete", "pods", "-l", ALL_PODS, "--wait=false");
    const startedMs = await eventually("new containers", async () => {
      const pods = (await release.pods("database")).filter((pod) => before.pods.every(({ uid }) => uid !== pod.uid));
      const latest = Math.max(...pods.map((pod) => pod.startedMs));
      assert(pods.length === release.values.replicas && Number.isFinite(latest), "not all have started");
      return latest;
    });
    await eventually("a healthy cluster", async () => {
      const status = await release.status();
      assert(status.healthy, JSON.stringify(status));
    });
    return { healthy_after_start: Date.now() - startedMs };
  });
}

async function volumeDeleted(testbed: Testbed): Promise<Outcome> {
  const { release } = testbed;
  const { pod } = await testbed.placeLeader(anyPod);
  const claim = `pvc/data-${pod.name}`;
  const uid = () => release.kubectl("get", claim, "-o", "jsonpath={.metadata.uid}");
  const before = await uid();
  const outcome = await testbed.observe(
    async () => void (await release.kubectl("delete", claim, `pod/${pod.name}`, TIMEOUT)),
  );
  assert.notEqual(await uid(), before);
  await testbed.untilReplicated();
  return outcome;
}

const POWER = ["ON_NODE", "POWER_OFF", "POWER_ON"] as const;
const PLANNED = { errorFree: true, poolers: "spread" } as const;
const NODE_LOST = { errorFree: false, poolers: "with_writer" } as const;

/** In this order, the poolers move only once. */
export const EVENTS: readonly ClusterEvent[] = [
  { name: "pod-deleted", ...PLANNED, run: leaderPodDeleted },
  { name: "power-off-with-pooler", errorFree: false, poolers: "spread", requires: POWER, run: poweredOffWithPooler },
  { name: "drain", ...PLANNED, run: nodeDrained },
  { name: "rolling-update", ...PLANNED, run: (testbed) => rollingUpdate(testbed, "pg-1", 1) },
  { name: "rolling-update-leader-first", ...PLANNED, run: (testbed) => rollingUpdate(testbed, "pg-2", 2) },
  { name: "scale", ...PLANNED, run: (testbed) => scaledUpAndDown(testbed, "upgrade") },
  { name: "scale-rollback", ...PLANNED, run: (testbed) => scaledUpAndDown(testbed, "rollback") },
  { name: "setting-reload", ...PLANNED, run: (testbed) => settingChanged(testbed, "work_mem") },
  { name: "setting-restart", ...PLANNED, run: (testbed) => settingChanged(testbed, "shared_buffers") },
  { name: "certificates", ...PLANNED, run: certificatesRotated },
  { name: "power-off", ...NODE_LOST, requires: POWER, run: (testbed) => poweredOff(testbed, false) },
  { name: "cut-off", ...NODE_LOST, requires: ["ON_NODE"], run: (testbed) => cutOff(testbed, false) },
  {
    name: "power-off-api-frozen",
    ...NODE_LOST,
    requires: [...POWER, "CONTROL_PLANE"],
    run: (testbed) => poweredOff(testbed, true),
  },
  {
    name: "cut-off-api-frozen",
    ...NODE_LOST,
    requires: ["ON_NODE", "CONTROL_PLANE"],
    run: (testbed) => cutOff(testbed, true),
  },
  { name: "all-pods-deleted", errorFree: false, run: allPodsDeleted },
  { name: "volume-deleted", errorFree: false, run: volumeDeleted },
];
