import { expect, test } from "vitest";
import { reloadAllShape } from "../../../src/json_output/operation_schemas.js";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";

const COMMAND_TIMEOUT_MS = 240_000;

const shared = sharedCluster();

test("reload --all --switchover changes the leader only if that must restart PostgreSQL, and loses no commit", {
  timeout: 2 * COMMAND_TIMEOUT_MS,
}, async () => {
  const cluster = shared();
  const reload = async (expectedCode: number, ...options: string[]) => {
    const argv = ["reload", "--all", ...options, "-c", cluster.home.config, "-o", "json"];
    const { code, stdout, stderr } = await quorate(argv, COMMAND_TIMEOUT_MS);
    expect(code, stdout + stderr).toBe(expectedCode);
    return reloadAllShape.parse(JSON.parse(stdout));
  };
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);

  await cluster.configure({ archive_command: "/bin/true" });
  expect((await reload(4)).nodes.at(-1)).toMatchObject({ node: leader, refusal: { code: "starts_anew" } });
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });

  const maintenance = async (...options: string[]) => {
    for (const id of cluster.others(leader ?? "")) {
      const { code, stderr } = await quorate(
        ["maintenance", id, ...options, "-c", cluster.home.config],
        COMMAND_TIMEOUT_MS,
      );
      expect(code, stderr).toBe(0);
    }
  };
  await maintenance();
  const refused = await reload(4, "--switchover");
  expect(refused.switchover).toMatchObject({ ok: false, refusal: { code: "nobody_to_lead" } });
  expect(refused.nodes.at(-1)).toMatchObject({ node: leader, ok: false, postgres_restarted: false });
  expect(await cluster.queryValue(leader ?? "", "show archive_mode")).toBe("off");
  await maintenance("--end");
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });

  const { nodes, switchover } = await reload(0, "--switchover");
  expect(nodes.at(-1)).toMatchObject({ node: leader, ok: true, postgres_restarted: true });
  expect(switchover).toMatchObject({ ok: true, from: leader });
  expect(switchover?.leader).not.toBe(leader);
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "show archive_mode")).not.toBe("off");

  expect((await reload(0, "--switchover")).switchover).toBeUndefined();
  await load.expectProgress();
  await load.stopAndVerify();
  expect(await cluster.untilHealthy()).toMatchObject({ leader: switchover?.leader, term: switchover?.term });
});
