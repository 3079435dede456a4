import { symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { versionWarnings } from "../../../../src/admin_client/configuration/version_warnings.js";
import { registerConfigCheck } from "../../../../src/commands/config_check.js";
import { configShape } from "../../../../src/json_output/schemas.js";
import { NEWEST_TESTED } from "../../../../src/platform/tested_versions.js";
import { cli } from "../../cli/cli_run.js";
import { loadText, VALID_CONFIG } from "../../config/config_text.js";

test("only a newer major version of Node.js is untested", async () => {
  const { config } = await loadText(VALID_CONFIG);
  expect(await versionWarnings(config!, `${NEWEST_TESTED["Node.js"]}.99.0`)).toEqual([]);
  expect(await versionWarnings(config!, "99.0.0")).toMatchObject([{ code: "untested_version" }]);
});

test.each([
  [null, 0],
  [`${NEWEST_TESTED.pgBackRest}.9`, 0],
  ["2.999.0", 1],
  ["unknown", 1],
])("config check succeeds with pgBackRest %s, and has %d warnings about it", async (version, count) => {
  const { directory } = await loadText(
    `${VALID_CONFIG}backup: { tool: pgbackrest, repository: { path: /mnt/backups } }\n`,
  );
  if (version !== null)
    await writeFile(join(directory, "pgbackrest"), `#!/bin/sh\necho pgBackRest ${version}\n`, { mode: 0o755 });
  await symlink("/bin/bash", join(directory, "bash"));
  vi.stubEnv("PATH", directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const args = ["config", "check", join(directory, "quorate.yaml"), "-o", "json"];
  const { code, stdout } = await cli(args, [registerConfigCheck]);
  const json = configShape.parse(JSON.parse(stdout));
  expect(code, stdout).toBe(0);
  expect(json.ok && json.warnings.filter((warning) => warning.code === "untested_version")).toHaveLength(count);
});
