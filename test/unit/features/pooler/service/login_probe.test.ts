import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { findLookups, probeLogin } from "../../../../../src/features/pooler/service/login_probe.js";

test.each([
  { poolUsers: ["app"], code: "auth_query_failed" },
  { poolUsers: ["lookup"], code: "primary_unreachable" },
])("a missing role degrades the cluster only once a client has needed it: $code", async ({ poolUsers, code }) => {
  const refusal = Buffer.from("E....SFATAL\0C28P01\0Mpassword authentication failed\0\0");
  refusal.writeInt32BE(refusal.length - 1, 1);
  const host = "127.0.0.1";
  const server = createServer((socket) => socket.once("data", () => socket.end(refusal))).listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const config = new Map([["auth_user", "lookup"]]);
  const bouncer = {
    config,
    pid: null,
    lookups: findLookups(config, ["shop"], [{ name: "shop", options: {} }], poolUsers),
  };
  expect(await probeLogin({ host, port }, bouncer, null, 10_000)).toMatchObject({ code });
});
