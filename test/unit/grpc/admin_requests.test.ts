import { setTimeout as delay } from "node:timers/promises";
import * as fc from "fast-check";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import type { HandoverRequest, HandoverResult } from "../../../src/core/messages/admin_requests.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import * as codecs from "../../../src/grpc/wire/admin_requests.js";
import type { Codec } from "../../../src/grpc/wire/codec.js";
import * as any from "./arbitraries.js";
import { blackHole } from "./black_hole.js";
import { type AnyCodec, expectNoInternalError } from "./decoding.js";
import { closeAll, createPeer, freePort, HOST, until } from "./test_peers.js";

afterEach(closeAll);

const REQUEST: HandoverRequest = { to: "n2", deadlineMs: 1000, cause: "a test" };

function roundTrips<T>(name: string, codec: Codec<T>, body: fc.Arbitrary<T>): void {
  it(`${name} survives a round trip`, async () => {
    await fc.assert(
      fc.property(any.envelope, body, (envelope, value) => {
        expect(codec.decode(codec.encode(envelope, value))).toEqual({ ok: true, value: { envelope, body: value } });
      }),
    );
  });
}

describe("administrative requests", () => {
  roundTrips("handover request", codecs.handoverRequest, any.handover);
  roundTrips("force-remove request", codecs.forceRemoveRequest, any.giveUp);
  roundTrips("handover response", codecs.handoverResponse, any.handedOver);
  roundTrips("restart request", codecs.restartRequest, any.restart);
  roundTrips("restart response", codecs.restartResponse, any.restarted);
  roundTrips("pause request", codecs.setPauseRequest, fc.boolean());
  roundTrips("pause response", codecs.setPauseResponse, fc.record({ pause: any.pause }));

  roundTrips("cancel request", codecs.cancelRequest, fc.record({ cause: fc.option(any.text(80)) }));
  roundTrips("cancel response", codecs.cancelResponse, any.cancelled);

  it("rejects malformed bytes with a reason", async () => {
    const all = Object.values(codecs) as AnyCodec[];
    await fc.assert(
      fc.property(fc.constantFrom(...all), fc.uint8Array({ maxLength: 300 }), (codec, bytes) => {
        expectNoInternalError(codec, bytes);
      }),
      { numRuns: 1000 },
    );
  });

  it("delivers a failover request and its response", async () => {
    const port = await freePort();
    const n1 = createPeer({ id: "n1", port, peers: [] });
    await n1.transport.start();
    const to = { id: "n1", host: HOST, port, cluster: "shop", deadlineMs: 5000, tls: null };
    const reply = sendAdminRequest(to, ADMIN_CALLS.failover, REQUEST);
    await until("the request", () => n1.of("failover").length === 1);
    const { call, request } = n1.first("failover");
    expect(request).toEqual(REQUEST);
    const result: HandoverResult = { kind: "done", leader: "n2", term: 7n };
    n1.transport.answer({ kind: "answer_handover", call, result });
    expect(await reply).toEqual({ ok: true, result });
  });

  describe("a sidecar that becomes unresponsive", { timeout: 20_000 }, () => {
    /** Only failure detection can end the wait within the timeout of the test. */
    async function behindProxy(detectMs: number) {
      const port = await freePort();
      const n1 = createPeer({ id: "n1", port, peers: [] });
      await n1.transport.start();
      const proxy = await blackHole(port);
      onTestFinished(() => proxy.close());
      const to = { id: "n1", host: HOST, port: proxy.port, cluster: "shop", deadlineMs: 600_000, detectMs, tls: null };
      return { n1, proxy, send: () => sendAdminRequest(to, ADMIN_CALLS.failover, REQUEST) };
    }

    it("ends the wait without an outcome, before or after it has received the request", async () => {
      const [early, late] = [await behindProxy(300), await behindProxy(300)];
      early.proxy.dropTraffic();
      const replies = [early.send(), late.send()];
      await until("the request", () => late.n1.of("failover").length === 1);
      late.proxy.dropTraffic();
      expect(await Promise.all(replies)).toMatchObject([{ ok: false }, { ok: false }]);
    });

    it("still delivers the outcome after a stall shorter than the failure detection timeout", async () => {
      const { n1, proxy, send } = await behindProxy(15_000);
      const reply = send();
      await until("the request", () => n1.of("failover").length === 1);
      proxy.stall();
      await delay(2_500);
      proxy.resume();
      const result: HandoverResult = { kind: "done", leader: "n2", term: 7n };
      n1.transport.answer({ kind: "answer_handover", call: n1.first("failover").call, result });
      expect(await reply).toEqual({ ok: true, result });
    });
  });

  it("delivers a pause request and its response", async () => {
    const port = await freePort();
    const n1 = createPeer({ id: "n1", port, peers: [] });
    await n1.transport.start();
    const reply = sendAdminRequest(
      { id: "n1", host: HOST, port, cluster: "shop", deadlineMs: 5000, tls: null },
      ADMIN_CALLS.setPause,
      true,
    );
    await until("the request", () => n1.of("set_pause").length === 1);
    const { call, paused } = n1.first("set_pause");
    expect(paused).toBe(true);
    const pause = { paused: true, number: 3, by: "n1" };
    n1.transport.answer({ kind: "answer_pause", call, result: { pause } });
    expect(await reply).toEqual({ ok: true, result: { pause } });
  });

  it("delivers a restart request, and aborting the wait does not cancel it", async () => {
    const port = await freePort();
    const n1 = createPeer({ id: "n1", port, peers: [] });
    await n1.transport.start();
    const to = { id: "n1", host: HOST, port, cluster: "shop", deadlineMs: 5000, tls: null };
    const request = { force: true, pendingOnly: false, deadlineMs: 1000, cause: "a test" };
    const reply = sendAdminRequest(to, ADMIN_CALLS.restart, request, new AbortController().signal);
    await until("the request", () => n1.of("restart").length === 1);
    const received = n1.first("restart");
    expect(received.request).toEqual(request);
    n1.transport.answer({ kind: "answer_restart", call: received.call, result: { kind: "not_needed" } });
    expect(await reply).toEqual({ ok: true, result: { kind: "not_needed" } });
    const abort = new AbortController();
    const pending = sendAdminRequest(to, ADMIN_CALLS.restart, request, abort.signal);
    await until("the second request", () => n1.of("restart").length === 2);
    abort.abort();
    expect(await pending).toMatchObject({ ok: false });
    expect(n1.of("restart").length).toBe(2);
  });

  it("rejects a request for another node or cluster with a reason", async () => {
    const port = await freePort();
    const n1 = createPeer({ id: "n1", port, peers: [] });
    await n1.transport.start();
    const to = { id: "n2", host: HOST, port, cluster: "shop", deadlineMs: 5000, tls: null };
    expect(await sendAdminRequest(to, ADMIN_CALLS.switchover, REQUEST)).toMatchObject({
      ok: false,
      reason: expect.stringMatching(/^(?=.*n1)(?=.*n2)/),
    });
    expect(await sendAdminRequest({ ...to, id: "n1", cluster: "bank" }, ADMIN_CALLS.switchover, REQUEST)).toMatchObject(
      {
        ok: false,
        reason: expect.stringMatching(/^(?=.*shop)(?=.*bank)/),
      },
    );
    expect(n1.recorded).toEqual([]);
  });
});
