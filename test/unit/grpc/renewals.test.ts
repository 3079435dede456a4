import { expect, it } from "vitest";
import type { NodeStatus } from "../../../src/core/messages/nodes.js";
import { soleRecipient } from "../../../src/grpc/watchers.js";
import type { StatusUpdate } from "../../../src/grpc/wire/nodes.js";
import { sampleStatus } from "./test_peers.js";

const grant = (stampMs: number, leader = "n1") => ({ leader, term: 2n, stampMs, leaseMs: 1178 });
const follower = sampleStatus("n2", { leaseGrant: grant(1000) });
const updateOf = (change: Partial<NodeStatus>, others: StatusUpdate["others"] = []) => ({
  status: { ...follower, ...change },
  others,
});

it("a renewed lease grant is sent only to its leader", () => {
  expect(soleRecipient(updateOf({}), updateOf({ leaseGrant: grant(1300) }))).toBe("n1");
});

it("any other change is sent to every node", () => {
  const leaseGrant = grant(1300);
  expect(soleRecipient(updateOf({}), updateOf({ leaseGrant: grant(1300, "n3") }))).toBeNull();
  expect(soleRecipient(updateOf({}), updateOf({ leaseGrant, suspects: 2n }))).toBeNull();
  expect(soleRecipient(updateOf({ cannotFlush: true }), updateOf({ leaseGrant }))).toBeNull();
  expect(
    soleRecipient(updateOf({}), updateOf({ leaseGrant }, [{ id: "n1", host: "10.0.0.1", port: 7400 }])),
  ).toBeNull();
  const leaseRequest = (stampMs: number) => updateOf({ leaseGrant: null, leaseAsk: { stampMs, leaseMs: 2 } });
  expect(soleRecipient(leaseRequest(1), leaseRequest(2))).toBeNull();
});
