import { Command } from "commander";
import { describe, expect, test } from "vitest";
import type { CliContext } from "../../../../src/cli/context.js";
import { registerDemo } from "../../../../src/commands/demo/command.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";

const demo = (...args: string[]) => cli(["demo", ...args], [registerDemo]);

describe("arguments of quorate demo", () => {
  test.each([
    [["--nodes", "2"], /--nodes.*3.*7/],
    [["--nodes", "many"], /--nodes.*3.*7/],
    [["--policy", "most"], /at_least:2/],
    [["--policy", "zones:3"], /'zones:3'.*zones:2/],
    [["--fault", "earthquake"], /Allowed choices are postmaster, node/],
    [["--regions", "--nodes", "4"], /--regions.*--nodes/],
    [["--regions", "--witness"], /--regions.*--witness/],
    [["-o", "xml"], /Allowed choices/],
    [["stop"], /--dir.*^error code: missing_argument$/ms],
    [["bogus"], /`quorate demo stop --dir.*^error code: unexpected_argument$/ms],
    [["--bogus"], /unknown option '--bogus'\n.*quorate demo --help/],
    [["stop", "--bogus"], /unknown option '--bogus'\n.*quorate demo stop --help/],
  ])("%j is a usage error", async (args, message) => {
    const { code, stderr } = await demo(...args);
    expect(code).toBe(64);
    expect(stderr).toMatch(message);
  });

  test("a policy that the nodes cannot satisfy is a configuration error", async () => {
    const { code, stderr } = await demo("--policy", "at_least:4", "-o", "json");
    expect(code).toBe(78);
    expect(stderr).toMatch(/quorate\.yaml:\d+:\d+ policy\.at_least: /);
  });

  test("stop accepts --dir and -o, and refuses a directory that the demo did not create", async () => {
    const { code, stderr } = await demo("stop", "--dir", await tempDir(), "-o", "json");
    expect(code).toBe(1);
    expect(errorCode({ stderr })).toBe("not_a_demo_directory");
  });

  test("stop prints a hint if the directory does not exist", async () => {
    const { code, stderr } = await demo("stop", "--dir", "/nowhere/demo");
    expect(code).toBe(1);
    expect([errorCode({ stderr }), stderr]).toEqual([
      "directory_not_found",
      expect.stringContaining("quorate demo --keep"),
    ]);
  });

  test("help shows examples", () => {
    const program = new Command();
    registerDemo(program, {} as CliContext);
    let help = "";
    const command = program.commands[0];
    command?.configureOutput({
      writeOut: (text) => {
        help += text;
      },
    });
    command?.outputHelp();
    expect(help).toMatch(/--keep --dir/);
  });
});
