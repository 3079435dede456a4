import { readdir } from "node:fs/promises";
import { expect, test, vi } from "vitest";
import { registerDemo } from "../../../../src/commands/demo/command.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";

vi.mock("../../../../src/local_cluster/proc_files.js", async (original) => ({
  ...(await original<object>()),
  readEntry: () => null,
}));

test("without /proc, the demo fails before it creates anything", async () => {
  const dir = await tempDir();
  const { code, stderr } = await cli(["demo", "--dir", dir, "-o", "json"], [registerDemo]);
  expect(code).toBe(1);
  expect(errorCode({ stderr })).toBe("unsupported_platform");
  expect(await readdir(dir)).toEqual([]);
});
