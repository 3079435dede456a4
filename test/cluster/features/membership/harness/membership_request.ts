import { membershipShape } from "../../../../../src/json_output/membership.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { quorate } from "../../../harness/command.js";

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
  // Later commands must not run on a removed node.
  if (verb === "remove") await cluster.status();
  if (stdout === "") throw new Error(`quorate ${verb} ${id} exited with ${code}: ${stderr}`);
  return { code, ...membershipShape.parse(JSON.parse(stdout)) };
}
