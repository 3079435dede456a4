/** Unreachable pods and the Services. A pod is a listener on a loopback address of its own. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { NodeConfig } from "../../../../../src/config/cluster_config.js";
import type { Problem, ReportProblems } from "../../../../../src/core/messages/postgres_facts.js";
import { KubernetesAdapter } from "../../../../../src/features/kubernetes/service/adapter.js";
import { withdrawLostMembers } from "../../../../../src/features/kubernetes/service/lost_members.js";
import type { AdapterContext, NodeState } from "../../../../../src/features/kubernetes/service/node_state.js";
import { PoolerService } from "../../../../../src/features/kubernetes/service/pooler_service.js";
import { installRelease, OBJECTS, roleLabelOf } from "../../../../deployment/kubernetes/release.js";
import { MockApi } from "../mock_api.js";

const PODS = ["pg-0", "pg-1", "pg-2"];
const COMPONENT = "app.kubernetes.io/component";
const PRIMARY: NodeState = {
  role: "primary",
  term: 2n,
  systemIdentifier: "7001",
  isBootstrapped: true,
  isNew: false,
  areAllEmpty: false,
};
const REPLICA: NodeState = { ...PRIMARY, role: "replica" };
const addressOf = (pod: number) => `127.0.0.${pod + 1}`;

/** Three pods that accept connections on the same port. */
async function startPods() {
  const servers = new Map<number, Server>();
  let port = 0;
  const start = async (pod: number) => {
    const server = createServer((socket) => socket.destroy()).listen(port, addressOf(pod));
    servers.set(pod, server);
    await once(server, "listening");
    port = (server.address() as AddressInfo).port;
  };
  const stop = (...pods: number[]) => {
    for (const pod of pods) servers.get(pod)?.close();
  };
  onTestFinished(() => stop(0, 1, 2));
  for (const pod of [0, 1, 2]) await start(pod);
  return { port, start, stop };
}

async function release() {
  const [mock, pods] = [await MockApi.start(), await startPods()];
  installRelease(mock, PODS);
  const nodes = PODS.map((id) => ({ id, witness: false, postgres: { port: pods.port } }) as NodeConfig);
  const events: string[] = [];
  const warnings: Problem[] = [];
  const log = (fields: unknown) => void events.push((fields as { mark: string }).mark);
  const contextOf = async (index: number): Promise<AdapterContext> => ({
    api: await mock.client(),
    objects: OBJECTS,
    config: { nodes, founded: false, timings: { detect_ms: 300 } },
    node: nodes[index]!,
    logger: { info: log, warn: log, error: log },
  });
  const adapterOf = async (index: number) => {
    const report: ReportProblems = (source, problems) => {
      if (source === "kubernetes_poolers") warnings.splice(0, Infinity, ...problems);
    };
    const options = { lookup: null, restart: () => Promise.resolve(), report };
    const adapter = new KubernetesAdapter({ ...(await contextOf(index)), ...options });
    onTestFinished(() => adapter.stop(false));
    return adapter;
  };
  const writes = () => mock.requests.filter(({ verb }) => verb !== "get").map(({ resource }) => resource);
  return { mock, pods, events, warnings, contextOf, adapterOf, writes };
}

describe("the poolers' Service", () => {
  async function withPoolers() {
    const parts = await release();
    const { mock, pods } = parts;
    const setReady = (name: string, ready: readonly number[], uid = "uid") => {
      const addresses = ready.map((n) => ({ ip: addressOf(n), targetRef: { name: `p${n}`, uid: `${uid}-${n}` } }));
      mock.put("endpoints", name, { subsets: [{ addresses, ports: [{ name: "postgres", port: pods.port }] }] });
    };
    mock.put("configmaps", "pg", { metadata: { annotations: { "quorate/pooler-service": "pg-pooler" } } });
    mock.put("services", "pg-pooler", { spec: { ipFamilies: ["IPv4"], selector: { [COMPONENT]: "pooler" } } });
    mock.put("services", "pg-pooler-pods", { spec: { selector: { [COMPONENT]: "pooler" } } });
    setReady("pg-pooler-pods", [0, 1, 2]);
    setReady("pg-pooler", [0, 1, 2]);
    const routes = () => ({
      selects: mock.get("services", "pg-pooler")?.spec?.selector?.[COMPONENT] === "pooler",
      listed: mock.get("endpointslices", "pg-pooler")?.endpoints?.map(({ targetRef }) => targetRef?.name) ?? [],
    });
    const sidecar = async (state: NodeState) => {
      const node = { state, changes: 0 };
      const service = new PoolerService(
        await parts.contextOf(0),
        () => node.state,
        () => node.changes++,
      );
      onTestFinished(() => service.close());
      const pass = () => service.reconcile();
      /** Waits until so many probe results have been set or changed, and runs a pass. */
      const passAfter = async (changes: number) => {
        await expect.poll(() => node.changes).toBeGreaterThanOrEqual(changes);
        await pass();
      };
      await pass();
      return { node, pass, passAfter };
    };
    return { ...parts, setReady, routes, sidecar };
  }

  async function withLostPooler() {
    const parts = await withPoolers();
    parts.pods.stop(2);
    const leader = await parts.sidecar(PRIMARY);
    await leader.passAfter(3);
    expect(parts.routes()).toEqual({ selects: false, listed: ["p0", "p1"] });
    return { ...parts, leader };
  }
  const NORMAL = { selects: true, listed: [] };

  test("omits a pooler while it is unreachable", async () => {
    const { pods, routes, adapterOf, events } = await withPoolers();
    (await adapterOf(0)).update(PRIMARY);
    pods.stop(1);
    await expect.poll(routes).toEqual({ selects: false, listed: ["p0", "p2"] });
    await pods.start(1);
    await expect.poll(routes).toEqual(NORMAL);
    expect(events).toEqual(expect.arrayContaining(["pod_withdrawn", "selector_restored"]));
  });

  test("is not written while all poolers are reachable, or none is", async () => {
    const { pods, sidecar, writes, events } = await withPoolers();
    const { pass, passAfter } = await sidecar(PRIMARY);
    await passAfter(3);
    pods.stop(0, 1, 2);
    await passAfter(6);
    await pass();
    expect([writes(), events]).toEqual([[], ["poolers_unreachable"]]);
  });

  test("gets its slice before it loses the selector, and the slice goes with the chart's list of pods", async () => {
    const { mock, writes, leader } = await withLostPooler();
    await leader.pass();
    expect(writes()).toEqual(["endpointslices", "services"]);
    expect(mock.get("endpointslices", "pg-pooler")?.metadata).toMatchObject({
      labels: { "kubernetes.io/service-name": "pg-pooler" },
      ownerReferences: [{ uid: mock.get("services", "pg-pooler-pods")?.metadata.uid }],
    });
  });

  test("keeps its selector if the slice is refused", async () => {
    const { mock, pods, sidecar, routes } = await withPoolers();
    pods.stop(2);
    mock.fail(403, ({ verb }) => verb === "apply");
    await expect((await sidecar(PRIMARY)).passAfter(3)).rejects.toMatchObject({ status: 403 });
    expect(routes()).toEqual(NORMAL);
  });

  test("keeps its slice until Kubernetes has followed the restored selector", async () => {
    const { setReady, routes, leader } = await withLostPooler();
    setReady("pg-pooler", []);
    setReady("pg-pooler-pods", [0, 1]);
    await leader.pass();
    await leader.pass();
    expect(routes()).toEqual({ selects: true, listed: ["p0", "p1"] });
    setReady("pg-pooler", [0, 1]);
    await leader.pass();
    expect(routes()).toEqual(NORMAL);
  });

  test("follows a drain and a new pod while a pooler is omitted", async () => {
    const { setReady, routes, leader } = await withLostPooler();
    setReady("pg-pooler-pods", [1, 2]);
    await leader.pass();
    expect(routes().listed).toEqual(["p1"]);
    setReady("pg-pooler-pods", [0, 1, 2]);
    await leader.pass();
    await leader.passAfter(4);
    expect(routes().listed).toEqual(["p0", "p1"]);
  });

  test("admits a new pod that has the address of the lost one", async () => {
    const { pods, setReady, routes, leader } = await withLostPooler();
    setReady("pg-pooler-pods", [0, 1, 2], "new");
    await leader.pass();
    await pods.start(2);
    await leader.passAfter(6);
    expect(routes().selects).toBe(true);
  });

  test("gets its selector back when the leader loses the remaining poolers too", async () => {
    const { pods, routes, leader } = await withLostPooler();
    pods.stop(0, 1);
    await leader.passAfter(5);
    expect(routes().selects).toBe(true);
  });

  test("gets its selector back when the list of pods is deleted, which is reported", async () => {
    const { mock, routes, leader } = await withLostPooler();
    mock.delete("endpoints", "pg-pooler-pods");
    await expect(leader.pass()).rejects.toMatchObject({ status: 404 });
    expect(routes().selects).toBe(true);
  });

  test("is left alone by a follower, whose first pass as the leader uses its earlier probes", async () => {
    const { pods, sidecar, routes, writes } = await withPoolers();
    pods.stop(0);
    const { node, pass, passAfter } = await sidecar(REPLICA);
    await passAfter(3);
    expect(writes()).toEqual([]);
    node.state = PRIMARY;
    await pass();
    expect(routes()).toEqual({ selects: false, listed: ["p1", "p2"] });
  });

  /** Returns a function that runs a follower's pass so many seconds after its last one. */
  async function followerOf({ sidecar }: Awaited<ReturnType<typeof withLostPooler>>, state = REPLICA) {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { pass } = await sidecar(state);
    return (seconds: number) => {
      vi.advanceTimersByTime(seconds * 1000);
      return pass();
    };
  }

  test("gets its selector back from a follower if the leader no longer removes deleted pods", async () => {
    const parts = await withLostPooler();
    const passAfter = await followerOf(parts);
    await passAfter(60);
    parts.setReady("pg-pooler-pods", [0, 1, 2], "new");
    for (const seconds of [60, 1]) await passAfter(seconds);
    expect(parts.routes()).toEqual({ selects: false, listed: ["p0", "p1"] });
    await passAfter(3);
    expect(parts.routes()).toEqual(NORMAL);
  });

  test("loses a deleted pod through a follower if the leader has only restored the selector", async () => {
    const parts = await withLostPooler();
    const passAfter = await followerOf(parts);
    parts.setReady("pg-pooler-pods", [1]);
    await parts.leader.pass();
    for (const seconds of [0, 4]) await passAfter(seconds);
    expect(parts.routes()).toEqual({ selects: true, listed: ["p1"] });
  });

  test("is left alone by a follower while the leader keeps up with deleted pods", async () => {
    const parts = await withLostPooler();
    const passAfter = await followerOf(parts);
    parts.setReady("pg-pooler-pods", [1, 2]);
    await passAfter(0);
    await parts.leader.pass();
    parts.setReady("pg-pooler-pods", [0, 2]);
    await passAfter(4);
    expect(parts.routes()).toEqual({ selects: false, listed: ["p1"] });
  });

  test("causes a warning that names the unreachable poolers, while this node leads", async () => {
    const { pods, adapterOf, warnings } = await withPoolers();
    const adapter = await adapterOf(0);
    const reported = () => warnings.map(({ code, text }) => [code, text.match(/\bp\d/g)]);
    adapter.update(PRIMARY);
    pods.stop(1);
    await expect.poll(reported).toEqual([["kubernetes_pooler_unreachable", ["p1"]]]);
    pods.stop(0, 2);
    await expect.poll(reported).toEqual([["kubernetes_poolers_unreachable", ["p0", "p1", "p2"]]]);
    for (const pod of [0, 1, 2]) await pods.start(pod);
    await expect.poll(reported).toEqual([]);
    pods.stop(1);
    await expect.poll(reported).toHaveLength(1);
    adapter.update(REPLICA);
    await expect.poll(reported).toEqual([]);
  });

  test("keeps omitting a pooler that a restarted leader has yet to probe", async () => {
    const { sidecar, writes } = await withLostPooler();
    const before = writes();
    await (await sidecar(PRIMARY)).passAfter(3);
    expect(writes()).toEqual(before);
  });

  test("is left alone if it has two address families", async () => {
    const { mock, pods, sidecar, writes } = await withPoolers();
    mock.patch("services", "pg-pooler", { spec: { ipFamilies: ["IPv4", "IPv6"] } });
    pods.stop(2);
    await (await sidecar(PRIMARY)).passAfter(3);
    expect(writes()).toEqual([]);
  });

  const OTHER_RELEASE = { "app.kubernetes.io/instance": "green" };

  test.for([OTHER_RELEASE, { [COMPONENT]: "none" }])("is left alone if its selector has %o", async (selector) => {
    const { mock, pods, sidecar, writes } = await withPoolers();
    mock.patch("services", "pg-pooler", { spec: { selector } });
    pods.stop(2);
    await (await sidecar(PRIMARY)).passAfter(3);
    expect(writes()).toEqual([]);
  });

  test("loses this release's poolers when it is pointed at another release", async () => {
    const { mock, routes, leader } = await withLostPooler();
    mock.patch("services", "pg-pooler", { spec: { selector: OTHER_RELEASE } });
    await leader.pass();
    await leader.pass();
    expect(routes()).toEqual(NORMAL);
  });

  test("does not keep the sidecar as a field manager", async () => {
    const { mock, leader } = await withLostPooler();
    mock.patch("services", "pg-pooler", { metadata: { managedFields: [{ manager: "helm" }, { manager: "quorate" }] } });
    await leader.pass();
    expect(mock.get("services", "pg-pooler")?.metadata.managedFields).toEqual([{ manager: "helm" }]);
  });

  test("is no longer requested after a rollback to a chart without the permissions", async () => {
    const { mock, sidecar } = await withPoolers();
    const { pass } = await sidecar(PRIMARY);
    mock.put("configmaps", "pg");
    mock.fail(403, ({ resource }) => resource !== "configmaps");
    await expect(pass()).rejects.toMatchObject({ status: 403 });
    await expect(pass()).resolves.toBeGreaterThan(0);
  });
});

describe("the role label of another member", () => {
  async function withMembers(roles = ["primary", "replica", "replica"]) {
    const parts = await release();
    for (const [index, pod] of PODS.entries()) {
      const status = { podIP: addressOf(index), conditions: [{ type: "Ready", status: "True" }] };
      parts.mock.patch("pods", pod, { metadata: { labels: { "quorate/role": roles[index] } }, status });
    }
    const context = await parts.contextOf(0);
    const pass = (state: NodeState) => withdrawLostMembers(context, () => state);
    return { ...parts, pass, labels: () => PODS.slice(1).map((pod) => roleLabelOf(parts.mock, pod)) };
  }

  test("is withdrawn by the primary, and restored by the member's sidecar", async () => {
    const { pods, adapterOf, labels } = await withMembers();
    pods.stop(1);
    (await adapterOf(0)).update({ ...PRIMARY, unreachable: ["pg-1"] });
    await expect.poll(labels).toEqual(["unreachable", "replica"]);
    await pods.start(1);
    (await adapterOf(1)).update(REPLICA);
    await expect.poll(labels).toEqual(["replica", "replica"]);
  });

  test("is withdrawn from a former primary", async () => {
    const { pods, pass, labels } = await withMembers(["primary", "primary", "none"]);
    pods.stop(1);
    await pass({ ...PRIMARY, unreachable: ["pg-1"] });
    expect(labels()).toEqual(["unreachable", "none"]);
  });

  test.each([
    { why: "its PostgreSQL serves without a sidecar", stopped: [], state: { ...PRIMARY, unreachable: ["pg-1"] } },
    { why: "all standbys are lost", stopped: [1, 2], state: { ...PRIMARY, unreachable: ["pg-1", "pg-2"] } },
    { why: "this node is a follower", stopped: [1], state: { ...REPLICA, unreachable: ["pg-1"] } },
  ])("stays if $why", async ({ stopped, state }) => {
    const { pods, pass, writes } = await withMembers();
    pods.stop(...stopped);
    await pass(state);
    expect(writes()).toEqual([]);
  });

  test("stays if no other standby is in the Service", async () => {
    const { mock, pods, pass, writes } = await withMembers();
    pods.stop(1);
    mock.patch("pods", "pg-2", { status: { conditions: [{ type: "Ready", status: "False" }] } });
    await pass({ ...PRIMARY, unreachable: ["pg-1"] });
    mock.fail(403, ({ name }) => name === "pg-2");
    await pass({ ...PRIMARY, unreachable: ["pg-1"] });
    expect(writes()).toEqual([]);
  });

  test("stays on a pod that has replaced the lost one meanwhile", async () => {
    const { mock, pods, pass, labels, writes } = await withMembers();
    pods.stop(1);
    mock.freeze(({ verb }) => verb === "patch");
    const passing = pass({ ...PRIMARY, unreachable: ["pg-1"] });
    await expect.poll(writes).toEqual(["pods"]);
    mock.put("pods", "pg-1", { metadata: { labels: { "quorate/role": "replica" } } });
    mock.recover();
    await expect(passing).rejects.toMatchObject({ status: 409 });
    expect(labels()).toEqual(["replica", "replica"]);
  });
});
