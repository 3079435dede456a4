import { createServer } from "node:net";
import { Metadata, status } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";
import { InvariantBroken } from "../../../src/core/assert.js";
import type { CatchUpRequest, FollowRequest, PromoteRequest } from "../../../src/core/messages/nodes.js";
import type { Credentials } from "../../../src/core/ports.js";
import { fetchHistory, fetchStatus } from "../../../src/grpc/admin_client.js";
import { NODE_CALLS } from "../../../src/grpc/calls.js";
import { describeConnectionError, failure, openChannel } from "../../../src/grpc/channel.js";
import { checkCompatibility, checkRecipient, PROTOCOL } from "../../../src/grpc/envelope.js";
import { stopping } from "../../../src/grpc/server.js";
import { WIRE_LIMITS } from "../../../src/grpc/wire/limits.js";
import { recruitRequest } from "../../../src/grpc/wire/nodes.js";
import type { TestPeer, TestPeerOptions } from "./test_peers.js";
import {
  address,
  closeAll,
  createPeer,
  freePort,
  HOST,
  LONG_TIMEOUTS,
  RECRUIT,
  recruit,
  sampleStatus,
  senderOf,
  TIMINGS,
  until,
} from "./test_peers.js";

const { attempt: ATTEMPT } = RECRUIT;
const ENVELOPE = { cluster: "shop", protocol: PROTOCOL, sender: senderOf("n1"), to: "n2" };
const RECRUIT_RESPONSE = {
  fencedUntil: 0n,
  position: { timeline: 6n, lsn: 0xffff_ffff_0000_0001n },
  rulesets: [],
  voter: true,
  incarnation: "inc-n2",
  systemIdentifier: "7399",
  initial: "majority; n1{}",
  leases: [{ leader: null, term: 0n, ms: 12.5 }],
  promises: [{ term: 7n, sidecarStart: "b2" }],
  seen: [{ node: "n3", incarnation: "inc-n3", term: 5n, sidecarStart: "b1", end: null }],
};
const FOLLOW: FollowRequest = {
  term: 7n,
  attempt: ATTEMPT,
  leader: "n1",
  leaderIncarnation: "inc-n1",
  memberIncarnation: "inc-n1",
  ready: { systemIdentifier: "7399", history: { timeline: 7n, ancestors: [{ timeline: 2n, end: 96n }] } },
  beginsAt: { timeline: 2n, lsn: 96n },
};
const CATCH_UP: CatchUpRequest = { term: 7n, attempt: ATTEMPT, source: "n3", position: { timeline: 6n, lsn: 1n } };
const PROMOTE: PromoteRequest = {
  term: 7n,
  attempt: ATTEMPT,
  position: { timeline: 6n, lsn: 1n },
  rulesInForce: [],
  ruleset: {
    policy: "majority",
    members: [{ id: "n1", incarnation: "i", labels: { zone: "a" }, eligible: true }],
  },
  voids: null,
  bootstrapping: false,
  recruited: ["n1", "n2"],
  cause: "the leader is gone",
  leases: [{ leader: "n3", term: 6n, ms: 1200 }],
};

async function pair(
  second: Partial<TestPeerOptions> = {},
  first: Partial<TestPeerOptions> = {},
): Promise<[TestPeer, TestPeer]> {
  const [a, b] = [await freePort(), await freePort()];
  const n1 = createPeer({ id: "n1", port: a, peers: [address("n2", b)], ...first });
  const n2 = createPeer({ id: "n2", port: b, peers: [address("n1", a)], ...second });
  n1.transport.publish(sampleStatus("n1"));
  n2.transport.publish(sampleStatus("n2"));
  await n1.transport.start();
  await n2.transport.start();
  // Calls to a peer that is not listening are not queued, so wait until both nodes listen.
  const settled = (p: TestPeer) =>
    p.of("peer_status").length > 0 || p.of("peer_lost").some(({ arrival }) => arrival.refused);
  await until("both nodes to connect or be rejected", () => settled(n1) && settled(n2));
  return [n1, n2];
}

const promote = ({ transport }: TestPeer) => transport.send({ kind: "send_promote", to: "n2", request: PROMOTE }, null);
const follow = ({ transport }: TestPeer, credentials: Credentials | null) =>
  transport.send({ kind: "send_follow", to: "n2", request: FOLLOW }, credentials);

afterEach(closeAll);

describe("calls between two nodes", () => {
  it("delivers each request with its sender and each response with its request", async () => {
    const [n1, n2] = await pair();
    const passwords = { superuserPassword: "s", replicationPassword: "r" };
    recruit(n1, "n2");
    promote(n1);
    follow(n1, passwords);
    n1.transport.send({ kind: "send_catch_up", to: "n2", request: CATCH_UP }, null);
    const kinds = ["recruit", "promote", "follow", "catch_up"] as const;
    await until("all requests", () => kinds.every((kind) => n2.of(kind).length === 1));
    const asked = { call: expect.any(String), from: senderOf("n1") };
    expect(n2.first("catch_up")).toEqual({ ...asked, kind: "catch_up", request: CATCH_UP });
    n2.transport.answer({ kind: "answer_catch_up", call: n2.first("catch_up").call, result: { ok: true } });
    await until("the catch-up response", () => n1.of("catch_up_result").length === 1);
    const [peer, done] = ["n2", { ok: true }];
    expect(n1.first("catch_up_result")).toEqual({ kind: "catch_up_result", peer, request: CATCH_UP, result: done });
    expect(n2.first("recruit")).toEqual({ ...asked, kind: "recruit", request: RECRUIT });
    expect(n2.first("promote")).toEqual({ ...asked, kind: "promote", request: PROMOTE });
    expect(n2.first("follow")).toEqual({ ...asked, kind: "follow", request: FOLLOW });
    expect(n2.of("follow")[0]?.credentials).toEqual(passwords);

    const followed = { ok: true, contained: false } as const;
    const refused = { ok: false, refusal: { code: "stale_term", reason: "promised 9", promise: 9n } } as const;
    const recruited = { ok: true, answer: RECRUIT_RESPONSE } as const;
    n2.transport.answer({ kind: "answer_follow", call: n2.first("follow").call, result: followed });
    n2.transport.answer({ kind: "answer_promote", call: n2.first("promote").call, result: refused });
    n2.transport.answer({ kind: "answer_recruit", call: n2.first("recruit").call, result: recruited });
    const results = ["recruit_result", "promote_result", "follow_result"] as const;
    await until("all responses", () => results.every((kind) => n1.of(kind).length === 1));
    expect(n1.first("recruit_result")).toEqual({ kind: "recruit_result", peer, request: RECRUIT, result: recruited });
    expect(n1.first("promote_result")).toEqual({ kind: "promote_result", peer, request: PROMOTE, result: refused });
    expect(n1.first("follow_result")).toEqual({ kind: "follow_result", peer, request: FOLLOW, result: followed });
  });

  it("ends an unanswered call at its deadline and drops a late response", async () => {
    const [n1, n2] = await pair({}, { timings: { ...TIMINGS, rpcDeadlineMs: 150 } });
    promote(n1);
    const ms = await until("a result", () => n1.of("promote_result").length === 1);
    expect(ms).toBeLessThan(1_000);
    expect(n1.first("promote_result").result).toEqual({
      ok: "unreachable",
      reason: expect.stringContaining(failure(status.DEADLINE_EXCEEDED, "").reason),
    });
    for (const call of [n2.first("promote").call, "call-unknown"])
      n2.transport.answer({ kind: "answer_promote", call, result: { ok: true } });
    follow(n1, null);
    await until("the next call", () => n2.of("follow").length === 1);
    expect(n1.of("promote_result").length).toBe(1);
  });

  it("reports a peer that is not listening as unreachable before the deadline", async () => {
    const n1 = createPeer({ id: "n1", port: await freePort(), peers: [address("n2", await freePort())] });
    await n1.transport.start();
    recruit(n1, "n2");
    recruit(n1, "n9");
    await until("results", () => n1.of("recruit_result").length === 2, TIMINGS.recruitDeadlineMs / 2);
    for (const { arrival } of n1.of("recruit_result")) expect(arrival.result).toMatchObject({ ok: "unreachable" });
  });

  it("ends pending calls when the receiving node stops", async () => {
    const [n1, n2] = await pair();
    recruit(n1, "n2");
    await until("the call", () => n2.of("recruit").length === 1);
    await n2.transport.close();
    await until("the call to end", () => n1.of("recruit_result").length === 1);
    expect(n1.first("recruit_result").result).toMatchObject({
      ok: "unreachable",
      reason: expect.stringContaining(stopping("n2")),
    });
  });

  it("treats a call to itself as a broken invariant", async () => {
    const [n1] = await pair();
    expect(() => recruit(n1, "n1")).toThrow(InvariantBroken);
  });

  it("limits open calls, and frees the calls of a disconnected client", async () => {
    const [n1, n2] = await pair({}, { timings: LONG_TIMEOUTS });
    const taken = () => n2.of("promote").length;
    for (let i = 0; i < WIRE_LIMITS.openCalls - 4; i += 1) promote(n1);
    await until("n1's calls to arrive", () => taken() === WIRE_LIMITS.openCalls - 4);
    const n3 = createPeer({
      id: "n3",
      port: await freePort(),
      peers: [address("n2", n2.transport.port())],
      timings: LONG_TIMEOUTS,
    });
    await n3.transport.start();
    await until("n3 to connect", () => n3.of("peer_status").length > 0);
    for (let i = 0; i < 8; i += 1) promote(n3);
    await until("the excess calls to be rejected", () => n3.of("promote_result").length === 4);
    expect(taken()).toBe(WIRE_LIMITS.openCalls);
    expect(n3.first("promote_result").result).toMatchObject({
      reason: expect.stringContaining(`${WIRE_LIMITS.openCalls}`),
    });
    await n1.transport.close();
    await until("calls to be accepted again", () => {
      promote(n3);
      return taken() > WIRE_LIMITS.openCalls;
    });
  });
});

describe("misdirected and malformed messages are rejected with a reason", () => {
  it.each([
    ["another cluster", { cluster: "bank" }, checkCompatibility(ENVELOPE, { ...ENVELOPE, cluster: "bank" })],
    [
      "another protocol",
      { protocol: { min: 3, max: 4 } },
      checkCompatibility(ENVELOPE, { ...ENVELOPE, protocol: { min: 3, max: 4 } }),
    ],
    ["another node", { self: "n3" }, checkRecipient(ENVELOPE, "n3")],
  ])("%s", async (_, change: Partial<TestPeerOptions>, reason) => {
    const [n1, n2] = await pair(change);
    recruit(n1, "n2");
    await until("the rejection", () => n1.of("recruit_result").length === 1);
    const result = n1.first("recruit_result").result;
    expect(result).toMatchObject({
      ok: false,
      refusal: { code: "foreign_cluster", reason: expect.stringContaining(`${reason}`) },
    });
    expect(n1.of("peer_lost").filter(({ arrival }) => arrival.refused).length).toBe(1);
    expect(n2.of("recruit")).toEqual([]);
    expect(n1.of("peer_status")).toEqual([]);
  });

  it("two nodes with the same name", async () => {
    const [n1, n2] = await pair({ sender: () => senderOf("n1") });
    recruit(n2, "n1");
    await until("the rejection", () => n2.of("recruit_result").length === 1);
    expect(n2.first("recruit_result").result).toMatchObject({
      refusal: { reason: expect.stringContaining(`${checkRecipient({ ...ENVELOPE, to: "n1" }, "n1")}`) },
    });
    expect(n1.of("recruit")).toEqual([]);
  });

  it("malformed bytes return INVALID_ARGUMENT, and the node keeps running", async () => {
    const [n1, n2] = await pair();
    const channel = openChannel({ host: HOST, port: n2.transport.port(), tls: null });
    const send = (bytes: Buffer) =>
      new Promise<{ code?: status; details?: string } | null>((resolve) => {
        const { path, requestSerialize, responseDeserialize } = NODE_CALLS.recruit.method;
        const deadline = { deadline: Date.now() + 1_000 };
        channel.makeUnaryRequest(path, requestSerialize, responseDeserialize, bytes, new Metadata(), deadline, (e) =>
          resolve(e),
        );
      });
    const junk = Buffer.from([0xff, 0xff, 0xff]);
    const refused = await send(junk);
    expect(refused?.code).toBe(status.INVALID_ARGUMENT);
    expect(recruitRequest.decode(junk)).toMatchObject({ code: "corrupt", reason: refused?.details });
    const tooHigh = await send(recruitRequest.encode(ENVELOPE, { ...RECRUIT, term: 1n << 31n }));
    expect(tooHigh).toMatchObject({ code: status.INVALID_ARGUMENT, details: expect.stringMatching(/2147483648/) });
    const tooLong = await send(Buffer.alloc(WIRE_LIMITS.messageBytes - 100));
    expect(tooLong?.code).toBe(status.INVALID_ARGUMENT);
    channel.close();
    recruit(n1, "n2");
    await until("a valid call", () => n2.of("recruit").length === 1);
  });
});

describe("listener and CLI queries", () => {
  it("names the port if it is in use", async () => {
    const taken = createServer();
    const port = await freePort();
    await new Promise<void>((resolve) => taken.listen(port, HOST, resolve));
    const n1 = createPeer({ id: "n1", port, peers: [] });
    await expect(n1.transport.start()).rejects.toMatchObject({
      message: expect.stringContaining(`${port}`),
      cause: { code: "EADDRINUSE" },
    });
    await new Promise((resolve) => taken.close(resolve));
  });

  it("returns a node's status or the reason for the failure", async () => {
    const [n1] = await pair();
    const endpoint = { node: "n1", host: HOST, port: n1.transport.port() };
    const query = { ...endpoint, cluster: "shop", deadlineMs: 1_000, tls: null };
    expect(await fetchStatus(query)).toEqual({ ok: true, json: '{"asked":"n1"}', certificateUntilMs: null });
    expect(await fetchStatus({ ...query, cluster: "bank" })).toMatchObject({
      ok: false,
      refused: true,
      reason: expect.stringMatching(/shop/),
    });
    const port = await freePort();
    expect(await fetchStatus({ ...query, port })).toMatchObject({
      ok: false,
      refused: false,
      reason: describeConnectionError(`connect ECONNREFUSED ${HOST}:${port}`),
    });
  });

  it("returns the leadership history or the reason for the failure", async () => {
    const port = await freePort();
    const withHistory = createPeer({ id: "n1", port, peers: [], history: async () => '{"terms":[]}' });
    await withHistory.transport.start();
    const withoutHistory = createPeer({ id: "n2", port: await freePort(), peers: [] });
    await withoutHistory.transport.start();
    const query = { node: "n1", host: HOST, port, cluster: "shop", deadlineMs: 1_000, tls: null };
    expect(await fetchHistory(query)).toEqual({ ok: true, json: '{"terms":[]}', certificateUntilMs: null });
    expect(await fetchHistory({ ...query, cluster: "bank" })).toMatchObject({ ok: false, refused: true });
    expect(await fetchHistory({ ...query, node: "n2", port: withoutHistory.transport.port() })).toEqual({
      ok: false,
      refused: true,
      reason: "it keeps none",
    });
  });

  it("ends an aborted query at once", async () => {
    const asked = new AbortController();
    const port = await freePort();
    const never = createPeer({
      id: "n1",
      port,
      peers: [],
      history: () => {
        asked.abort();
        return new Promise(() => undefined);
      },
    });
    await never.transport.start();
    const endpoint = { node: "n1", host: HOST, port };
    const query = { ...endpoint, cluster: "shop", deadlineMs: 15_000, tls: null, signal: asked.signal };
    expect(await fetchHistory(query)).toMatchObject({ ok: false });
    expect(await fetchStatus(query)).toMatchObject({ ok: false });
  });
});
