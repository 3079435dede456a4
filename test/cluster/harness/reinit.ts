import { reinitShape } from "../../../src/json_output/operation_schemas.js";
import { runJson } from "../features/restore/harness/restore_commit.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

/** Repeats `quorate reinit` while it refuses because the other nodes are still settling. */
export async function reinitRefusal(cluster: TestCluster, id: string, ...options: string[]) {
  let code: string | undefined;
  await waitFor(
    () => `a verdict on the data of ${id}, not ${code}`,
    HEAL_MS,
    async () => {
      const { stdout } = await runJson(cluster, "reinit", id, "--yes", ...options);
      code = reinitShape.parse(JSON.parse(stdout)).refusal?.code;
      return !["no_leader", "rules_change", "others_amiss"].includes(code ?? "");
    },
  );
  return code;
}
