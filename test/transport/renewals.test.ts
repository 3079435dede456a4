import { expect, it } from "vitest";
import type { NodeStatus } from "../../src/core/messages/nodes.js";
import { soleRecipient } from "../../src/transport/watchers.js";
import type { Told } from "../../src/transport/wire/nodes.js";
import { sampleStatus } from "./cluster_of_transports.js";

const grant = (stampMs: number, leader = "n1") => ({ leader, term: 2n, stampMs, leaseMs: 1178 });
const follower = sampleStatus("n2", { leaseGrant: grant(1000) });
const told = (change: Partial<NodeStatus>, others: Told["others"] = []) => ({
  status: { ...follower, ...change },
  others,
});

it("a renewed lease grant is sent only to its leader", () => {
  expect(soleRecipient(told({}), told({ leaseGrant: grant(1300) }))).toBe("n1");
});

it("any other change is sent to every node", () => {
  const leaseGrant = grant(1300);
  expect(soleRecipient(told({}), told({ leaseGrant: grant(1300, "n3") }))).toBeNull();
  expect(soleRecipient(told({}), told({ leaseGrant, suspects: 2n }))).toBeNull();
  expect(soleRecipient(told({ cannotFlush: true }), told({ leaseGrant }))).toBeNull();
  expect(soleRecipient(told({}), told({ leaseGrant }, [{ id: "n1", host: "10.0.0.1", port: 7400 }]))).toBeNull();
  const asking = (stampMs: number) => told({ leaseGrant: null, leaseAsk: { stampMs, leaseMs: 2 } });
  expect(soleRecipient(asking(1), asking(2))).toBeNull();
});
