import { execFileSync, spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerReport } from "../../../src/commands/report.js";
import { registerStatus } from "../../../src/commands/status.js";
import { registerRemove } from "../../../src/features/membership/command.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli } from "../cli/cli_run.js";

const REGISTERED = [registerStatus, registerRemove, registerReport];

/** Returns the completions that bash offers after `words`. */
async function completions(words: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await cli(["completion", "bash"], REGISTERED);
  const dir = await tempDir();
  await writeFile(join(dir, "quorate.yaml"), "");
  const press = `COMP_WORDS=(quorate "$@"); COMP_CWORD=$#; _quorate; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const args = ["--norc", "-c", `${stdout}\n${press}`, "test", ...words];
  return execFileSync("bash", args, { encoding: "utf8", cwd: dir }).trim().split("\n");
}

test.each([
  [["sta"], ["status"]],
  [["sup"], ["support-bundle"]],
  [["re"], ["remove"]],
  [["sup"], ["support-bundle"]],
  [["support-bundle", "--o"], ["--output"]],
  [
    ["config", ""],
    [
      "check",
      "diff",
      "import",
      "haproxy",
      "pgbouncer",
      "prometheus",
      "show",
      "set",
      "edit",
      "apply",
      "tune",
      "history",
      "rollback",
      "confirm",
      "--help",
    ],
  ],
  [["list", "--o"], ["--output"]],
  [
    ["status", "-o", ""],
    ["text", "json"],
  ],
  [["status", "--node", ""], [""]],
  [["status", "-c", "quo"], ["quorate.yaml"]],
  [["status", "-c", "quorate.yaml", "--n"], ["--node"]],
  [
    ["completion", ""],
    ["bash", "zsh", "--help"],
  ],
])("completes %j to %j", async (words, expected) => {
  expect(await completions(words)).toEqual(expected);
});

test("the man page lists commands, options and exit codes, and groff reports no warnings", async () => {
  const { stdout } = await cli(["man"], REGISTERED);
  expect(stdout).toMatch(/^\.SS "quorate status \[options\]"$/m);
  expect(stdout).toMatch(/^\.SS "quorate config check \[options\] \[file\]"$/m);
  expect(stdout).toMatch(/^\.SS "quorate status .*\n(?:(?!\.SS).*\n)*.*\b0 .*\b1 .*\b2 .*\b3 /m);
  expect(stdout).not.toMatch(/^['.](?!TH|SH|SS|TP|PP|B |I |nf|fi)/m);
  const groff = spawnSync("groff", ["-man", "-Tutf8", "-ww"], { input: stdout, encoding: "utf8" });
  // groff is not installed everywhere.
  if (groff.error === undefined) expect(groff.stderr).toBe("");
});
