/** @module-tag wording */
import { expect, test } from "vitest";
import { checkCompatibility, checkRecipient, PROTOCOL } from "../../../src/grpc/envelope.js";
import { listenError } from "../../../src/grpc/listening.js";
import { describeUntrustedPeer } from "../../../src/grpc/tls.js";
import { senderOf } from "./test_peers.js";

test.each([
  ["certificate has expired", /^peer not trusted: the peer certificate has expired; renew it$/],
  ["certificate is not yet valid", /is not yet valid; check the clocks on both hosts/],
  ["unable to verify the first certificate", /is signed by an untrusted certificate authority/],
  ["unsuitable certificate purpose", /has an unsuitable purpose/],
  ["wrong version number", /^peer not trusted: the peer does not use TLS/],
])("the OpenSSL error `%s`", (details, text) => {
  expect(describeUntrustedPeer(details)).toMatch(text);
});

test("a message for another cluster, protocol or node", () => {
  const sent = { cluster: "shop", protocol: PROTOCOL, sender: senderOf("n1"), to: "n2" };
  expect(checkCompatibility(sent, { ...sent, cluster: "bank" })).toMatch(
    /the receiver belongs to cluster bank, the sender to cluster shop/,
  );
  expect(checkCompatibility(sent, { ...sent, protocol: { min: 3, max: 4 } })).toMatch(
    /the receiver supports 3 to 4, the sender 1 to 2/,
  );
  expect(checkRecipient(sent, "n3")).toMatch(/a message for n2 reached node n3/);
  expect(checkRecipient({ ...sent, to: "n1" }, "n1")).toMatch(/both the sender and the receiver are named n1/);
});

test("a port in use", () => {
  const { message } = listenError(new Error("listen EADDRINUSE"), "db1", 7432, "n1");
  expect(message).toMatch(/could not listen on port 7432 for n1: address already in use.*another sidecar of n1/);
});
