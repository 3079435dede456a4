import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import manifest from "../../../../package.json" with { type: "json" };

const CHECKS = Object.keys(manifest.scripts).filter((name) => name.startsWith("check:"));

test.for(CHECKS)("npm run %s", { timeout: 600_000 }, (script) => {
  const { status, stdout, stderr } = spawnSync("npm", ["run", "-s", script], { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
});
