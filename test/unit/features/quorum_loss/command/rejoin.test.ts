import { expect, test } from "vitest";
import { EXIT } from "../../../../../src/admin_client/errors.js";
import { registerRejoin } from "../../../../../src/features/quorum_loss/command.js";
import { cli, errorCode } from "../../../cli/cli_run.js";

const rejoin = (...args: string[]) => cli(["readmit", "--allow-unsaved", "--yes", ...args], [registerRejoin]);

test("--allow-unsaved applies only to named nodes", async () => {
  const run = await rejoin();
  expect([run.code, errorCode(run)]).toEqual([EXIT.usage, "missing_argument"]);
});

test("--allow-unsaved excludes --discard-old-data, which would delete the only copy of the commits", async () => {
  const run = await rejoin("a1", "--discard-old-data");
  expect(run.code).toBe(EXIT.usage);
  expect(run.stderr).toContain("--discard-old-data");
});
