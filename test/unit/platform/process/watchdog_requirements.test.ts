import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { registerConfigCheck } from "../../../../src/commands/config_check.js";
import { checkWatchdogRequirements } from "../../../../src/platform/process/watchdog_requirements.js";
import { cli } from "../../cli/cli_run.js";
import { loadText, VALID_CONFIG } from "../../config/config_text.js";

test("finds only an executable file named bash", async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), "quorate-bash-"));
  await mkdir(join(root.path, "directory", "bash"), { recursive: true });
  await writeFile(join(root.path, "bash"), "", { mode: 0o644 });
  const useless = [join(root.path, "directory"), root.path, "/nonexistent"].join(":");
  expect(await checkWatchdogRequirements(useless)).toMatchObject({ code: "watchdog_unavailable" });
  expect(await checkWatchdogRequirements(`${useless}:${process.env.PATH}`)).toBeNull();
});

test("config check fails for a data node on a host without bash", async () => {
  const { directory } = await loadText(VALID_CONFIG);
  const args = ["config", "check", join(directory, "quorate.yaml"), "--node", "n1", "-o", "json"];
  vi.stubEnv("PATH", directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code, stdout } = await cli(args, [registerConfigCheck]);
  expect([code, JSON.parse(stdout)]).toMatchObject([EXIT.configuration, { problems: [{ path: "nodes.n1.host" }] }]);
});
