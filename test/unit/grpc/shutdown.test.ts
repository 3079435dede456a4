import { once } from "node:events";
import { connect } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, describe, expect, onTestFinished, test } from "vitest";
import { fetchStatus } from "../../../src/grpc/admin_client.js";
import { SIDECAR_CALLS, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import { ADMIN, authority, material, node, source } from "./certificates.js";
import { closeAll, createPeer, freePort, HOST } from "./test_peers.js";

afterEach(closeAll);

describe.each([false, true])("a transport that closes (TLS: %s)", (withTls) => {
  /** Like a sidecar, it closes right after it has accepted a reload. */
  async function start() {
    const [port, by] = await Promise.all([freePort(), authority()]);
    const { transport } = createPeer({
      id: "n1",
      port,
      peers: [],
      tls: withTls ? source(await material({ by, identity: node("n1") })) : null,
      reload: async () => {
        void nextTurn().then(() => transport.close());
        return { kind: "begun" };
      },
    });
    await transport.start();
    const tls = withTls ? await material({ by, identity: ADMIN }) : null;
    return { transport, to: { id: "n1", host: HOST, port, cluster: "shop", deadlineMs: 15_000, tls } };
  }

  test("delivers its last response", async () => {
    const { to } = await start();
    const reply = await sendAdminRequest(to, SIDECAR_CALLS.reload, { force: false, cause: "test" });
    expect(reply).toEqual({ ok: true, result: { kind: "begun" } });
  });

  test("does not wait for a client that never closes its connection", async () => {
    const { transport, to } = await start();
    const silent = connect({ host: HOST, port: to.port, allowHalfOpen: true }).resume();
    onTestFinished(() => void silent.destroy());
    await once(silent, "connect");
    // Connections are accepted in order.
    expect((await fetchStatus({ ...to, node: to.id })).ok).toBe(true);
    await Promise.all([transport.close(), once(silent, "end")]);
    expect((await fetchStatus({ ...to, node: to.id })).ok).toBe(false);
  });
});
