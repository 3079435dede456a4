import { expect, test } from "vitest";
import type { NodeStatus } from "../../../../../src/core/messages/nodes.js";
import type { Member } from "../../../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../../../src/core/state/state.js";
import { preferredSuccessor } from "../../../../../src/features/kubernetes/service/successor.js";
import { installRelease } from "../../../../deployment/kubernetes/release.js";
import { freshState } from "../../../sidecar/event_loop/scripted_ports.js";
import { STATUS } from "../../../sidecar/http/fake_view.js";
import { MockApi } from "../mock_api.js";

const PODS = ["pg-0", "pg-1", "pg-2", "pg-3", "pg-10"];
const LSN = 1n << 32n;

interface Change {
  readonly member?: Partial<Member>;
  readonly status?: Partial<NodeStatus>;
  /** Null if the node is not streaming. */
  readonly flushLsn?: bigint | null;
}

/** Contains only the fields that the choice reads. */
function leaderState(self: string, changes: Readonly<Record<string, Change>> = {}): State {
  const state = freshState(self);
  const followers = PODS.filter((id) => id !== self);
  const byFollower = (value: (id: string) => unknown) => Object.fromEntries(followers.map((id) => [id, value(id)]));
  const members = PODS.map((id) => ({ id, incarnation: id, labels: {}, eligible: true, ...changes[id]?.member }));
  const senders = byFollower((id) => {
    const { flushLsn = LSN } = changes[id] ?? {};
    return flushLsn === null ? undefined : { flushLsn };
  });
  const leading = { ruleset: { members }, flushLsn: LSN, senders, liveIncarnations: byFollower((id) => id) };
  const peers = byFollower((id) => ({ id, connected: true, status: { ...STATUS, ...changes[id]?.status } }));
  return { ...state, volatile: { ...state.volatile, leading, peers } } as unknown as State;
}

async function setUp(timeoutMs = 600_000) {
  const mock = await MockApi.start();
  installRelease(mock, PODS);
  const api = await mock.client();
  const choose = (...parts: Parameters<typeof leaderState>) =>
    preferredSuccessor(api, () => leaderState(...parts), timeoutMs);
  return { mock, choose };
}

test("prefers the next higher ordinal, and the lowest after the highest", async () => {
  const { choose } = await setUp();
  expect(await Promise.all(PODS.map((pod) => choose(pod)))).toEqual(["pg-1", "pg-2", "pg-3", "pg-10", "pg-0"]);
  expect(await choose("leader")).toBeNull();
});

test.for<[string, Change]>([
  ["is in maintenance mode", { member: { eligible: false } }],
  ["has a lower priority", { member: { priority: 0 } }],
  ["was wiped", { member: { incarnation: "earlier" } }],
  ["is not streaming", { flushLsn: null }],
  ["has not received the WAL", { flushLsn: 0n }],
  ["has not replayed the WAL", { status: { flushLsn: LSN, replayLsn: 0n } }],
  ["has no vote", { status: { voter: false } }],
  ["has a full disk", { status: { room: { freeBytes: 0, lacking: true } } }],
  ["is leaving the cluster", { status: { problems: [{ code: "leaving_cluster", text: "", next: "" }] } }],
  ["fails a health probe", { status: { cannotFlush: true } }],
])("skips a node that %s", async ([, change]) => {
  const { choose } = await setUp();
  expect(await choose("pg-1", { "pg-2": change })).toBe("pg-3");
});

test("a higher priority takes precedence over the ordinal", async () => {
  const { choose } = await setUp();
  expect(await choose("pg-1", { "pg-0": { member: { priority: 500 } } })).toBe("pg-0");
});

test("skips pods that a scale-down removes", async () => {
  const { mock, choose } = await setUp();
  mock.patch("pods", "pg-3", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });
  expect(await choose("pg-2")).toBe("pg-10");
  mock.fail(403, ({ name }) => name === "pg-10");
  expect(await choose("pg-2")).toBe("pg-0");
});

test("decides without the API server if that refuses everything", async () => {
  const { mock, choose } = await setUp();
  mock.fail(403);
  expect(await choose("pg-1")).toBe("pg-2");
});

test("decides without the API server if that does not respond", async () => {
  const { mock, choose } = await setUp(200);
  mock.freeze();
  expect(await choose("pg-1")).toBe("pg-2");
});
