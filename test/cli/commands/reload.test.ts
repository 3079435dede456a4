import { expect, test } from "vitest";
import { whyNotNow } from "../../../src/admin/restart/reload.js";
import { registerReload } from "../../../src/cli/commands/reload.js";
import { cli } from "../cli_run.js";
import { servedCluster } from "../served_cluster.js";
import { answersOf, statusOf } from "../statuses.js";

const AWAY = statusOf({}, { n3: { streaming: false } });

test("only a leader is refused: if PostgreSQL would restart, or if another member is down", () => {
  expect(whyNotNow(answersOf(statusOf()), "n1", null)).toBeNull();
  expect(whyNotNow(answersOf(statusOf()), "n1", "it archives now")).toMatchObject({ code: "starts_anew" });
  expect(whyNotNow(answersOf(AWAY), "n1", null)).toMatchObject({ code: "others_away", missing: ["n3"] });
  expect(whyNotNow(answersOf(AWAY), "n2", "it archives now")).toBeNull();
});

test("prints a hint if the sidecar is not running or is not managed by systemd", async () => {
  const { file, serve } = await servedCluster();
  const reload = () => cli(["reload", "-c", file, "--node", "n1", "--json"], [registerReload(async () => null)]);
  const silent = await reload();
  expect([silent.code, silent.stderr]).toEqual([3, expect.stringContaining("systemctl start quorate")]);
  await serve("n1", { snapshot: () => JSON.stringify(statusOf()) });
  const strange = await reload();
  expect([strange.code, JSON.parse(strange.stdout).refusal]).toMatchObject([
    4,
    { code: "not_the_unit", next_step: expect.stringContaining("--unit") },
  ]);
});
