import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { NodeConfig } from "../../../../../src/config/cluster_config.js";
import type { Problem } from "../../../../../src/core/messages/postgres_facts.js";
import { isOnlyWarning } from "../../../../../src/core/messages/status_codes.js";
import { type AdapterOptions, KubernetesAdapter } from "../../../../../src/features/kubernetes/service/adapter.js";
import { lookUpRecord, recordBootstrap } from "../../../../../src/features/kubernetes/service/bootstrap_record.js";
import { EndpointSlice } from "../../../../../src/features/kubernetes/service/endpoint_slice.js";
import type { NodeState } from "../../../../../src/features/kubernetes/service/node_state.js";
import { checkPlacement } from "../../../../../src/features/kubernetes/service/placement.js";
import {
  endpointsOf,
  installRelease,
  OBJECTS,
  recordOf,
  roleLabelOf,
} from "../../../../deployment/kubernetes/release.js";
import { MockApi, type MockRequest } from "../mock_api.js";

const PODS = ["pg-0", "pg-1", "pg-witness-0"];
const NODES = PODS.map((id) => ({ id, witness: id.includes("witness"), postgres: { port: 5432 } }) as NodeConfig);
const REPLICA: NodeState = {
  role: "replica",
  term: 2n,
  systemIdentifier: "7001",
  isBootstrapped: true,
  isNew: false,
  areAllEmpty: false,
};
const EMPTY: NodeState = { ...REPLICA, role: "none", systemIdentifier: null, isBootstrapped: false, isNew: true };
const primary = (term: bigint): NodeState => ({ ...REPLICA, role: "primary", term });
const isWrite = ({ verb }: MockRequest) => verb !== "get";
const isSliceWrite = (request: MockRequest) => isWrite(request) && request.resource === "endpointslices";

async function release(): Promise<MockApi> {
  const mock = await MockApi.start();
  installRelease(mock, PODS);
  return mock;
}

async function podOn(mock: MockApi, name: string, more: Partial<AdapterOptions> = {}) {
  const events: string[] = [];
  const log = (fields: unknown) => void events.push((fields as { mark: string }).mark);
  const reported = new Map<string, readonly Problem[]>();
  const restart = vi.fn(() => Promise.resolve());
  const options: AdapterOptions = {
    api: await mock.client(),
    objects: OBJECTS,
    config: { nodes: NODES, founded: false, timings: { detect_ms: 1_500 } },
    node: NODES.find(({ id }) => id === name)!,
    logger: { info: log, warn: log, error: log },
    lookup: null,
    timeouts: { lastingMs: 600_000, recordMs: 600_000, withdrawMs: 600_000 },
    restart,
    report: (source, problems) => reported.set(source, problems),
    ...more,
  };
  const adapter = new KubernetesAdapter(options);
  onTestFinished(() => adapter.stop(false));
  const problems = () => [...reported.values()].flat();
  /** Runs a single pass for the EndpointSlice. */
  const pass = (state: NodeState) =>
    new EndpointSlice(
      options,
      () => state,
      () => Promise.resolve(),
    ).reconcile();
  return { options, adapter, events, restart, problems, pass, codes: () => problems().map(({ code }) => code) };
}

describe("the EndpointSlice", () => {
  test("is created by the primary after the bootstrap record, and is owned by the Service", async () => {
    const mock = await release();
    (await podOn(mock, "pg-1")).adapter.update(primary(2n));
    await expect.poll(() => endpointsOf(mock)).toEqual(["pg-1"]);
    expect(mock.get("endpointslices", "pg-rw")).toMatchObject({
      metadata: {
        labels: {
          "app.kubernetes.io/instance": "pg",
          "kubernetes.io/service-name": "pg-rw",
          "endpointslice.kubernetes.io/managed-by": "quorate",
        },
        annotations: { "quorate/term": "2", "quorate/system-identifier": "7001" },
        ownerReferences: [{ kind: "Service", name: "pg-rw", uid: mock.get("services", "pg-rw")?.metadata.uid }],
      },
      addressType: "IPv4",
      endpoints: [{ addresses: ["192.0.2.11"], conditions: { ready: true }, nodeName: "worker-1" }],
      ports: [{ name: "postgres", port: 5432 }],
    });
    const written = mock.requests.filter((request) => isWrite(request) && request.resource !== "pods");
    expect(written.map(({ resource }) => resource)).toEqual(["configmaps", "endpointslices"]);
  });

  test("is published even if the bootstrap record hangs", async () => {
    const mock = await release();
    mock.freeze(({ resource }) => resource === "configmaps");
    (await podOn(mock, "pg-0", { timeouts: { recordMs: 10 } })).adapter.update(primary(2n));
    await expect.poll(() => endpointsOf(mock)).toEqual(["pg-0"]);
  });

  test("has the address family of the Service", async () => {
    const mock = await release();
    mock.patch("services", "pg-rw", { spec: { ipFamilies: ["IPv6"] } });
    await (await podOn(mock, "pg-0")).pass(primary(2n));
    const slice = { addressType: "IPv6", endpoints: [{ addresses: ["2001:db8::10"] }] };
    expect(mock.get("endpointslices", "pg-rw")).toMatchObject(slice);
  });

  test("is repaired after a change or deletion, and otherwise not written", async () => {
    const mock = await release();
    const { pass } = await podOn(mock, "pg-0");
    await pass(primary(2n));
    const { metadata, ...published } = mock.get("endpointslices", "pg-rw")!;
    await pass(primary(2n));
    expect(mock.requests.filter(isWrite)).toHaveLength(1);
    const changes = [
      { endpoints: [...published.endpoints!, { addresses: ["192.0.2.99"] }] },
      { ports: [{ name: "other", port: 5432 }] },
      { metadata: { labels: null, annotations: { "quorate/term": "x" } } },
      { metadata: { ownerReferences: null } },
      null,
    ];
    for (const change of changes) {
      if (change === null) mock.delete("endpointslices", "pg-rw");
      else mock.patch("endpointslices", "pg-rw", change);
      expect(await pass(primary(2n))).not.toBeNull();
      const { annotations, ownerReferences } = metadata;
      const labels = { "kubernetes.io/service-name": "pg-rw" };
      const repaired = { ...published, metadata: { annotations, ownerReferences, labels } };
      expect(mock.get("endpointslices", "pg-rw")).toMatchObject(repaired);
    }
  });

  test.for(["create", "update", "withdrawal"])("ignores a delayed %s of a former leader", async (write) => {
    const mock = await release();
    const [former, next] = await Promise.all([podOn(mock, "pg-0"), podOn(mock, "pg-1")]);
    if (write !== "create") await former.pass(primary(1n));
    const written = mock.requests.filter(isWrite).length;
    mock.freeze((request) => isSliceWrite(request) && !JSON.stringify(request.body).includes("pg-1"));
    const delayed = former.pass(write === "withdrawal" ? REPLICA : primary(2n));
    await expect.poll(() => mock.requests.filter(isWrite)).toHaveLength(written + 1);
    await next.pass(primary(3n));
    mock.recover();
    await expect(delayed).rejects.toMatchObject({ status: 409 });
    expect(endpointsOf(mock)).toEqual(["pg-1"]);
  });

  test("keeps a later term, unless it is that of another cluster", async () => {
    const mock = await release();
    const [former, next] = await Promise.all([podOn(mock, "pg-0"), podOn(mock, "pg-1")]);
    await next.pass(primary(10n));
    await expect(former.pass(primary(9n))).rejects.toMatchObject({ code: "service_stale" });
    expect(endpointsOf(mock)).toEqual(["pg-1"]);
    await former.pass({ ...primary(1n), systemIdentifier: "7002" });
    expect(endpointsOf(mock)).toEqual(["pg-0"]);
  });

  test("loses an endpoint only to its own pod, and not to an earlier instance of it", async () => {
    const mock = await release();
    const [leader, other] = await Promise.all([podOn(mock, "pg-0"), podOn(mock, "pg-1")]);
    await leader.pass(primary(2n));
    await other.pass(REPLICA);
    await leader.pass({ ...REPLICA, term: 1n });
    await leader.pass({ ...REPLICA, role: null });
    expect(endpointsOf(mock)).toEqual(["pg-0"]);
    await leader.pass(REPLICA);
    expect(endpointsOf(mock)).toEqual([]);
  });

  test.for(["freeze", "stop"] as const)("follows a failover during an outage: %s", async (outage) => {
    const mock = await release();
    const [former, next] = await Promise.all([podOn(mock, "pg-0"), podOn(mock, "pg-1")]);
    former.adapter.update(primary(2n));
    next.adapter.update(REPLICA);
    await expect.poll(() => endpointsOf(mock)).toEqual(["pg-0"]);
    await mock[outage]();
    former.adapter.update({ ...REPLICA, term: 3n });
    next.adapter.update(primary(3n));
    await expect(next.options.api.get("pods", "pg-1", { timeoutMs: 100 })).rejects.toMatchObject({ status: null });
    await (outage === "stop" ? mock.listen() : mock.recover());
    const published = () => [endpointsOf(mock), roleLabelOf(mock, "pg-0"), roleLabelOf(mock, "pg-1")];
    await expect.poll(published).toEqual([["pg-1"], "replica", "primary"]);
  });

  test("is published within the same pass if the first read is lost", async () => {
    const mock = await release();
    mock.freeze((request) => request === mock.requests[0]);
    await (await podOn(mock, "pg-0")).pass(primary(2n));
    expect(endpointsOf(mock)).toEqual(["pg-0"]);
  });
});

describe("a stopping primary", () => {
  test.for([
    [true, [], "none"],
    [false, ["pg-0"], "primary"],
  ] as const)("withdraws its endpoint and label: %s", async ([withdraws, endpoints, label]) => {
    const mock = await release();
    const { adapter } = await podOn(mock, "pg-0");
    adapter.update(primary(2n));
    const published = () => [endpointsOf(mock), roleLabelOf(mock, "pg-0")];
    await expect.poll(published).toEqual([["pg-0"], "primary"]);
    await adapter.stop(withdraws);
    expect(published()).toEqual([endpoints, label]);
  });

  test("stops while the API server is frozen, and writes nothing afterwards", async () => {
    const mock = await release();
    const { adapter, options } = await podOn(mock, "pg-0", { timeouts: { withdrawMs: 100 } });
    mock.freeze();
    adapter.update(primary(2n));
    await adapter.stop(true);
    mock.recover();
    await expect(options.api.get("pods", "pg-0")).rejects.toMatchObject({ status: null });
    expect(mock.requests.filter(isWrite)).toEqual([]);
  });
});

test("a witness writes nothing", async () => {
  const mock = await release();
  const { adapter } = await podOn(mock, "pg-witness-0");
  adapter.update({ ...REPLICA, role: "witness", isBootstrapped: false });
  await adapter.stop(true);
  expect(mock.requests).toEqual([]);
});

describe("data pods on one Kubernetes node", () => {
  const LEADER = primary(2n);

  async function sharedNode() {
    const mock = await release();
    mock.patch("pods", "pg-1", { spec: { nodeName: "worker-0" } });
    return { mock, ...(await podOn(mock, "pg-0", { timeouts: { lastingMs: 0 } })) };
  }

  test("are a warning of the primary until it steps down", async () => {
    const { adapter, codes, problems } = await sharedNode();
    adapter.update(LEADER);
    await expect.poll(codes).toEqual(["kubernetes_node_shared"]);
    expect(problems().every(isOnlyWarning)).toBe(true);
    adapter.update({ ...LEADER, role: "replica" });
    await expect.poll(codes).toEqual([]);
  });

  test("are not reported for a single data node, a pending pod or another node", async () => {
    const { mock, options } = await sharedNode();
    const nodes = NODES.filter(({ id }) => id !== "pg-1");
    expect(
      await checkPlacement({ ...options, config: { nodes, founded: false, timings: { detect_ms: 1_500 } } }),
    ).toEqual([]);
    for (const nodeName of [null, "worker-1"]) {
      mock.patch("pods", "pg-1", { spec: { nodeName } });
      expect(await checkPlacement(options)).toEqual([]);
    }
  });

  test("cause no problem while a pod is missing", async () => {
    const { mock, adapter, codes } = await sharedNode();
    mock.delete("pods", "pg-1");
    adapter.update(LEADER);
    await expect.poll(() => mock.requests.filter(({ name }) => name === "pg-1").length).toBeGreaterThan(2);
    expect(codes()).toEqual([]);
  });
});

describe("a failure", () => {
  test.for([
    [403, "kubernetes_forbidden"],
    [503, "kubernetes_unreachable"],
  ] as const)("with status %d that lasts is one problem and one log event", async ([status, code]) => {
    const mock = await release();
    const { adapter, codes, events } = await podOn(mock, "pg-0", { timeouts: { lastingMs: 0 } });
    mock.fail(status);
    adapter.update(primary(2n));
    await expect.poll(() => mock.requests.length).toBeGreaterThan(9);
    expect([codes(), events]).toEqual([[code], ["kubernetes_failed"]]);
    mock.recover();
    await expect.poll(codes).toEqual([]);
    expect(events.filter((event) => event.startsWith("kubernetes_"))).toEqual([
      "kubernetes_failed",
      "kubernetes_recovered",
    ]);
    expect(endpointsOf(mock)).toEqual(["pg-0"]);
  });

  test("that is brief is not reported", async () => {
    const mock = await release();
    const { adapter, codes, events } = await podOn(mock, "pg-0");
    mock.fail(503);
    adapter.update(REPLICA);
    await expect.poll(() => mock.requests.length).toBeGreaterThan(8);
    expect([codes(), events]).toEqual([[], []]);
  });
});

describe("the bootstrap record", () => {
  test("is restored by any data node, and replaced only by the primary", async () => {
    const mock = await release();
    const { options } = await podOn(mock, "pg-0");
    await recordBootstrap(options, () => REPLICA);
    const written = mock.get("configmaps", "pg-bootstrap");
    expect(written?.data).toEqual({ system_identifier: "7001", recorded_at: expect.stringMatching(/^\d{4}-.*Z$/) });
    await recordBootstrap(options, () => primary(2n));
    await recordBootstrap(options, () => ({ ...REPLICA, systemIdentifier: "7002" }));
    expect(mock.get("configmaps", "pg-bootstrap")).toBe(written);
    await recordBootstrap(options, () => ({ ...primary(1n), systemIdentifier: "7002" }));
    expect(recordOf(mock)).toBe("7002");
  });

  test("has the major versions that each data node needs, before, during and after an upgrade", async () => {
    const mock = await release();
    const versions = () =>
      ["pg-0", "pg-1"].map((pod) => mock.get("configmaps", "pg-bootstrap")?.data?.[`postgres.${pod}`]);
    const [leader, follower] = [await podOn(mock, "pg-0"), await podOn(mock, "pg-1")];
    leader.adapter.update({ ...primary(2n), postgresMajors: [15] });
    await expect.poll(versions).toEqual(["15", undefined]);
    follower.adapter.update({ ...REPLICA, postgresMajors: [15] });
    leader.adapter.update({ ...primary(2n), postgresMajors: [15, 18] });
    await expect.poll(versions).toEqual(["15 18", "15"]);
    leader.adapter.update({ ...primary(2n), postgresMajors: [18] });
    await expect.poll(versions).toEqual(["18", "15"]);
    expect(recordOf(mock)).toBe("7001");
  });

  test("is absent only if the API server returns a ConfigMap without it", async () => {
    const mock = await release();
    const { options, events } = await podOn(mock, "pg-0");
    expect(await lookUpRecord(options)).toBe("absent");
    await recordBootstrap(options, () => REPLICA);
    expect(await lookUpRecord(options)).toBe("recorded");
    mock.delete("configmaps", "pg-bootstrap");
    expect(await lookUpRecord(options)).toBe("unknown");
    mock.fail(403);
    expect(await lookUpRecord(options)).toBe("unknown");
    await mock.stop();
    expect(await lookUpRecord(options)).toBe("unknown");
    expect(events.filter((event) => event === "bootstrap_postponed")).toHaveLength(3);
  });

  test("must be confirmed absent before an empty node restarts to bootstrap", async () => {
    const mock = await release();
    mock.delete("configmaps", "pg-bootstrap");
    const { adapter, restart, codes } = await podOn(mock, "pg-0", { lookup: "unknown", timeouts: { lastingMs: 0 } });
    adapter.update({ ...EMPTY, areAllEmpty: true });
    await expect.poll(codes).toEqual(["kubernetes_object_missing"]);
    expect(restart).not.toHaveBeenCalled();
    mock.put("configmaps", "pg-bootstrap");
    await expect.poll(() => restart.mock.calls.length).toBeGreaterThan(0);
  });

  test("makes empty nodes report the loss of all volumes", async () => {
    const mock = await release();
    mock.patch("configmaps", "pg-bootstrap", { data: { system_identifier: "7001" } });
    const { adapter, restart, problems, events } = await podOn(mock, "pg-0", { lookup: "recorded" });
    adapter.update(EMPTY);
    expect(problems()).toEqual([]);
    adapter.update({ ...EMPTY, areAllEmpty: true });
    expect(events).toEqual(["all_volumes_lost"]);
    expect(problems()).toMatchObject([{ code: "all_volumes_lost" }]);
    expect(problems()[0]?.next.match(/`[^`]+`/g)).toEqual([
      "`kubectl -n databases delete pvc/data-pg-0 pod/pg-0 pvc/data-pg-1 pod/pg-1 pvc/data-pg-witness-0 pod/pg-witness-0`",
      `\`kubectl -n databases patch configmap pg-bootstrap --type merge -p '{"data":null}'\``,
    ]);
    await expect.poll(() => roleLabelOf(mock, "pg-0")).toBe("none");
    expect(restart).not.toHaveBeenCalled();
  });

  test("is not needed to report the loss if the node has observed the cluster", async () => {
    const mock = await release();
    const { adapter, codes, restart } = await podOn(mock, "pg-0", { lookup: "absent" });
    adapter.update({ ...EMPTY, areAllEmpty: true });
    expect(codes()).toEqual([]);
    adapter.update({ ...EMPTY, areAllEmpty: true, isNew: false });
    expect(codes()).toEqual(["all_volumes_lost"]);
    expect(restart).not.toHaveBeenCalled();
  });
});
