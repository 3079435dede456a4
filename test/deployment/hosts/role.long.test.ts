import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { INSPECT_SQL } from "../../../src/features/installation/command/host_checks.js";
import { skipUnless } from "../../support/runner/skip.js";

const ROLE = join(process.cwd(), "deploy", "ansible", "roles", "quorate");
const hasPyflakes = spawnSync("pyflakes3", ["--version"]).status === 0;

test("the role's Python files pass the linter", skipUnless(hasPyflakes, "needs pyflakes3"), () => {
  expect(spawnSync("pyflakes3", [ROLE], { encoding: "utf8" })).toMatchObject({ status: 0, stdout: "", stderr: "" });
});

test("the role and quorate setup agree on what an empty cluster is", async () => {
  expect(await readFile(join(ROLE, "library", "quorate_host_info.py"), "utf8")).toContain(INSPECT_SQL);
});
