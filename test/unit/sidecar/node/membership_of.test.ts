import { expect, test } from "vitest";
import type { ClusterConfig } from "../../../../src/config/cluster_config.js";
import { membershipOf } from "../../../../src/sidecar/node/membership_of.js";

test("membership comes from the configuration file until a ruleset is known", () => {
  const nodes = [
    { id: "n1" },
    { id: "n2", observer: true },
    { id: "n4", witness: true },
  ] as unknown as ClusterConfig["nodes"];
  expect(["n1", "n2", "n3", "n4"].map((id) => membershipOf(null, { nodes }, id))).toEqual([
    "member",
    "configured",
    "none",
    "witness",
  ]);
});
