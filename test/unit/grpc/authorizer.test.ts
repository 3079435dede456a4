import { expect, test } from "vitest";
import { Authorizer, type Caller, GONE, RejectionLog } from "../../../src/grpc/authorizer.js";
import { uriOf } from "../../../src/platform/tls/identity.js";

const refusals = new RejectionLog({ info: () => undefined, warn: () => undefined });
const callers = new Authorizer({
  self: "n1",
  cluster: "shop",
  authentication: "by_certificate",
  rejections: refusals,
  membership: (id) => (id === "n1" ? "member" : "none"),
});

function caller(subjectaltname?: string): Caller {
  const authContext = subjectaltname === undefined ? {} : { sslPeerCertificate: { subjectaltname } };
  return { getPeer: () => "unknown", getAuthContext: () => authContext };
}

const ofNode = (node: string) => caller(`URI:${uriOf("shop", { kind: "node", node })}`);

test("a disconnected client has no certificate and is not authorized", () => {
  const throws = { ...caller(), getAuthContext: () => expect.fail("the session is gone") };
  for (const disconnected of [caller(), throws]) {
    expect(callers.checkAdmin(disconnected)).toBe(GONE);
    expect(callers.checkPooler(disconnected)).toBe(GONE);
    expect(callers.checkSender(disconnected, "n1")).toBe(GONE);
  }
});

test("members and administrators can send administrative requests, other nodes cannot", () => {
  expect(callers.checkAdmin(ofNode("n1"))).toBeUndefined();
  expect(callers.checkAdmin(caller(`URI:${uriOf("shop", { kind: "admin" })}`))).toBeUndefined();
  expect(callers.checkAdmin(ofNode("n2"))).toContain("n2");
});

test("the certificate for all nodes has every privilege, and the certificate of one node keeps its limits", () => {
  const shared = caller("URI:quorate://shop/nodes");
  for (const sender of ["n1", "n2"]) expect(callers.checkSender(shared, sender)).toBeUndefined();
  expect(callers.checkAdmin(shared)).toBeUndefined();
  expect(callers.checkPooler(shared)).toBeUndefined();
  expect(callers.checkReader(shared)).toBeUndefined();
  expect(callers.checkSender(ofNode("nodes"), "n1")).toBeDefined();
  expect(callers.checkAdmin(ofNode("nodes"))).toBeDefined();
  expect(callers.checkAdmin(caller("URI:quorate://bank/nodes"))).toBeDefined();
});
