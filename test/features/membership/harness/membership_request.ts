import { membershipShape } from "../../../../src/features/membership/schema.js";
import type { TestCluster } from "../../../pg/cluster/cluster.js";
import { quorate } from "../../../pg/cluster/command.js";

/** Runs `quorate join` or `quorate remove` for this node, as an operator would. */
export async function changeMembership(cluster: TestCluster, verb: "join" | "remove", id: string, configNode = id) {
  // A leader creates no new replication slot for 2 × `detect` after its sidecar has restarted.
  const wait = verb === "join" ? "100s" : "5s";
  const { code, stdout, stderr } = await quorate([
    verb,
    id,
    "-c",
    cluster.configOf(configNode),
    "-o",
    "json",
    "--wait",
    wait,
  ]);
  if (stdout === "") throw new Error(`quorate ${verb} ${id} exited with ${code}: ${stderr}`);
  return { code, ...membershipShape.parse(JSON.parse(stdout)) };
}
