import { expect, test } from "vitest";
import { uriOf } from "../../src/tls/identity.js";
import { type Caller, Callers, GONE, Refusals } from "../../src/transport/callers.js";

const refusals = new Refusals({ info: () => undefined, warn: () => undefined });
const callers = new Callers({
  self: "n1",
  cluster: "shop",
  known: "by_certificate",
  refusals,
  membership: (id) => (id === "n1" ? "member" : "none"),
});

function caller(subjectaltname?: string): Caller {
  const shown = subjectaltname === undefined ? {} : { sslPeerCertificate: { subjectaltname } };
  return { getPeer: () => "unknown", getAuthContext: () => shown };
}

const ofNode = (node: string) => caller(`URI:${uriOf("shop", { kind: "node", node })}`);

test("a disconnected client has no certificate and is not authorized", () => {
  const throws = { ...caller(), getAuthContext: () => expect.fail("the session is gone") };
  for (const gone of [caller(), throws]) {
    expect(callers.bystander(gone)).toBe(GONE);
    expect(callers.notPooler(gone)).toBe(GONE);
    expect(callers.impostor(gone, "n1")).toBe(GONE);
  }
});

test("members and administrators can send administrative requests, other nodes cannot", () => {
  expect(callers.bystander(ofNode("n1"))).toBeUndefined();
  expect(callers.bystander(caller(`URI:${uriOf("shop", { kind: "admin" })}`))).toBeUndefined();
  expect(callers.bystander(ofNode("n2"))).toContain("n2");
});
