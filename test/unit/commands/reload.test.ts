import { expect, test } from "vitest";
import { reloadRefusal } from "../../../src/admin_client/restart/reload.js";
import { registerReload } from "../../../src/commands/reload.js";
import { cli } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { answersOf, statusOf } from "../cli/statuses.js";

const N3_DOWN = statusOf({}, { n3: { streaming: false } });

test("only a leader is refused: if PostgreSQL would restart, or if another member is down", () => {
  expect(reloadRefusal(answersOf(statusOf()), "n1", null)).toBeNull();
  expect(reloadRefusal(answersOf(statusOf()), "n1", "it archives now")).toMatchObject({ code: "starts_anew" });
  expect(reloadRefusal(answersOf(N3_DOWN), "n1", null)).toMatchObject({ code: "others_away", missing: ["n3"] });
  const change = { stage: "writing", number: null, cause: "join", cohort: [], waits_for: null };
  expect(reloadRefusal(answersOf(statusOf({ change })), "n1", null)).toMatchObject({ code: "change_under_way" });
  expect(reloadRefusal(answersOf(N3_DOWN), "n2", "it archives now")).toBeNull();
});

test("prints a hint if the sidecar is not running or is not managed by systemd", async () => {
  const { file, serve } = await servedCluster();
  const reload = () => cli(["reload", "-c", file, "--node", "n1", "--json"], [registerReload(async () => null)]);
  const unreachable = await reload();
  expect([unreachable.code, unreachable.stderr]).toEqual([3, expect.stringContaining("systemctl start quorate")]);
  await serve("n1", { snapshot: () => JSON.stringify(statusOf()) });
  const notManaged = await reload();
  expect([notManaged.code, JSON.parse(notManaged.stdout).refusal]).toMatchObject([
    4,
    { code: "not_the_unit", next_step: expect.stringContaining("--unit") },
  ]);
});
