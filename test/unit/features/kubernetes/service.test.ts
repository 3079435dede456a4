import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ClusterConfig, NodeConfig } from "../../../../src/config/cluster_config.js";
import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import type { State } from "../../../../src/core/state/state.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { nodeStateOf, roleOf } from "../../../../src/features/kubernetes/decide/roles.js";
import { openKubernetes } from "../../../../src/features/kubernetes/service.js";
import { Duties } from "../../../../src/platform/duties.js";
import type { Log } from "../../../../src/platform/telemetry/log.js";
import type { BinarySelector } from "../../../../src/postgres/binaries/selection.js";
import { ProblemRegistry } from "../../../../src/sidecar/event_loop/problem_registry.js";
import type { View } from "../../../../src/sidecar/http/view.js";
import { installRelease, OBJECTS } from "../../../deployment/kubernetes/release.js";
import { tempDir } from "../../../support/temp_dir.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";
import { follower, leader, STATUS } from "../../sidecar/http/fake_view.js";
import { MockApi } from "./mock_api.js";

const nodes = ["n1", "n2", "n3"].map((id) => ({ id, witness: id === "n3" }) as NodeConfig);
const CONFIG = { nodes, founded: false, kubernetes: OBJECTS } as unknown as ClusterConfig;

function open(env: Readonly<Record<string, string>>, config = CONFIG) {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const log = { logger: { warn: vi.fn() } } as unknown as Log;
  return openKubernetes({
    config,
    node: nodes[0]!,
    log,
    problems: new ProblemRegistry(),
    duties: new Duties(vi.fn()),
    reload: vi.fn(),
    postgresMajors: () => [],
  });
}

test("outside a pod, a sidecar starts only without the section kubernetes", async () => {
  const env = { KUBERNETES_SERVICE_HOST: "" };
  await expect(open(env)).rejects.toMatchObject({ code: "not_in_pod" });
  expect(await open(env, { ...CONFIG, kubernetes: undefined })).toBeNull();
});

test("only a node without data reads the bootstrap record, and may bootstrap only if there is none", async () => {
  const mock = await MockApi.start();
  const kubernetes = await open(mock.env);
  const isDisabled = async (hadData: boolean) =>
    (await kubernetes?.withBootstrapRecord(CONFIG, { ...freshState().durable, hadData }))?.founded;
  expect([await isDisabled(true), mock.requests]).toEqual([false, []]);
  expect(await isDisabled(false)).toBe(true);
  installRelease(mock, []);
  expect(await isDisabled(false)).toBe(false);
  mock.patch("configmaps", OBJECTS.bootstrap_config_map, { data: { system_identifier: "7001" } });
  expect(await isDisabled(false)).toBe(true);
});

test("a node without data selects the newest recorded version of the configured nodes", async () => {
  const mock = await MockApi.start();
  const kubernetes = await open(mock.env);
  const dataDir = await tempDir();
  const selected = async () => {
    const select = vi.fn();
    await kubernetes?.selectRecordedVersion({ dataDir, programs: { select } as unknown as BinarySelector });
    return select.mock.calls.flat();
  };
  expect(await selected()).toEqual([]);
  installRelease(mock, []);
  expect(await selected()).toEqual([null]);
  const data = { "postgres.n1": "15", "postgres.n2": "16 18", "postgres.removed": "17" };
  mock.patch("configmaps", OBJECTS.bootstrap_config_map, { data });
  expect(await selected()).toEqual([16]);
  await writeFile(join(dataDir, "PG_VERSION"), "15\n");
  expect(await selected()).toEqual([]);
});

test("the role follows the health checks", () => {
  const state = freshState();
  const role = (view: View) => roleOf({ kind: "current", view }, state);
  const status = { ...STATUS, facts: { ...STATUS.facts, labels: { noloadbalance: "true" } } };
  expect([leader(), follower()].map(role)).toEqual(["primary", "replica"]);
  const unavailable = [leader({ clientAccessOpen: false }), follower({ alive: false }), follower({ status })];
  expect(unavailable.map(role)).toEqual(["none", "none", "none"]);
  expect(roleOf({ kind: "stuck", reason: "" }, state)).toBe("none");
  expect(roleOf({ kind: "stuck", reason: "" }, { ...state, config: { ...state.config, witness: true } })).toBe(
    "witness",
  );
});

test("a follower with data records the bootstrap once it streams", () => {
  const state = freshState();
  const isBootstrapped = (streaming: boolean, witness = false) => {
    const durable = { ...state.durable, hadData: true, systemIdentifier: "7001" };
    const volatile = {
      ...state.volatile,
      postgres: { ...state.volatile.postgres, data: "present", streaming } as const,
    };
    return nodeStateOf({ config: { ...state.config, witness }, durable, volatile }, "none", CONFIG).isBootstrapped;
  };
  expect([isBootstrapped(true), isBootstrapped(false), isBootstrapped(true, true)]).toEqual([true, false, false]);
});

test("all volumes count as lost only if every data node is reachable and no node has data", () => {
  const state = freshState();
  const areAllEmpty = (changes: Readonly<Record<string, Partial<NodeStatus>>>) => {
    const peerOf = (id: string) => ({
      id,
      connected: true,
      seen: null,
      status: { ...statusOf(state), ...changes[id] },
    });
    const peers = Object.fromEntries(Object.keys(changes).map((id) => [id, peerOf(id)]));
    const withPeers = { ...state, volatile: { ...state.volatile, peers } } as unknown as State;
    return nodeStateOf(withPeers, "none", CONFIG).areAllEmpty;
  };
  const hasData = { systemIdentifier: "7001" };
  expect(areAllEmpty({ n2: {} })).toBe(true);
  expect(areAllEmpty({ n2: {}, n3: { ...hasData, witness: { from: 1n } } })).toBe(true);
  expect(areAllEmpty({})).toBe(false);
  expect(areAllEmpty({ n2: hasData })).toBe(false);
  expect(areAllEmpty({ n2: { unmanaged: hasData as NonNullable<NodeStatus["unmanaged"]> } })).toBe(false);
  expect(areAllEmpty({ n2: {}, unlisted: hasData })).toBe(false);
});

test("reports the unreachable nodes", () => {
  const state = freshState();
  const peers = { n2: { id: "n2", connected: true, seen: null, status: statusOf(state) } };
  const withPeer = { ...state, volatile: { ...state.volatile, peers } } as unknown as State;
  expect(nodeStateOf(withPeer, "primary", CONFIG).unreachable).toEqual(["n3"]);
});
